package scaffold

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

func TestProposesTheModulesServer(t *testing.T) {
	const program, networked = "package main", `package main; import _ "net/http"`
	for name, test := range map[string]struct {
		files map[string]string
		want  string // empty for no proposal
	}{
		"root":        {map[string]string{"main.go": program, "examples/a/main.go": networked}, "."},
		"module name": {map[string]string{"cmd/ctl/main.go": networked, "cmd/kv/main.go": program}, "cmd/kv"},
		"network":     {map[string]string{"cmd/a/main.go": program, "cmd/b: #c/main.go": networked}, "cmd/b: #c"},
		"library": {map[string]string{
			"kv.go": "package kv", "gen.go": "//go:build ignore\n\n" + program, "testdata/main.go": program, "vendor/a/main.go": program,
			"_old/main.go": program, "tools/go.mod": "module tools", "tools/main.go": program,
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			test.files["go.mod"], test.files[".git"] = "module example.com/kv/v2", ""
			root := tree(t, test.files)
			result, err := Write(t.Context(), Options{Dir: filepath.Join(root, "faulttest")})
			if err != nil {
				t.Fatal(err)
			}
			if noted := strings.Contains(strings.Join(result.Notes, "\n"), serverFile); noted != (test.want != "") {
				t.Fatalf("the notes are %q", result.Notes)
			}
			if test.want == "" {
				return
			}
			target, err := fromfile.Target(filepath.Join(root, "faulttest", serverFile))
			if err != nil {
				t.Fatal(err)
			}
			got, err := cluster.Spec{Program: target.Program}.ProgramAt(cluster.Place{World: "sim", Node: "n1"})
			if err != nil || got.Package != filepath.Join(root, test.want) {
				t.Errorf("the target runs %q, %v; want %s", got.Package, err, test.want)
			}
		})
	}
}
