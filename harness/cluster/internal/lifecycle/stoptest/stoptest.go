// Package stoptest tests graceful stops in a world that can run the machine's shell.
package stoptest

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/stopsignal"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
)

// idle announces that the node's traps are set, and keeps it running.
const idle = `echo ready; while :; do sleep 0.05; done`

// saving is an entry script that needs its server for a while after the signal.
const saving = `trap 'sleep 0.3; echo saved; kill $!; wait; exit 0' TERM
sh -c "trap 'echo ended; exit' TERM; ` + idle + `" & wait`

const ownSignal = "has its own signal"

// Run stops nodes that react to SIGTERM in different ways. Build returns a cluster that is closed with the test.
func Run(t *testing.T, build func(*testing.T, cluster.Spec) cluster.Cluster) {
	for _, test := range []struct {
		name, script string
		timeout      time.Duration
		status       string // a part of it; empty if the node must be killed
		logged       string
		crashes      bool
		unforwarded  string
	}{
		{"exits", `trap 'echo flushed; exit 3' TERM; ` + idle, time.Minute, "exit status 3", "flushed", false, ""},
		{"has no handler", `echo ready; exec sleep 600`, time.Minute, "signal: terminated", "", false, ""},
		{"ignores the signal", `trap '' TERM; ` + idle, 100 * time.Millisecond, "", "", false, ""},
		{"runs under a shell", `sh -c "trap 'sleep 0.2; echo flushed; exit' TERM; ` + idle + `"; true`, time.Minute, " ", "", false, "sh does not pass the stop signal on to sh"},
		{"leaves its server", `trap exit TERM; sh -c "trap 'echo flushed; exit' TERM; ` + idle + `" & wait`, time.Minute, " ", "", false, "sh exits on the stop signal and leaves sh running"},
		{"saves before it ends its server", saving, time.Minute, "exit status 0", "saved\nended", false, ""},
		{ownSignal, `trap '' TERM; trap 'echo flushed; exit 4' USR1; ` + idle, time.Minute, "exit status 4", "flushed", false, ""},
		{"crashes", `ulimit -c 0; trap 'kill -s SEGV $$' TERM; ` + idle, time.Minute, "segmentation fault", "", true, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			var crashed atomic.Bool
			spec := cluster.Spec{
				Nodes: cluster.Names(1), Logs: t.TempDir(), Faults: []cluster.Fault{cluster.StopFault},
				Program: func(cluster.Place) cluster.Program {
					program := cluster.Program{Path: "sh", Args: []string{"-c", test.script}}
					if test.name == ownSignal {
						program.StopSignal = "SIGUSR1"
					}
					return program
				},
				Exited: func(cluster.Node, string) { crashed.Store(true) },
			}
			logged := func(text string) bool {
				log, _ := os.ReadFile(filepath.Join(spec.Logs, "n1", "stdout.log")) // empty until the node starts
				return strings.Contains(string(log), text)
			}
			c := build(t, spec)
			if err := c.Start(t.Context(), "n1"); err != nil {
				t.Fatal(err)
			}
			eventually.Holds(t, "ready", func() bool { return logged("ready") })
			stopper, _ := cluster.As[cluster.Stopper](c)
			status, err := stopper.Stop(t.Context(), "n1", test.timeout)
			if err != nil || (status == "") != (test.status == "") || !strings.Contains(status, test.status) || !logged(test.logged) {
				t.Errorf("got the status %q and the error %v, want %q and a log with %q", status, err, test.status, test.logged)
			}
			reporter, _ := cluster.As[stopsignal.Reporter](c)
			if got := reporter.Unforwarded("n1"); got != test.unforwarded {
				t.Errorf("got %q as not passed on, want %q", got, test.unforwarded)
			}
			if test.unforwarded != "" && logged("flushed") {
				t.Error("the server got the signal")
			}
			if down := c.State("n1") == cluster.Down; down == test.crashes {
				t.Errorf("the node is %s", c.State("n1"))
			}
			if err := c.Start(t.Context(), "n1"); err != nil || crashed.Load() != test.crashes {
				t.Errorf("restart: %v; a crash was reported: %t", err, crashed.Load())
			}
		})
	}
}
