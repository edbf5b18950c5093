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

// A function is rare if at most rareTrials ran it, and at most one trial in rareShare.
const rareTrials, rareShare = 2, 10

// A Summary describes a profile without its generated files. Its numbers leave out dependencies.
type Summary struct {
	Trials                        uint32
	Statements, Reached           int
	ErrorPaths, ErrorPathsReached int
	// Late counts the statements that only the second half of the trials reached.
	Late int
	// Functions never ran, Paths are the error paths that never ran in the other functions, and Rare are the functions
	// that few trials ran. Those with a Caller are first, and then the largest.
	Functions, Paths, Rare []Unreached
	// Dependencies has the share that was reached of each.
	Dependencies []string
	// Unread counts the files whose source could not be parsed. They are taken to be handwritten and without error paths.
	Unread int
}

// An Unreached is a function, or an error path in that function.
type Unreached struct {
	Function, File   string
	Line, Statements int
	// Caller, if not empty, is a function that ran, and has a call of this one in a branch that did not.
	Caller string

	callee     callee
	receiver   string // with its package's path; empty unless it is a method
	dependency bool
}

func (u Unreached) String() string {
	text := fmt.Sprintf("%s (%s:%d, %s", u.Function, u.File, u.Line, plural.Count(u.Statements, "statement"))
	if u.Caller != "" {
		text += ", called by " + u.Caller
	}
	return text + ")"
}

// Summarize reads the sources of a profile to which that number of trials was added.
func (p *Profile) Summarize(trials uint32) Summary {
	s, edge := Summary{Trials: trials}, border{callers: map[callee]string{}, receivers: map[string]bool{}}
	for _, pkg := range p.Packages {
		sources, totals := map[string]source{}, &s
		if pkg.Dependency {
			totals = new(Summary)
		}
		for _, f := range pkg.Functions {
			if f.hasLineDirectives() {
				continue
			}
			file, seen := sources[f.File]
			if !seen {
				var err error
				if file, err = parseSource(filepath.Join(cmp.Or(pkg.Dir, "/"), f.File)); err != nil {
					totals.Unread++
				}
				sources[f.File] = file
			}
			if !file.generated && len(f.Blocks) > 0 {
				u := describeFunction(pkg, f, file)
				totals.addStatements(f, u, file.errorPaths)
				edge.add(f, u, file.calls)
				if !ran(f.Blocks) && u.Statements > 0 {
					s.Functions = append(s.Functions, u)
				} else if 0 < f.Trials && f.Trials <= min(rareTrials, trials/rareShare) {
					s.Rare = append(s.Rare, u)
				}
			}
		}
		if pkg.Dependency && totals.Statements > 0 {
			s.Dependencies = append(s.Dependencies, fmt.Sprintf("%d %% of %s", 100*totals.Reached/totals.Statements, pkg.Path))
		}
	}
	s.Functions = edge.link(s.Functions)
	for _, list := range [][]Unreached{s.Functions, s.Paths, s.Rare} {
		slices.SortStableFunc(list, func(a, b Unreached) int {
			return cmp.Or(cmp.Compare(min(len(b.Caller), 1), min(len(a.Caller), 1)), cmp.Compare(b.Statements, a.Statements))
		})
	}
	return s
}

func describeFunction(pkg Package, f Function, file source) Unreached {
	name := strings.TrimPrefix(f.Name, "*")
	u := Unreached{
		Function: name, File: path.Join(path.Base(pkg.Path), f.File), Line: int(f.Blocks[0][startLine]),
		callee: callee{file.pkg, name}, dependency: pkg.Dependency,
	}
	u.Statements, _ = count(f.Blocks, func(Block) bool { return true })
	if receiver, method, ok := strings.Cut(name, "."); ok {
		u.callee, u.receiver = methodOf(file.pkg, method), pkg.Path+"."+receiver
	}
	return u
}

func (s *Summary) addStatements(f Function, u Unreached, errorPaths []span) {
	all, reached := count(f.Blocks, func(Block) bool { return true })
	_, late := count(f.Blocks, func(b Block) bool { return b[firstTrial] > (s.Trials+1)/2 })
	s.Statements, s.Reached, s.Late = s.Statements+all, s.Reached+reached, s.Late+late
	for _, body := range errorPaths {
		size, ran := count(f.Blocks, body.contains)
		if size == 0 { // it is empty, or in another function
			continue
		}
		s.ErrorPaths++
		if ran > 0 {
			s.ErrorPathsReached++
		} else if reached > 0 {
			s.Paths = append(s.Paths, Unreached{Function: u.Function, File: u.File, Line: body.start.Line, Statements: size})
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
	pkg       string // its name
	generated bool
	calls     []call
	// errorPaths are the bodies of statements such as "if err != nil".
	errorPaths []span
}

type span struct{ start, end token.Position }

func spanOf(body *ast.BlockStmt, positions *token.FileSet) span {
	return span{positions.PositionFor(body.Lbrace, false), positions.PositionFor(body.Rbrace, false)}
}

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
	s := source{pkg: file.Name.Name, generated: ast.IsGenerated(file), calls: callsIn(file, positions)}
	for node := range ast.Preorder(file) {
		if statement, ok := node.(*ast.IfStmt); ok && testsError(statement.Cond) {
			s.errorPaths = append(s.errorPaths, spanOf(statement.Body, positions))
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
