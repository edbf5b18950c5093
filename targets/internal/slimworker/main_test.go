package main

import (
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/build/slim"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets"
)

func TestHasEveryBuiltInTarget(t *testing.T) {
	for _, want := range targets.All {
		got := xslices.Find(systems, func(s harness.System) bool { return s.Name == want.Name })
		if got.Name == "" || !slices.Equal(got.Options, want.Options) || (got.Node == nil) != (want.Node == nil) {
			t.Fatalf("%s is missing, or differs from that in targets.All", want.Name)
		}
		if target, err := builtIn(want.Name); err != nil || target.Name != want.Name {
			t.Errorf("the target of %s is named %q: %v", want.Name, target.Name, err)
		}
		added := slices.ContainsFunc(filesOf(t, slim.Package, slim.Tags(slim.OfTarget[want.Name])), func(path string) bool {
			return strings.Contains(read(t, path), `("`+want.Name+`",`)
		})
		if !added {
			t.Errorf("the part %q does not add %s", slim.OfTarget[want.Name], want.Name)
		}
	}
}

func TestDependencies(t *testing.T) {
	testtier.Full(t, "runs the go command")
	const (
		engines = `testcontainers|moby/|k8s\.io|cluster/(docker|kubernetes|netns)$|sqlite|minio-go|cobra`
		clients = `|compose|go-redis|pgx|mysql|grpc|leveldb|prometheus`
	)
	builtIn := slices.Collect(maps.Values(slim.OfTarget))
	for _, c := range []struct{ pkg, tags, unwanted string }{
		{slim.Package, slim.Tags(slim.Files, slim.Protocols), engines + clients},
		{slim.Package, slim.Tags(append(builtIn, slim.Files, slim.Agent)...), engines + "|compose"},
		{slim.Package, slim.Tags(slim.Files, slim.Compose), engines},
		{rebuild.Module + "/rashomontest", "", engines + clients}, // A test binary is its own worker.
	} {
		all := strings.Fields(goCommand(t, "list", "-deps", "-tags="+c.tags, c.pkg))
		if found := xslices.Filter(all, regexp.MustCompile(c.unwanted).MatchString); len(found) > 0 {
			t.Errorf("%s with the tags %q imports %q", c.pkg, c.tags, found)
		}
	}
}

func TestEveryVariantTypeChecks(t *testing.T) {
	testtier.Full(t, "needs the compiled packages")
	variants := [][]slim.Part{{slim.Files}}
	for _, part := range slim.OfKey {
		for _, without := range variants {
			variants = append(variants, append(slices.Clone(without), part))
		}
	}
	for _, part := range slim.OfTarget {
		variants = append(variants, []slim.Part{part}, []slim.Part{part, slim.Agent})
	}
	exports := map[string]string{}
	for line := range strings.Lines(goCommand(t, "list", "-deps", "-export", "-f={{.ImportPath}} {{.Export}}", ".")) {
		pkg, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exports[pkg] = file
	}
	c := typeChecker{t: t, positions: token.NewFileSet(), checked: map[string]*types.Package{}}
	c.compiled = importer.ForCompiler(c.positions, "gc", func(pkg string) (io.ReadCloser, error) { return os.Open(exports[pkg]) })
	for _, parts := range variants {
		c.tags = slim.Tags(parts...)
		if _, err := c.check(slim.Package); err != nil {
			t.Errorf("with the tags %s: %v", c.tags, err)
		}
	}
}

// A typeChecker checks the sources of the packages in targets, which are the only ones that use the tags.
type typeChecker struct {
	t         *testing.T
	tags      string
	positions *token.FileSet
	compiled  types.Importer
	checked   map[string]*types.Package // by their files
}

func (c typeChecker) Import(pkg string) (_ *types.Package, err error) {
	if !strings.HasPrefix(pkg, rebuild.Module+"/targets/") {
		return c.compiled.Import(pkg)
	}
	key := strings.Join(filesOf(c.t, pkg, c.tags), " ")
	if c.checked[key] == nil {
		c.checked[key], err = c.check(pkg)
	}
	return c.checked[key], err
}

func (c typeChecker) check(pkg string) (*types.Package, error) {
	var files []*ast.File
	for _, path := range filesOf(c.t, pkg, c.tags) {
		file, err := parser.ParseFile(c.positions, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return (&types.Config{Importer: c}).Check(pkg, c.positions, files, nil)
}

const root = "../../.."

// filesOf returns the paths of the sources of one of this module's packages.
func filesOf(t *testing.T, pkg, tags string) []string {
	t.Helper()
	context := build.Default
	context.BuildTags = strings.Split(tags, ",")
	found, err := context.ImportDir(root+strings.TrimPrefix(pkg, rebuild.Module), 0)
	if err != nil {
		t.Fatal(err)
	}
	return xslices.Map(found.GoFiles, func(name string) string { return filepath.Join(found.Dir, name) })
}

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func goCommand(t *testing.T, args ...string) string {
	t.Helper()
	command := exec.CommandContext(t.Context(), "go", args...)
	command.Stderr = t.Output()
	output, err := command.Output()
	if err != nil {
		t.Fatal(err)
	}
	return string(output)
}
