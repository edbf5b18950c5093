package codecoverage

import (
	"go/ast"
	"go/token"
	"slices"
)

// A callee is what the syntax of a call says about its function. The scope is the name of a package, or else as in [methodOf].
type callee struct{ scope, name string }

// methodOf returns the callee of a method that is declared or called in a package.
func methodOf(pkg, name string) callee {
	if token.IsExported(name) {
		pkg = ""
	}
	return callee{pkg + ".", name}
}

type call struct {
	callee
	line uint32
	body span // of the innermost function or function literal
}

func callsIn(file *ast.File, positions *token.FileSet) (calls []call) {
	ast.PreorderStack(file, nil, func(node ast.Node, stack []ast.Node) bool {
		expr, ok := node.(*ast.CallExpr)
		if !ok {
			return true
		}
		var body span
		for _, outer := range stack {
			if literal, ok := outer.(*ast.FuncLit); ok {
				body = spanOf(literal.Body, positions)
			} else if declared, ok := outer.(*ast.FuncDecl); ok && declared.Body != nil {
				body = spanOf(declared.Body, positions)
			}
		}
		line := uint32(positions.PositionFor(expr.Pos(), false).Line)
		switch f := expr.Fun.(type) {
		case *ast.Ident:
			calls = append(calls, call{callee{file.Name.Name, f.Name}, line, body})
		case *ast.SelectorExpr:
			calls = append(calls, call{methodOf(file.Name.Name, f.Sel.Name), line, body})
			if pkg, ok := f.X.(*ast.Ident); ok && f.Sel.IsExported() {
				calls = append(calls, call{callee{pkg.Name, f.Sel.Name}, line, body})
			}
		}
		return true
	})
	return calls
}

// A border finds the functions that code which ran would call if it took another branch. It matches names without
// types, so a method counts only if another method of its type ran. That leaves out unused implementations of an interface.
type border struct {
	callers   map[callee]string
	receivers map[string]bool
}

// add notes the calls that a function skipped. Calls are those of its whole file.
func (e border) add(f Function, u Unreached, calls []call) {
	if !ran(f.Blocks) {
		return
	}
	e.receivers[u.receiver] = true
	for _, c := range calls {
		size, reached := count(f.Blocks, func(b Block) bool { return b[startLine] <= c.line && c.line <= b[endLine] })
		if size == 0 || reached > 0 {
			continue
		}
		if _, entered := count(f.Blocks, c.body.contains); entered > 0 {
			e.callers[c.callee] = u.Function
		}
	}
}

// link sets the callers of functions. It drops those of dependencies that have none, which are mostly unused features.
func (e border) link(functions []Unreached) []Unreached {
	for i, u := range functions {
		if u.receiver == "" || e.receivers[u.receiver] {
			functions[i].Caller = e.callers[u.callee]
		}
	}
	return slices.DeleteFunc(functions, func(u Unreached) bool { return u.dependency && u.Caller == "" })
}
