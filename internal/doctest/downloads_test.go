package doctest

import (
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// basicModules are the few that rashomontest, or a test of a package in it, may import.
var basicModules = []string{
	"github.com/anishathalye/porcupine",
	"github.com/fatih/color",
	"github.com/goccy/go-yaml",
	"github.com/google/go-cmp",
	"github.com/hanwen/go-fuse/v2",
	"github.com/mattn/go-runewidth",
	"github.com/olekukonko/tablewriter",
	"github.com/vishvananda/netlink",
	"github.com/vishvananda/netns",
	"golang.org/x/net",
	"golang.org/x/sync",
	"golang.org/x/sys",
	"golang.org/x/term",
	"golang.org/x/text",
	"pgregory.net/rapid",
}

// raceModules are those of the netns world, which rashomontest links under -race for the trial that looks for data races.
var raceModules = []string{"github.com/florianl/go-nfqueue/v2", "github.com/google/nftables", "github.com/mdlayher/netlink"}

// userPackages are those that users' tests import.
var userPackages = []string{
	"rashomontest", "rashomontest/containers", "checker", "internal/analysis/guarantees", "nemesis", "workloads",
	"harness", "harness/assert", "harness/history",
	"harness/cluster/attach", "harness/cluster/docker", "harness/cluster/netns", "harness/cluster/process",
	"harness/cluster/sim", "reports/runreport",
	"targets/async", "targets/lww", "targets/paxos", "targets/raft", "targets/threepc", "targets/twopc",
}

// A user's go mod tidy downloads what a package imports, and also what the tests of all those
// packages import. A test that needs more belongs in a directory that nothing imports.
func TestUsersDownloadLittle(t *testing.T) {
	testtier.Full(t, "reads the module's source")
	graph := readImports(t)
	_, linked := graph.reach(graph.code["rashomontest"])
	if extra := without(linked, slices.Concat(basicModules, raceModules)); len(extra) > 0 {
		t.Errorf("rashomontest imports %q", extra)
	}
	for _, dir := range userPackages {
		if len(graph.code[dir]) == 0 {
			t.Errorf("there is no package %s", dir)
		}
		packages, linked := graph.reach([]string{module + "/" + dir})
		for _, imported := range packages {
			for file, imports := range graph.tests[imported] {
				_, needed := graph.reach(imports)
				if extra := without(needed, slices.Concat(linked, basicModules)); len(extra) > 0 {
					t.Errorf("%s makes the users of %s download %q", file, dir, extra)
				}
			}
		}
	}
}

func without(all, unwanted []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(unwanted, name) })
}

// An importGraph has the imports of the module's files, whatever their build constraints.
type importGraph struct {
	code     map[string][]string            // by directory
	tests    map[string]map[string][]string // by directory and file
	required []string                       // the modules of go.mod
}

func readImports(t *testing.T) importGraph {
	graph := importGraph{
		code: map[string][]string{}, tests: map[string]map[string][]string{},
		required: slices.Collect(maps.Keys(directRequirements(t))),
	}
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if entry.IsDir() {
			_, err := os.Stat(filepath.Join(root, name, "go.mod"))
			if nested := err == nil; nested || entry.Name() == "testdata" || strings.ContainsAny(entry.Name()[:1], "._") {
				return fs.SkipDir
			}
		}
		if path.Ext(name) != ".go" {
			return nil
		}
		return graph.add(name)
	})
	if err != nil || len(graph.tests["rashomontest"]) == 0 {
		t.Fatalf("found no tests of rashomontest: %v", err)
	}
	return graph
}

func (g importGraph) add(name string) error {
	file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, name), nil, parser.ImportsOnly)
	if err != nil {
		return err
	}
	var imports []string
	for _, imported := range file.Imports {
		imports = append(imports, strings.Trim(imported.Path.Value, `"`))
	}
	dir := path.Dir(name)
	if !strings.HasSuffix(name, "_test.go") {
		g.code[dir] = slices.Compact(slices.Sorted(slices.Values(append(g.code[dir], imports...))))
		return nil
	}
	if g.tests[dir] == nil {
		g.tests[dir] = map[string][]string{}
	}
	g.tests[dir][name] = imports
	return nil
}

// reach returns the directories of this module that the imports lead to, and the other modules that
// those import.
func (g importGraph) reach(imports []string) (dirs, modules []string) {
	seen := map[string]bool{}
	for queue := slices.Clone(imports); len(queue) > 0; queue = queue[1:] {
		imported := queue[0]
		if seen[imported] {
			continue
		}
		seen[imported] = true
		if dir, ours := strings.CutPrefix(imported, module+"/"); ours {
			dirs = append(dirs, dir)
			queue = append(queue, g.code[dir]...)
			continue
		}
		for _, required := range g.required {
			if strings.HasPrefix(imported+"/", required+"/") {
				modules = append(modules, required)
			}
		}
	}
	return dirs, slices.Compact(slices.Sorted(slices.Values(modules)))
}

// directRequirements returns the version of each module that go.mod requires directly.
func directRequirements(t *testing.T) map[string]string {
	text, err := os.ReadFile(filepath.Join(root, "go.mod"))
	if err != nil {
		t.Fatal(err)
	}
	versions := map[string]string{}
	for _, match := range regexp.MustCompile(`(?m)^(?:\t|require )(\S+) (v\S+)$`).FindAllStringSubmatch(string(text), -1) {
		versions[match[1]] = match[2]
	}
	return versions
}
