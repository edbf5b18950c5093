package doctest

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

// A subject is a kind of thing that has a table, which other code must ask instead of comparing names.
type subject struct {
	names []string
	// operand matches the expressions that may hold such a name. The names are ordinary words, which other code uses too.
	operand *regexp.Regexp
	// rowType matches the types of the package-level variables that stand for one row, and aliases the other names that
	// do, if any, as DIRECTORY.NAME.
	rowType, aliases *regexp.Regexp
	// types matches the types that stand for one row, in the same form. It may be nil.
	types *regexp.Regexp
	// tables are the files or directories that define the rows.
	tables []string
	// exceptions give a reason for each directory, file or FILE:DECLARATION that may compare them nevertheless.
	exceptions map[string]string
}

func (s subject) check(t *testing.T, sources []source) {
	needed := map[string]bool{}
	for _, found := range s.comparisons(sources) {
		excepted := false
		for place := range s.exceptions {
			if found.isIn(place) {
				needed[place] = true
				excepted = true
			}
		}
		if !excepted && !slices.ContainsFunc(s.tables, found.isIn) {
			t.Errorf("%s:%s (line %d) has %.100s; ask the table for a property instead", found.file, found.declaration, found.line, found.text)
		}
	}
	for place := range s.exceptions {
		if !needed[place] {
			t.Errorf("%s needs no exception", place)
		}
	}
}

func TestComparisonsAreFound(t *testing.T) {
	const header = `package p
		var wipe = Family{}
		func f() {`
	for code, want := range map[string]int{
		`_ = e.Family == "kill"`:                               1,
		`_ = "kill" != family`:                                 1,
		`_ = e.Family == wipe.Name`:                            1,
		`_ = f == &wipe`:                                       1,
		`_ = f.Is(wipe)`:                                       1,
		`_ = faults.has("clock")`:                              1,
		`_ = slices.Contains(families, "kill")`:                1,
		`_ = slices.Contains([]string{"kill", "stop"}, x)`:     1,
		`_ = map[string]int{"kill": 1, "eio": 2, "newip": 3}`:  1,
		`switch e.Family { case "kill", "pause": }`:            2,
		`_ = verb == "kill"`:                                   0,
		`_ = e.Family == other.Family`:                         0,
		`inject(wipe)`:                                         0,
		`_ = []string{"kill", "stop", "pause", "rm", "start"}`: 0,
	} {
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, "p/p.go", header+code+"}", 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := faultFamilies.comparisons([]source{{"p/p.go", files, file}}); len(got) != want {
			t.Errorf("%s has %d comparisons, want %d", code, len(got), want)
		}
	}
}

// readSources returns the product's files. All tests share them, so they must not be changed.
func readSources(t *testing.T) []source {
	t.Helper()
	sources, err := parsedProduct()
	if err != nil || len(sources) == 0 {
		t.Fatalf("found %d files: %v", len(sources), err)
	}
	return sources
}

var parsedProduct = sync.OnceValues(parseProduct)

// parseProduct leaves out benchmarks, examples and tests, which choose their faults and workloads as any user does.
func parseProduct() ([]source, error) {
	var sources []source
	files := token.NewFileSet()
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		switch base := path.Base(name); {
		case err != nil || name == ".":
			return err
		case entry.IsDir() && (slices.Contains([]string{"testdata", "benchmarks", "examples"}, base) || strings.ContainsAny(base[:1], "._")):
			return fs.SkipDir
		case path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		file, err := parser.ParseFile(files, filepath.Join(root, name), nil, 0)
		sources = append(sources, source{name, files, file})
		return err
	})
	return sources, err
}
