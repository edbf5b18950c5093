package doctest

import (
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A source is a parsed file. Its name is relative to the module's root.
type source struct {
	name  string
	files *token.FileSet
	file  *ast.File
}

// A comparison is a place that asks which row of a table it has.
type comparison struct {
	file, declaration string
	line              int
	text              string
}

// isIn reports whether the comparison is in a directory, a file or a FILE:DECLARATION.
func (c comparison) isIn(place string) bool {
	return c.file == place || strings.HasPrefix(c.file, place+"/") || c.file+":"+c.declaration == place
}

// comparisons finds where the sources compare something with a row or its name, or keep a list of those.
// It reads only the syntax, because checking the types of the module would take minutes.
func (s subject) comparisons(sources []source) (found []comparison) {
	rows := s.rowVariables(sources)
	for _, src := range sources {
		scan := scanner{subject: s, source: src, rows: rows}
		for _, declaration := range src.file.Decls {
			name := ""
			ast.Inspect(declaration, func(node ast.Node) bool {
				name = declaredName(declaration, node, name)
				for _, e := range scan.compared(node) {
					found = append(found, comparison{src.name, name, src.files.Position(e.Pos()).Line, types.ExprString(e)})
				}
				return true
			})
		}
	}
	return found
}

// declaredName returns the name of the top-level function or variable that contains node, given that of the previous node.
func declaredName(declaration ast.Decl, node ast.Node, previous string) string {
	if function, ok := declaration.(*ast.FuncDecl); ok {
		return function.Name.Name
	}
	if variable, ok := node.(*ast.ValueSpec); ok && slices.Contains(declaration.(*ast.GenDecl).Specs, ast.Spec(variable)) {
		return variable.Names[0].Name
	}
	return previous
}

// rowVariables returns the package-level variables that stand for one row, as DIRECTORY.NAME.
func (s subject) rowVariables(sources []source) map[string]bool {
	rows := map[string]bool{}
	for _, src := range sources {
		for name, object := range src.file.Scope.Objects { //nolint:staticcheck // The parser resolves top-level names exactly.
			variable, ok := object.Decl.(*ast.ValueSpec)
			if !ok || len(variable.Values) != 1 {
				continue
			}
			literal, ok := withoutAddress(variable.Values[0]).(*ast.CompositeLit)
			if ok && s.rowType.MatchString(types.ExprString(literal.Type)) {
				rows[path.Dir(src.name)+"."+name] = true
			}
		}
	}
	return rows
}

func withoutAddress(e ast.Expr) ast.Expr {
	switch e := ast.Unparen(e).(type) {
	case *ast.UnaryExpr:
		return e.X
	case *ast.StarExpr:
		return e.X
	}
	return ast.Unparen(e)
}

// A scanner looks for the comparisons in one file.
type scanner struct {
	subject
	source
	rows map[string]bool
}

var (
	// predicate matches the functions that compare their argument with what they have.
	predicate = regexp.MustCompile(`(^|\.)([iI]s|isOf|[hH]as|serves|[iI]ncludes)$`)
	search    = regexp.MustCompile(`^(slices|strings)\.(Contains|Index|HasPrefix|HasSuffix)$`)
)

// compared returns the parts of a node that compare something with a row.
func (s scanner) compared(node ast.Node) (found []ast.Expr) {
	switch n := node.(type) {
	case *ast.BinaryExpr:
		equality := n.Op == token.EQL || n.Op == token.NEQ
		if equality && (s.identifies(n.X, n.Y) || s.identifies(n.Y, n.X)) {
			found = append(found, n)
		}
	case *ast.SwitchStmt:
		found = cases(n.Body, func(e ast.Expr) bool { return n.Tag != nil && s.identifies(e, n.Tag) })
	case *ast.TypeSwitchStmt:
		found = cases(n.Body, s.isRowType)
	case *ast.TypeAssertExpr:
		if n.Type != nil && s.isRowType(n.Type) {
			found = append(found, n)
		}
	case *ast.CallExpr:
		if s.asksForRow(n) {
			found = append(found, n)
		}
	case *ast.CompositeLit:
		const shortestList = 3 // Two names may be a choice between two things to create.
		if s.listsRows(n, shortestList) {
			found = append(found, n)
		}
	}
	return found
}

func cases(body *ast.BlockStmt, wanted func(ast.Expr) bool) (found []ast.Expr) {
	for _, clause := range body.List {
		for _, e := range clause.(*ast.CaseClause).List {
			if wanted(e) {
				found = append(found, e)
			}
		}
	}
	return found
}

func (s scanner) asksForRow(call *ast.CallExpr) bool {
	function := types.ExprString(call.Fun)
	if search.MatchString(function) {
		list, literal := call.Args[0].(*ast.CompositeLit)
		return s.identifies(call.Args[1], call.Args[0]) || literal && len(list.Elts) < 3 && s.listsRows(list, 1)
	}
	return predicate.MatchString(function) && slices.ContainsFunc(call.Args, s.isRowOrName)
}

// listsRows reports whether a literal has at least so many rows or names, and little else.
func (s scanner) listsRows(list *ast.CompositeLit, least int) bool {
	rows := 0
	for _, element := range list.Elts {
		if pair, ok := element.(*ast.KeyValueExpr); ok {
			element = pair.Key
		} else if entry, ok := element.(*ast.CompositeLit); ok && entry.Type == nil && len(entry.Elts) > 0 {
			element = entry.Elts[0]
		}
		if s.isRowOrName(element) {
			rows++
		}
	}
	return rows >= least && 4*rows >= 3*len(list.Elts)
}

// identifies reports whether comparing e with other asks for a row.
func (s scanner) identifies(e, other ast.Expr) bool {
	return s.isRow(e) || s.isName(e) && s.operand.MatchString(types.ExprString(other))
}

func (s scanner) isRowOrName(e ast.Expr) bool { return s.isRow(e) || s.isName(e) }

func (s scanner) isName(e ast.Expr) bool {
	literal, ok := e.(*ast.BasicLit)
	if !ok {
		return false
	}
	text, err := strconv.Unquote(literal.Value)
	return err == nil && slices.Contains(s.names, text)
}

// isRow reports whether e is a row, its address or its name.
func (s scanner) isRow(e ast.Expr) bool {
	e = withoutAddress(e)
	if name := s.qualified(e); s.rows[name] || s.aliases != nil && s.aliases.MatchString(name) {
		return true
	}
	switch e := e.(type) {
	case *ast.CompositeLit:
		return e.Type != nil && s.isRowType(e.Type)
	case *ast.CallExpr:
		return s.isRow(e.Fun)
	case *ast.SelectorExpr:
		return slices.Contains([]string{"Name", "name", "String", "Family"}, e.Sel.Name) && s.isRow(e.X)
	}
	return false
}

func (s scanner) isRowType(e ast.Expr) bool {
	return s.types != nil && s.types.MatchString(s.qualified(withoutAddress(e)))
}

// qualified returns DIRECTORY.NAME for a package-level name of this module, and otherwise "".
func (s scanner) qualified(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		if e.Obj == nil || e.Obj == s.file.Scope.Objects[e.Name] { //nolint:staticcheck // It only rules out local variables.
			return path.Dir(s.name) + "." + e.Name
		}
	case *ast.SelectorExpr:
		for _, imported := range s.file.Imports {
			dir, ours := strings.CutPrefix(strings.Trim(imported.Path.Value, `"`), module+"/")
			if ours && types.ExprString(e.X) == path.Base(dir) {
				return dir + "." + e.Sel.Name
			}
		}
	}
	return ""
}
