package fromfile

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestInitKey(t *testing.T) {
	for _, test := range []struct {
		file, world string
		want        cluster.Init
	}{
		{"go: .\ninit: {args: [init, '{{.Node}}'], files: {id: '{{.Node}}'}}", "sim", cluster.Init{Args: []string{"init", "n1"}, Files: map[string][]byte{"id": []byte("n1")}}},
		{"go: .\ninit: {args: ['{{if eq .Role \"data\"}}format{{end}}']}", "sim", cluster.Init{}},
		{"program: [s]\ninit: {program: [bin/initdb, -D, '{{.Data}}']}", "process", cluster.Init{Path: "DIR/bin/initdb", Args: []string{"-D", "/data"}}},
		{"image: s\ninit: {program: [bin/initdb]}", "docker", cluster.Init{Path: "bin/initdb"}},
	} {
		path := writeGoFile(t, test.file)
		target, err := Target(path)
		if err != nil {
			t.Fatal(err)
		}
		program, err := cluster.Spec{Program: target.Program}.ProgramAt(cluster.Place{World: test.world, Node: "n1", Data: "/data"})
		test.want.Path = strings.Replace(test.want.Path, "DIR", filepath.Dir(path), 1)
		if diff := cmp.Diff(test.want, program.Init, cmpopts.EquateEmpty()); err != nil || diff != "" {
			t.Errorf("%q: %v\n%s", test.file, err, diff)
		}
	}
}

func TestInitKeyErrors(t *testing.T) {
	for file, want := range map[string]string{
		"go: .\ninit: {program: [a]}":                        "program cannot be combined with go",
		"program: [s]\ninit: {program: [a], args: [b]}":      "args cannot be combined with program",
		"compose: c.yaml\nnodes: [a]\ninit: {args: [b]}":     "init: cannot be combined with compose",
		"program: [s]\ninit: {args: ['{{.Nod}}']}":           "Nod",
		"program: [s]\ninit: {files: {a: '{{.IP}}'}}":        "uses .IP",
		"program: [s]\ninit: {run: [a]}":                     `"run"`,
		"program: [s]\ninit: [format]":                       "store.yaml:3",
		"program: [s]\nfiles: {a: b}\ninit: {files: {a: c}}": "file a is both",
	} {
		if err := Fits(writeGoFile(t, file), "process"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %q", file, err, want)
		}
	}
}
