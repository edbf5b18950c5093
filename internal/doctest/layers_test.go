package doctest

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/rashomon-io/rashomon"

// layers are the folders that the first table of docs/maintainers/architecture.md lists, from the top down. Each includes the
// folders below it, unless the table names those too. A name that ends in /* means only those below.
type layers []string

func readLayers(t *testing.T) (folders layers) {
	text, err := os.ReadFile(filepath.Join(root, "docs/maintainers/architecture.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(text), "|---|---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	for row := range strings.Lines(table) {
		for _, span := range codeSpan.FindAllString(strings.Split(row, "|")[1], -1) {
			dir := strings.Trim(span, "`")
			if _, err := os.Stat(filepath.Join(root, strings.TrimSuffix(dir, "/*"))); err != nil {
				t.Errorf("the table of folders names %s: %v", dir, err)
			}
			folders = append(folders, dir)
		}
	}
	return folders
}

// depthOf returns the position of a directory's folder, or -1 if it is in none.
func (l layers) depthOf(dir string) int {
	for {
		if i := slices.Index(l, dir); i >= 0 || path.Dir(dir) == "." {
			return i
		}
		dir = path.Dir(dir)
		if i := slices.Index(l, dir+"/*"); i >= 0 {
			return i
		}
	}
}

func TestImportsFollowTheLayers(t *testing.T) {
	table, imports := readLayers(t), 0
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		switch base := path.Base(name); {
		case err != nil:
			return err
		case entry.IsDir() && name != "." && (base == "testdata" || base[0] == '.' || base[0] == '_'):
			return fs.SkipDir
		case path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, name), nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		depth := table.depthOf(path.Dir(name))
		if depth < 0 {
			t.Errorf("%s is in no folder of docs/maintainers/architecture.md", name)
		}
		for _, imported := range file.Imports {
			if dir, ours := strings.CutPrefix(strings.Trim(imported.Path.Value, `"`), module+"/"); ours {
				imports++
				if table.depthOf(dir) < depth {
					t.Errorf("%s imports %s, which is listed above it", name, dir)
				}
			}
		}
		return nil
	})
	if err != nil || imports == 0 {
		t.Fatalf("found %d imports: %v", imports, err)
	}
}
