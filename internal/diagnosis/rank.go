package diagnosis

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/codecoverage"
	"github.com/rashomon-io/rashomon/internal/inspect"
)

const (
	// maxLines limits the lines of an explanation.
	maxLines = 15
	// minDifference is how much more often failing continuations must run a line than passing ones.
	minDifference = 0.2
	// A line that runs only after the window ranks lower by latePenalty. One that passing runs execute at other times,
	// or on other nodes, ranks lower by up to commonPenalty.
	latePenalty   = 0.1
	commonPenalty = 0.3
	// gradeWidth is the difference of scores that a few continuations cannot resolve.
	gradeWidth = 0.1
)

// An execution says when a run executed one of the blocks that the original executed on the same node.
type execution struct {
	index int32 // in ranking.original
	slots codecoverage.Slots
}

// A ranking compares the code of failing and passing continuations.
type ranking struct {
	slot     time.Duration
	original []codecoverage.Execution
	indexes  map[nodePlace]int32
}

type nodePlace struct {
	node  string
	place codecoverage.Place
}

func newRanking(original []codecoverage.Execution, slot time.Duration) *ranking {
	r := &ranking{slot: slot, original: original, indexes: map[nodePlace]int32{}}
	for i, e := range original {
		r.indexes[nodePlace{e.Node, e.Place}] = int32(i) //nolint:gosec // The counters of a program are limited.
	}
	return r
}

// compact keeps what the ranking needs of a continuation's code.
func (r *ranking) compact(all []codecoverage.Execution) (ran []execution) {
	for _, e := range all {
		if i, known := r.indexes[nodePlace{e.Node, e.Place}]; known {
			ran = append(ran, execution{i, e.Slots})
		}
	}
	return ran
}

// shares are the fractions of some samples that ran a block in the window, from its start on, and at any time.
type shares struct{ within, since, ever float64 }

func (r *ranking) sharesOf(samples []sample, first, last int) []shares {
	all, each := make([]shares, len(r.original)), 1/float64(len(samples))
	for _, s := range samples {
		for _, e := range s.ran {
			next := e.slots.Next(first)
			if all[e.index].ever += each; next < codecoverage.NumSlots {
				all[e.index].since += each
			}
			if next <= last {
				all[e.index].within += each
			}
		}
	}
	return all
}

// rank returns the lines that best separate the failing from the passing samples, in the window or after it.
func (r *ranking) rank(passing, failing []sample, from, to time.Duration) []history.SuspectLine {
	if len(passing) == 0 || len(failing) == 0 {
		return nil
	}
	first, last := inspect.SlotAt(from, r.slot), inspect.SlotAt(to, r.slot)
	inPassing, inFailing := r.sharesOf(passing, first, last), r.sharesOf(failing, first, last)
	common := map[codecoverage.Place]float64{}
	for i, e := range r.original {
		common[e.Place] = max(common[e.Place], inPassing[i].ever)
	}
	type suspect struct {
		history.SuspectLine
		dir   string
		score float64
	}
	var suspects []suspect
	for i, e := range r.original {
		slot, p, f := e.Slots.Next(first), inPassing[i], inFailing[i]
		s := suspect{dir: e.Dir, score: f.within - p.within, SuspectLine: history.SuspectLine{
			Function: functionName(e.Place), File: path.Join(e.Package, e.File), Line: int(e.Line),
			Node: e.Node, Time: time.Duration(slot-1) * r.slot, Failing: f.within, Passing: p.within,
		}}
		if late := f.since - p.since - latePenalty; slot > last || late > s.score {
			s.score, s.Failing, s.Passing = late, f.since, p.since
		}
		if s.score -= commonPenalty * common[e.Place]; slot < codecoverage.NumSlots && s.Failing-s.Passing >= minDifference {
			suspects = append(suspects, s)
		}
	}
	// A rare step, such as installing a snapshot, makes many functions equally suspect. Those with more such blocks come
	// first, because they do the work that the others only help with.
	type function struct {
		node, file, name string
		grade            int
	}
	functionOf := func(s suspect) function {
		return function{s.Node, s.File, s.Function, percent(s.score+gradeWidth/2) / percent(gradeWidth)}
	}
	blocks := map[function]int{}
	for _, s := range suspects {
		blocks[functionOf(s)]++
	}
	slices.SortStableFunc(suspects, func(a, b suspect) int {
		f, g := functionOf(a), functionOf(b)
		return cmp.Or(cmp.Compare(g.grade, f.grade), cmp.Compare(blocks[g], blocks[f]), cmp.Compare(percent(b.score), percent(a.score)), cmp.Compare(a.Time, b.Time))
	})
	var lines []history.SuspectLine
	files := map[string]sourceFile{}
	for _, s := range suspects {
		name := filepath.Join(s.dir, path.Base(s.File))
		if _, known := files[name]; !known {
			files[name] = readSource(name)
		}
		listed := slices.ContainsFunc(lines, func(l history.SuspectLine) bool { return l.Function == s.Function && l.File == s.File })
		if listed || files[name].generated {
			continue
		}
		s.Source, s.Failing, s.Passing = files[name].line(s.Line), float64(percent(s.Failing))/100, float64(percent(s.Passing))/100
		if lines = append(lines, s.SuspectLine); len(lines) == maxLines {
			break
		}
	}
	return lines
}

// functionName returns a name as in a stack trace, such as "wal.(*WAL).Save".
func functionName(p codecoverage.Place) string {
	name := p.Function
	if receiver, method, found := strings.Cut(name, "."); found && strings.HasPrefix(receiver, "*") {
		name = "(" + receiver + ")." + method
	}
	return path.Base(p.Package) + "." + name
}

// percent rounds a share, so that equal ones compare as equal.
func percent(share float64) int { return int(share*100+100.5) - 100 }

type sourceFile struct {
	lines     []string
	generated bool
}

var generatedMarker = regexp.MustCompile(`(?m)^// Code generated .* DO NOT EDIT\.$`)

// readSource returns a file without lines if it cannot be read.
func readSource(name string) sourceFile {
	text, _ := os.ReadFile(name) //nolint:gosec // The go command has named it.
	return sourceFile{strings.Split(string(text), "\n"), generatedMarker.Match(text)}
}

func (f sourceFile) line(number int) string {
	const limit = 200
	if number < 1 || number > len(f.lines) {
		return ""
	}
	text := strings.TrimSpace(f.lines[number-1])
	return strings.ToValidUTF8(text[:min(len(text), limit)], "")
}
