package scaffold

import (
	"io"
	"maps"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func tryGo(t *testing.T, dir string, args ...string) (string, error) {
	out, err := exec.CommandContext(t.Context(), "go", append([]string{"-C", dir}, args...)...).CombinedOutput()
	return string(out), err
}

func goIn(t *testing.T, dir string, args ...string) string {
	t.Helper()
	out, err := tryGo(t, dir, args...)
	if err != nil {
		t.Fatalf("go %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

func checkout(t *testing.T) string {
	dir, err := rebuild.Sources(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// raftModule returns a user's module that builds on hashicorp/raft.
func raftModule(t *testing.T) string {
	t.Parallel()
	dir := tree(t, map[string]string{
		".git": "",
		"go.mod": `module example.com/store
go 1.22
require github.com/hashicorp/raft v1.7.2
require github.com/hashicorp/raft-boltdb/v2 v2.3.1
`,
		"store.go": `package store
import "github.com/hashicorp/raft"
import boltdb "github.com/hashicorp/raft-boltdb/v2"
func Open(path string) (raft.LogStore, error) { return boltdb.NewBoltStore(path) }
`})
	goIn(t, dir, "mod", "tidy")
	return dir
}

// versions returns the versions of the modules that provide the packages and their imports.
func versions(t *testing.T, dir string, packages string) map[string]string {
	p := map[string]string{}
	for line := range strings.Lines(goIn(t, dir, "list", "-deps", "-f", "{{with .Module}}{{.Path}} {{(or .Replace .).Version}}{{end}}", packages)) {
		if path, version, _ := strings.Cut(strings.TrimSpace(line), " "); path != "go:" { // not a progress message
			p[path] = version
		}
	}
	return p
}

// writeGo creates the Go scaffold in root/dir, and checks that no existing file has changed.
func writeGo(t *testing.T, root, dir string) (path, notes string) {
	before := contents(t, root)
	path = filepath.Join(root, dir)
	result, err := Write(t.Context(), Options{Dir: path, Go: true, Rashomon: Source{Dir: checkout(t)}, Progress: io.Discard})
	if err != nil {
		t.Fatal(err)
	}
	after := contents(t, root)
	maps.DeleteFunc(after, func(name, _ string) bool {
		return strings.HasPrefix(name+"/", dir+"/") || strings.HasPrefix(name, ".github")
	})
	if !maps.Equal(before, after) {
		t.Errorf("files before: %q\nafter: %q", before, after)
	}
	return path, strings.Join(result.Notes, "\n")
}

func TestGoScaffoldPassesWithProductionVersions(t *testing.T) {
	testtier.Nightly(t, "compiles this module with other versions of its dependencies")
	root := raftModule(t)
	dir, _ := writeGo(t, root, "faulttest")
	if shipped, tested := versions(t, root, "."), versions(t, dir, "example.com/store"); !maps.Equal(shipped, tested) {
		t.Errorf("production builds with %v, the test with %v", shipped, tested)
	}

	in, commands, upload := workflowSteps(t, contents(t, root)[".github/workflows/rashomon-faulttest.yml"])
	for line := range strings.Lines(commands) {
		if words := strings.Fields(line); len(words) > 0 && words[0] == "go" { // the other step changes a sysctl
			goIn(t, filepath.Join(root, in), words[1:]...)
		}
	}
	upload, _, _ = strings.Cut(upload, "\n") // The second line excludes links.
	uploaded := slices.Collect(maps.Keys(contents(t, filepath.Join(root, upload))))
	if !slices.ContainsFunc(uploaded, func(name string) bool { return filepath.Base(name) == "report.html" }) {
		t.Errorf("the workflow uploads no report, only %q", uploaded)
	}

	// Production upgrades a dependency that the test module has pinned.
	goIn(t, root, "get", "golang.org/x/sys@v0.47.0")
	goIn(t, dir, "mod", "tidy", "-e")
	if out, err := tryGo(t, dir, "test", "-vet=off", "-run=TestProductionVersions"); err == nil || !strings.Contains(out, "production uses golang.org/x/sys@v0.47.0") {
		t.Errorf("the outdated pin was not reported: %v\n%s", err, out)
	}
}

func TestGoScaffoldInAWorkspace(t *testing.T) {
	testtier.Nightly(t, "compiles this module with other versions of its dependencies")
	t.Parallel()
	const porcupine = "github.com/anishathalye/porcupine"
	root := tree(t, map[string]string{
		".git":    "",
		"go.work": "go 1.22\nuse ./server\nuse ./shared\nreplace " + porcupine + " => ./old\n",
		"server/go.mod": `module example.com/server/v2
go 1.22
require example.com/fork v1.0.0
require ` + porcupine + ` v0.1.0
replace example.com/fork v1.0.0 => "../my fork"
`,
		"server/internal/kv/kv.go": "package kv\nimport (_ \"example.com/fork\"; _ \"example.com/shared\"; _ \"" + porcupine + "\")\n",
		"shared/go.mod":            "module example.com/shared\ngo 1.22\n",
		"shared/shared.go":         "package shared\n",
		"my fork/go.mod":           "module example.com/fork\ngo 1.22\n",
		"my fork/fork.go":          "package fork\n",
		// Rashomon does not compile with this version.
		"old/go.mod":       "module " + porcupine + "\ngo 1.22\n",
		"old/porcupine.go": "package porcupine\n",
	})
	dir, notes := writeGo(t, root, "server/internal/my faults")
	if name := strings.TrimSpace(goIn(t, dir, "list", "-m")); name != "example.com/server/v2/internal/my-faults" {
		t.Errorf("the module is named %s", name)
	}
	if !strings.Contains(notes, "the test uses newer ones:\n    "+porcupine+" (production: ../../../old)\nThis affects") {
		t.Errorf("the notes do not name the one conflict:\n%s", notes)
	}
	// With the tag, the test imports production's internal package.
	goIn(t, dir, "test", "-tags=tidy", "-run=TestProductionVersions")
}

func TestGoScaffoldWithoutAProductionModule(t *testing.T) {
	testtier.Full(t, "builds a user's module")
	t.Parallel()
	dir, notes := writeGo(t, tree(t, map[string]string{".git": ""}), "faulttest")
	if !strings.Contains(notes, "no go.mod") {
		t.Errorf("notes: %s", notes)
	}
	if got := versions(t, dir, rebuild.Module+"/reports/runreport"); len(got) > 20 {
		t.Errorf("the report needs %d modules: %v", len(got), got)
	}
}

func TestGoScaffoldForAnImageCompiles(t *testing.T) {
	testtier.Nightly(t, "compiles the container libraries again for a user's module")
	t.Parallel()
	const porcupine = "github.com/anishathalye/porcupine"
	root := tree(t, map[string]string{
		".git":     "",
		"go.mod":   "module example.com/store\ngo 1.27\nrequire " + porcupine + " v0.1.0\nreplace " + porcupine + " => ./old\n",
		"store.go": "package store\nimport _ \"" + porcupine + "\"\n",
		// Rashomon does not compile with this version, which adds a note.
		"old/go.mod":       "module " + porcupine + "\ngo 1.22\n",
		"old/porcupine.go": "package porcupine\n",
	})
	dir := filepath.Join(root, "faulttest")
	result, err := Write(t.Context(), Options{Dir: dir, Go: true, Image: "example/store:1", Rashomon: Source{Dir: checkout(t)}, Progress: io.Discard})
	if err != nil {
		t.Fatal(err)
	}
	if tests := goIn(t, dir, "test", "-list=."); !strings.Contains(tests, "TestLinearizable\nTestCompare\n") {
		t.Errorf("the tests are:\n%s", tests)
	}
	files := contents(t, root)
	if !strings.Contains(files["faulttest/cluster_test.go"], `"example/store:1"`) || !strings.Contains(files[".github/workflows/rashomon-faulttest.yml"], `go-version-file: "go.mod"`) {
		t.Errorf("files: %q", files)
	}
	said := strings.Join(slices.Concat(result.Notes, slices.Collect(maps.Values(files))), "\n")
	for _, name := range regexp.MustCompile(`\w+_test\.go`).FindAllString(said, -1) {
		if files["faulttest/"+name] == "" {
			t.Errorf("a note or a file mentions %s, which was not created", name)
		}
	}
}
