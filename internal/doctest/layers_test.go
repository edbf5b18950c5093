package doctest

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

const module = "github.com/rashomon-io/rashomon"

// layers maps each directory that the table in docs/maintainers/architecture.md names to its layer. A directory's layer includes
// the directories below it, unless the table names those too.
type layers map[string]int

func readLayers(t *testing.T) layers {
	text, err := os.ReadFile(filepath.Join(root, "docs/maintainers/architecture.md"))
	if err != nil {
		t.Fatal(err)
	}
	table := layers{}
	for _, row := range regexp.MustCompile(`(?m)^\| (\d+) \|[^|]*\|(.*)\|$`).FindAllStringSubmatch(string(text), -1) {
		for _, span := range codeSpan.FindAllString(row[2], -1) {
			dir := strings.Trim(span, "`")
			if _, err := os.Stat(filepath.Join(root, strings.TrimSuffix(dir, "/*"))); err != nil {
				t.Errorf("the table of layers names %s: %v", dir, err)
			}
			table[dir], _ = strconv.Atoi(row[1])
		}
	}
	return table
}

// of returns 0 for a directory that is in no layer.
func (l layers) of(dir string) int {
	for l[dir] == 0 && path.Dir(dir) != "." {
		dir = path.Dir(dir)
		if l[dir+"/*"] > 0 {
			return l[dir+"/*"]
		}
	}
	return l[dir]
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
		layer := table.of(path.Dir(name))
		if layer == 0 {
			t.Errorf("%s is in no layer of docs/maintainers/architecture.md", name)
		}
		for _, imported := range file.Imports {
			if dir, ours := strings.CutPrefix(strings.Trim(imported.Path.Value, `"`), module+"/"); ours {
				imports++
				if table.of(dir) > layer {
					t.Errorf("%s, in layer %d, imports %s, in layer %d", name, layer, dir, table.of(dir))
				}
			}
		}
		return nil
	})
	if err != nil || imports == 0 {
		t.Fatalf("found %d imports: %v", imports, err)
	}
}
