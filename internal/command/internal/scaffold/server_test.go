package scaffold

import (
	"go/format"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

func TestProposesTheModulesServer(t *testing.T) {
	testtier.Full(t, "inspects several modules")
	const program, networked = "package main", `package main; import _ "net/http"`
	const listener = `; func f() { net.Listen("tcp", "") }`
	const loader = networked + `; var c, n = flag.Int("concurrency", 1, ""), flag.Int("requests", 1, "")`
	for name, test := range map[string]struct {
		files map[string]string
		want  string // empty for no proposal
	}{
		"root":          {map[string]string{"main.go": program, "examples/a/main.go": networked}, "."},
		"module name":   {map[string]string{"cmd/ctl/main.go": networked, "cmd/kv/main.go": program}, "cmd/kv"},
		"network":       {map[string]string{"cmd/a/main.go": program, "cmd/b: #c/main.go": networked}, "cmd/b: #c"},
		"load tester":   {map[string]string{"cmd/loadtest/main.go": networked + listener, "app/main.go": program}, "app"},
		"load flags":    {map[string]string{"cmd/hammer/main.go": loader, "cmd/z/main.go": program}, "cmd/z"},
		"only tools":    {map[string]string{"cmd/kv-bench/main.go": networked, "cmd/hammer/main.go": loader}, ""},
		"nested module": {map[string]string{"server/go.mod": "module server", "server/main.go": program}, "server"},
		"imported listener": {map[string]string{
			"cmd/kv/main.go": networked, "cmd/z/main.go": program + `; import _ "example.com/kv/v2/api"`, "api/api.go": "package api" + listener,
		}, "cmd/z"},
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

// goTestFor returns the Go test that is proposed for a module with these files, and checks that it is formatted.
func goTestFor(t *testing.T, files map[string]string) string {
	t.Helper()
	s := &scaffold{Options: Options{Dir: filepath.Join(tree(t, files), "faulttest"), Go: true}}
	if err := s.writeSources(); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(s.Dir, serverTest))
	if err != nil {
		t.Fatal(err)
	}
	if formatted, err := format.Source(text); string(formatted) != string(text) {
		t.Errorf("the test is not formatted (%v):\n%s", err, text)
	}
	return string(text)
}

func TestGoTestRunsTheModulesServer(t *testing.T) {
	text := goTestFor(t, map[string]string{"go.mod": "module kv", "cmd/kvd/main.go": "package main", "cmd/other/main.go": "package main"})
	if !strings.Contains(text, "\tPackage: \"../cmd/kvd\",") {
		t.Errorf("the test runs another package:\n%s", text)
	}
}

func TestGoTestLinksDockerWhereExtraPortsNeedIt(t *testing.T) {
	host := worldrules.Host
	t.Cleanup(func() { worldrules.Host = host })
	for system, want := range map[string]bool{"darwin": true, "linux": false} {
		worldrules.Host = worldrules.Platform{OS: system, Arch: "arm64"}
		text := goTestFor(t, map[string]string{"go.mod": "module kv", "main.go": "package main"})
		if strings.Contains(text, "rashomontest/containers") != want {
			t.Errorf("on %s, the test is:\n%s", system, text)
		}
	}
}
