package doctest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// mayReadClaims are the files and directories that compile, build or display a claim.
var mayReadClaims = []string{
	"internal/analysis/policy/",

	"harness/history/claim.go", "harness/history/survival.go", "internal/formats/load/", "internal/worker/spec/catalog.go", "internal/worker/spec/replay.go",
	"internal/analysis/claims/workloads.go", "internal/analysis/identity/identity.go", "internal/worker/catalog/exceptions.go",
	"internal/command/exceptions.go", "rashomontest/system.go", "targets/", "examples/", "benchmarks/",

	"reports/internal/view/", "reports/internal/comparison/tables.go", "reports/internal/fixture/",
}

func TestOnlyThePolicyReadsClaims(t *testing.T) {
	testtier.Full(t, "reads the module's source")
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		switch base := path.Base(name); {
		case err != nil:
			return err
		case entry.IsDir() && name != "." && (base == "testdata" || base[0] == '.' || base[0] == '_'):
			return fs.SkipDir
		case path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go"):
			return nil
		case slices.ContainsFunc(mayReadClaims, func(prefix string) bool { return strings.HasPrefix(name, prefix) }):
			return nil
		}
		source, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			return err
		}
		for _, read := range claimReads(t, name, string(source)) {
			t.Errorf("%s; ask package policy instead", read)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestClaimReadsAreFound(t *testing.T) {
	for body, want := range map[string]int{
		"_ = run.Manifest.Claim.Allow":                      1,
		"_ = given.Expect":                                  1,
		"_ = given.For(name).Linearizable()":                1,
		"a, b := 1, target.Claim; _, _ = a, b.Guarantees":   1,
		"p := policy.Of(given); _ = p.Known()":              0,
		"_, _ = result.Guarantees, given.Validate()":        0,
		"run.Manifest.Claim = history.Claim{Allow: others}": 0,
	} {
		source := "package p\nfunc f(given history.Claim) {" + body + "}"
		if got := claimReads(t, "p.go", source); len(got) != want {
			t.Errorf("%s: got %q, want %d reads", body, got, want)
		}
	}
}

// claimReads returns the places where a file uses a field of a claim or parses a guarantee. It recognizes a claim by
// its syntax, because checking the types of the whole module would take minutes.
func claimReads(t *testing.T, name, source string) (reads []string) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for _, declaration := range file.Decls {
		claims := claimVariables{}
		ast.Inspect(declaration, func(node ast.Node) bool {
			claims.declare(node)
			if s, ok := node.(*ast.SelectorExpr); ok && isPartOfClaim(s.Sel.Name) && claims.has(s.X) {
				reads = append(reads, files.Position(s.Pos()).String()+" uses "+s.Sel.Name)
			}
			return true
		})
	}
	return reads
}

func isPartOfClaim(name string) bool {
	_, isField := reflect.TypeFor[history.Claim]().FieldByName(name)
	return isField || name == "Admits" || name == "Linearizable"
}

// claimVariables has the variables of one declaration that hold claims.
type claimVariables map[string]bool

func (c claimVariables) declare(node ast.Node) {
	switch node := node.(type) {
	case *ast.Field:
		for _, name := range node.Names {
			c[name.Name] = c.has(node.Type)
		}
	case *ast.ValueSpec:
		for _, name := range node.Names {
			c[name.Name] = c.has(node.Type) || slices.ContainsFunc(node.Values, c.has)
		}
	case *ast.AssignStmt:
		for i, value := range node.Rhs {
			if name, ok := node.Lhs[i].(*ast.Ident); ok {
				c[name.Name] = c.has(value)
			}
		}
	}
}

// has reports whether the expression is a claim, or the type of one.
func (c claimVariables) has(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Ident:
		return c[e.Name]
	case *ast.StarExpr:
		return c.has(e.X)
	case *ast.CompositeLit:
		return c.has(e.Type)
	case *ast.SelectorExpr:
		return e.Sel.Name == "Claim"
	case *ast.CallExpr:
		method, ok := e.Fun.(*ast.SelectorExpr)
		return ok && method.Sel.Name == "For" && c.has(method.X)
	}
	return false
}
