package doctest

import (
	"errors"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A snippetChecker type-checks Go code blocks. A block is a whole file, a list of declarations, or
// a list of statements. The last two need no imports, and statements may use t and ctx.
type snippetChecker struct {
	files    *token.FileSet
	importer types.Importer
	paths    map[string]string // import paths by package name
}

func goList(arguments ...string) (string, error) {
	command := exec.Command("go", append([]string{"list"}, arguments...)...)
	command.Dir, command.Stderr = root, os.Stderr
	output, err := command.Output()
	return strings.TrimSpace(string(output)), err
}

func newSnippetChecker(t *testing.T) snippetChecker {
	list, err := goList("std", "./...", "github.com/anishathalye/porcupine", "github.com/testcontainers/testcontainers-go", "github.com/testcontainers/testcontainers-go/wait",
		"github.com/stretchr/testify/require")
	if err != nil {
		t.Fatal(err)
	}
	c := snippetChecker{files: token.NewFileSet(), paths: map[string]string{}}
	for importPath := range strings.FieldsSeq(list) {
		if strings.Contains(importPath, "internal") || strings.HasPrefix(importPath, "vendor/") {
			continue
		}
		if known, ok := c.paths[path.Base(importPath)]; !ok || len(importPath) < len(known) {
			c.paths[path.Base(importPath)] = importPath
		}
	}
	c.paths["rand"], c.paths["testcontainers"] = "math/rand/v2", "github.com/testcontainers/testcontainers-go"
	// One call for what most snippets import is much faster than one for each package.
	list, err = goList("-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}", "./rashomontest/...", "./internal/command")
	if err != nil {
		t.Fatal(err)
	}
	exports := map[string]string{}
	for line := range strings.SplitSeq(list, "\n") {
		importPath, export, _ := strings.Cut(line, " ")
		exports[importPath] = export
	}
	c.importer = importer.ForCompiler(c.files, "gc", func(importPath string) (io.ReadCloser, error) {
		if export := exports[importPath]; export != "" {
			return os.Open(export)
		}
		export, err := goList("-export", "-f", "{{.Export}}", importPath)
		if err != nil {
			return nil, err
		}
		return os.Open(export)
	})
	return c
}

var (
	packageClause = regexp.MustCompile(`(?m)^package \w+`)
	qualifier     = regexp.MustCompile(`\b([a-z]\w*)\.[A-Z]`)
)

// check returns the errors in a block, at their positions in the page.
func (c snippetChecker) check(pagePath string, b block) error {
	code := fmt.Sprintf("//line %s:%d\n%s", pagePath, b.line, b.code)
	if packageClause.MatchString(code) {
		return c.checkFile(code, nil)
	}
	ignored := []string{"imported and not used"}
	if _, err := parser.ParseFile(c.files, "", "package snippet\n"+code, 0); err != nil {
		code = "func _(t *testing.T, ctx context.Context) {\n{\n" + code + "}\n}\n"
		ignored = append(ignored, "declared and not used")
	}
	imports := map[string]bool{}
	for _, match := range qualifier.FindAllStringSubmatch(code, -1) {
		if importPath, ok := c.paths[match[1]]; ok && !strings.Contains(code, `"`+importPath+`"`) {
			imports[importPath] = true
		}
	}
	header := "package snippet\n"
	for importPath := range maps.Keys(imports) {
		header += fmt.Sprintf("import %q\n", importPath)
	}
	return c.checkFile(header+code, ignored)
}

func (c snippetChecker) checkFile(source string, ignored []string) error {
	file, err := parser.ParseFile(c.files, "", source, 0)
	if err != nil {
		return err
	}
	var found []error
	config := types.Config{Importer: c.importer, Error: func(err error) {
		for _, text := range ignored {
			if strings.Contains(err.Error(), text) {
				return
			}
		}
		found = append(found, err)
	}}
	_, _ = config.Check("snippet", c.files, []*ast.File{file}, nil) // config.Error receives every error
	return errors.Join(found...)
}

func TestGoSnippets(t *testing.T) {
	testtier.Full(t, "compiles the snippets")
	checker := newSnippetChecker(t)
	for _, p := range allPages(t) {
		for _, b := range p.blocks {
			if b.language != "go" {
				continue
			}
			if err := checker.check(p.path, b); err != nil {
				t.Error(err)
			}
		}
	}

	for code, want := range map[string]string{
		"trial := harness.Trial{Nemesis: nemesis.Partitions()}\n": "",
		"func wait() { time.Sleep(time.Second) }\n":               "",
		"trial := harness.Trial{Missing: 1}\n":                    "a.md:7: unknown field Missing",
		"func f() {\n\tdial()\n}\n":                               "a.md:8: undefined: dial",
		"package main\n\nfunc main() { fmt.Println() }\n":         "a.md:9: undefined: fmt",
	} {
		err := checker.check("a.md", block{line: 7, code: code})
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %q", code, err, want)
		}
	}
}
