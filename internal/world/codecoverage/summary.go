package codecoverage

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// A Summary describes a profile without its generated files.
type Summary struct {
	Trials                        uint32
	Statements, Reached           int
	ErrorPaths, ErrorPathsReached int
	// Late counts the statements that only the second half of the trials reached.
	Late int
	// Functions never ran, and Paths are the error paths that never ran in the other functions. The largest are first.
	Functions, Paths []Unreached
	// Unread counts the files whose source could not be parsed. They are taken to be handwritten and without error paths.
	Unread int
}

// An Unreached is a function, or an error path in that function.
type Unreached struct {
	Function, File   string
	Line, Statements int
}

func (u Unreached) String() string {
	return fmt.Sprintf("%s (%s:%d, %s)", u.Function, u.File, u.Line, plural.Count(u.Statements, "statement"))
}

// Summarize reads the sources of a profile to which that number of trials was added.
func (p *Profile) Summarize(trials uint32) Summary {
	s := Summary{Trials: trials}
	for _, pkg := range p.Packages {
		sources := map[string]source{}
		for _, f := range pkg.Functions {
			if f.hasLineDirectives() {
				continue
			}
			file, seen := sources[f.File]
			if !seen {
				var err error
				if file, err = parseSource(filepath.Join(cmp.Or(pkg.Dir, "/"), f.File)); err != nil {
					s.Unread++
				}
				sources[f.File] = file
			}
			if !file.generated && len(f.Blocks) > 0 {
				s.addFunction(f, path.Join(path.Base(pkg.Path), f.File), file.errorPaths)
			}
		}
	}
	for _, list := range [][]Unreached{s.Functions, s.Paths} {
		slices.SortStableFunc(list, func(a, b Unreached) int { return cmp.Compare(b.Statements, a.Statements) })
	}
	return s
}

func (s *Summary) addFunction(f Function, file string, errorPaths []span) {
	name := strings.TrimPrefix(f.Name, "*")
	all, reached := count(f.Blocks, func(Block) bool { return true })
	_, late := count(f.Blocks, func(b Block) bool { return b[firstTrial] > (s.Trials+1)/2 })
	s.Statements, s.Reached, s.Late = s.Statements+all, s.Reached+reached, s.Late+late
	if all > 0 && reached == 0 {
		s.Functions = append(s.Functions, Unreached{name, file, int(f.Blocks[0][startLine]), all})
	}
	for _, body := range errorPaths {
		size, ran := count(f.Blocks, body.contains)
		if size == 0 { // it is empty, or in another function
			continue
		}
		if s.ErrorPaths++; ran > 0 {
			s.ErrorPathsReached++
		} else if reached > 0 {
			s.Paths = append(s.Paths, Unreached{name, file, body.start.Line, size})
		}
	}
}

// count returns the number of statements in the selected blocks, and how many of them ran.
func count(blocks []Block, selected func(Block) bool) (all, reached int) {
	for _, b := range blocks {
		if selected(b) {
			all += int(b[statements])
			reached += int(b[statements] * min(b[firstTrial], 1))
		}
	}
	return all, reached
}

// String gives the shares that were reached, and whether more trials are likely to reach more.
func (s Summary) String() string {
	text := fmt.Sprintf("%d %% of %s", 100*s.Reached/max(s.Statements, 1), plural.Count(s.Statements, "statement"))
	if s.ErrorPaths > 0 {
		text += fmt.Sprintf(", and %s of %s", plural.Digits(s.ErrorPathsReached), plural.Count(s.ErrorPaths, "error path"))
	}
	const leastTrials = 4
	if s.Trials >= leastTrials {
		trend := "levelling off"
		if s.Late > 0 && 100*s.Late >= s.Reached {
			trend = "still growing"
		}
		text += fmt.Sprintf("; %s (the second half of the trials added %s)", trend, plural.Count(s.Late, "statement"))
	}
	if s.Unread > 0 {
		text += fmt.Sprintf("; could not read %s", plural.Count(s.Unread, "source file"))
	}
	return text
}

// A source is what the metadata does not say about a file.
type source struct {
	generated bool
	// errorPaths are the bodies of statements such as "if err != nil".
	errorPaths []span
}

type span struct{ start, end token.Position }

func (s span) contains(b Block) bool {
	compare := func(p token.Position) int {
		return cmp.Or(cmp.Compare(int(b[startLine]), p.Line), cmp.Compare(int(b[startColumn]), p.Column))
	}
	return compare(s.start) >= 0 && compare(s.end) < 0
}

func parseSource(name string) (source, error) {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() || filepath.Ext(name) != ".go" { // a shard may name any path
		return source{}, cmp.Or(err, os.ErrInvalid)
	}
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, nil, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return source{}, err
	}
	s := source{generated: ast.IsGenerated(file)}
	for node := range ast.Preorder(file) {
		if statement, ok := node.(*ast.IfStmt); ok && testsError(statement.Cond) {
			s.errorPaths = append(s.errorPaths, span{positions.PositionFor(statement.Body.Lbrace, false), positions.PositionFor(statement.Body.Rbrace, false)})
		}
	}
	return s, nil
}

// testsError reports whether a condition requires that a variable whose name ends in "err" is not nil.
func testsError(condition ast.Expr) bool {
	e, ok := ast.Unparen(condition).(*ast.BinaryExpr)
	if !ok {
		return false
	}
	if e.Op == token.LAND {
		return testsError(e.X) || testsError(e.Y)
	}
	left, _ := e.X.(*ast.Ident)
	right, _ := e.Y.(*ast.Ident)
	return e.Op == token.NEQ && left != nil && right != nil && right.Name == "nil" && strings.HasSuffix(strings.ToLower(left.Name), "err")
}
