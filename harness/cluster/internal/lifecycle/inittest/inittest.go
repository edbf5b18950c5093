// Package inittest tests cluster.Init in a world that can run the machine's shell.
package inittest

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
)

// server prints its files, and then changes one and removes another.
const server = `found="$(cat state spare formatted conf 2>/dev/null)"; printf 1 >state; rm -f spare; echo "found $found"; exec sleep 600`

// Run restarts a node after each of the harms, and compares the files that it finds at each start with want.
// An empty harm is a plain restart. Build returns a cluster that is closed with the test.
func Run(t *testing.T, build func(*testing.T, cluster.Spec) cluster.Cluster, harms []cluster.Harm, want ...string) {
	spec := cluster.Spec{Nodes: cluster.Names(1), Logs: t.TempDir(), Program: func(cluster.Place) cluster.Program {
		return cluster.Program{Path: "sh", Args: []string{"-c", server}, Files: map[string][]byte{"conf": []byte("c")}, Init: cluster.Init{
			Files: map[string][]byte{"state": []byte("0"), "spare": []byte("s")},
			Args:  []string{"-c", "cat state conf >>formatted"},
		}}
	}}
	if slices.ContainsFunc(harms, cluster.Harm.AtRest) {
		spec.Faults = []cluster.Fault{cluster.DiskFault}
	}
	c := build(t, spec)
	var got []string
	for i, harm := range append([]cluster.Harm{""}, harms...) {
		err := c.Kill(t.Context(), "n1")
		if harm != "" {
			err = errors.Join(err, c.HarmDisk(t.Context(), "n1", harm))
		}
		if err := errors.Join(err, c.Start(t.Context(), "n1")); err != nil {
			t.Fatal(err)
		}
		eventually.Holds(t, "the node reports its files", func() bool {
			log, _ := os.ReadFile(filepath.Join(spec.Logs, "n1", "stdout.log"))
			got = nil
			for line := range strings.Lines(string(log)) {
				if files, ok := strings.CutPrefix(line, "found "); ok {
					got = append(got, strings.TrimSpace(files))
				}
			}
			return len(got) > i
		})
	}
	if !slices.Equal(got, want) {
		t.Errorf("the node found %q, want %q", got, want)
	}
}
