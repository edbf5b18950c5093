package failedrun

import (
	"cmp"
	"math"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

// The weights of the ranking were chosen with bugs that were edited into etcd and NATS.
const (
	// maxLines limits the lines of an explanation, and minScore is the least score of one. Lower ones are mostly chance.
	maxLines = 15
	minScore = 0.25
	// A block that runs only after the window loses latePenalty.
	latePenalty = 0.1
	// A block loses up to these parts of its score if passing continuations run it at other times, and if abridged runs pass
	// although they run it.
	elsewhenPenalty = 0.15
	harmlessPenalty = 0.6
	// A function gains sizeBonus times the logarithm of its suspect blocks. A rare step makes many functions equally suspect,
	// and the large ones do the work that the others only help with.
	sizeBonus = 0.3
	// A function keeps repeatFactor of its score for each listed one that the same node ran within sameMoment slots. The list
	// therefore has several steps, if there are several.
	repeatFactor = 0.85
	sameMoment   = 3
)

// code says when any node of a run executed each block of the original. In another run, another node may have the same role.
type code []codecoverage.Slots

// A ranking compares the code of failing and passing continuations.
type ranking struct {
	slot     time.Duration
	original []codecoverage.Execution
	indexes  map[codecoverage.Place]int // numbers the blocks of the original
}

// newRanking takes the code of the original, of which it keeps what ran until the violation.
func newRanking(original []codecoverage.Execution, slot, violated time.Duration) *ranking {
	r := &ranking{slot: slot, indexes: map[codecoverage.Place]int{}}
	for _, e := range original {
		e.Slots = e.Slots.Until(inspect.SlotAt(violated, slot))
		if e.Slots.Count() == 0 {
			continue
		}
		r.original = append(r.original, e)
		if _, known := r.indexes[e.Place]; !known {
			r.indexes[e.Place] = len(r.indexes)
		}
	}
	return r
}

// compact keeps what the ranking needs of the code that a run executed until a time.
func (r *ranking) compact(all []codecoverage.Execution, until time.Duration) code {
	ran := make(code, len(r.indexes))
	for _, e := range all {
		if i, known := r.indexes[e.Place]; known {
			ran[i].AddAll(e.Slots.Until(inspect.SlotAt(until, r.slot)))
		}
	}
	return ran
}

// usualEnd returns the median of the last slots in which some samples ran any code. There must be a sample.
func usualEnd(samples []sample) int {
	ends := make([]int, len(samples))
	for i, s := range samples {
		for _, slots := range s.ran {
			ends[i] = max(ends[i], slots.Last(codecoverage.NumSlots))
		}
	}
	slices.Sort(ends)
	return ends[len(ends)/2]
}

// shares are the fractions of some samples that ran a block in the window, from its start until an end, and at any time.
type shares struct{ within, since, ever float64 }

func (r *ranking) sharesOf(samples []sample, first, last, end int) []shares {
	all, each := make([]shares, len(r.indexes)), 1/float64(len(samples))
	for _, s := range samples {
		for i, slots := range s.ran {
			next := slots.Next(first)
			if slots.Count() > 0 {
				all[i].ever += each
			}
			if next <= end {
				all[i].since += each
			}
			if next <= last {
				all[i].within += each
			}
		}
	}
	return all
}

// evidence is what a search has found.
type evidence struct {
	jump           time.Duration
	window         runfiles.Interval
	near, abridged struct{ passing, failing []sample }
}

// A suspect is a block on one node, or the best block of a function.
type suspect struct {
	codecoverage.Execution
	slot             int
	score            float64
	failing, passing float64
	occasions        int
}

// suspects scores the blocks of the original. One is suspect if it separates the failing from the passing continuations or
// abridged runs, or if it is rare and ran shortly before the jump, which all continuations have in common.
func (r *ranking) suspects(all evidence) (found []suspect) {
	first, jump, last := inspect.SlotAt(all.window.From, r.slot), inspect.SlotAt(all.jump, r.slot), inspect.SlotAt(all.window.To, r.slot)
	// Failing runs often last longer, because the harness waits for what is missing. Passing ones say nothing about that time.
	end := usualEnd(all.near.passing)
	inPassing, inFailing := r.sharesOf(all.near.passing, first, last, end), r.sharesOf(all.near.failing, first, last, end)
	harmless, needed := r.sharesOf(all.abridged.passing, first, last, end), r.sharesOf(all.abridged.failing, first, last, end)
	// A share of few runs counts for less.
	trust := func(samples []sample) float64 { return float64(len(samples)) / float64(len(samples)+1) }
	trustPassing, trustFailing, untilJump := trust(all.abridged.passing), trust(all.abridged.failing), r.compact(r.original, all.jump)
	for _, e := range r.original {
		i, s := r.indexes[e.Place], suspect{Execution: e}
		p, f, harmless, needed := inPassing[i], inFailing[i], harmless[i].ever, needed[i].ever
		consider := func(reason suspect) {
			reason.Execution = e
			if reason.score > s.score {
				s = reason
			}
		}
		if next := e.Slots.Next(first); next < codecoverage.NumSlots {
			weight := 1 - elsewhenPenalty*p.ever
			if next <= last {
				consider(suspect{slot: next, score: weight * (f.within - p.within), failing: f.within, passing: p.within})
			}
			consider(suspect{slot: next, score: weight * (f.since - p.since - latePenalty), failing: f.since, passing: p.since})
			consider(suspect{slot: next, score: f.since * (needed*trustFailing - harmless) * trustPassing, failing: needed, passing: harmless})
		}
		if before := e.Slots.Last(jump); before > 0 {
			occasions := untilJump[i].Count()
			coincidence := float64(occasions*(jump-before+2)) / float64(jump) // the chance that one of them is so near
			consider(suspect{slot: before, score: max(1-coincidence, 0) * f.ever, occasions: occasions})
		}
		s.score *= (1 - harmlessPenalty*harmless*trustPassing) * (1 - (1-needed)*trustFailing)
		if s.score >= minScore {
			found = append(found, s)
		}
	}
	return found
}

// byFunction returns the best block of each function, with the function's score.
func byFunction(blocks []suspect) (functions []suspect) {
	slices.SortStableFunc(blocks, func(a, b suspect) int { return cmp.Or(cmp.Compare(b.score, a.score), cmp.Compare(a.slot, b.slot)) })
	indexes, counted := map[codecoverage.Place]int{}, map[codecoverage.Place]bool{}
	var sizes []float64
	for _, b := range blocks {
		function := codecoverage.Place{Package: b.Package, File: b.File, Function: b.Function}
		if _, known := indexes[function]; !known {
			indexes[function], functions, sizes = len(functions), append(functions, b), append(sizes, 0)
		}
		if i := indexes[function]; !counted[b.Place] {
			weight := b.score / functions[i].score
			sizes[i], counted[b.Place] = sizes[i]+weight*weight, true
		}
	}
	for i := range functions {
		functions[i].score *= 1 + sizeBonus*math.Log(sizes[i])
	}
	return functions
}

// rank returns the most suspect lines, one of each function.
func (r *ranking) rank(all evidence) (lines []runfiles.SuspectLine) {
	if len(all.near.passing) == 0 || len(all.near.failing) == 0 {
		return nil
	}
	files := map[string]sourceFile{}
	for rest := byFunction(r.suspects(all)); len(rest) > 0 && len(lines) < maxLines; {
		slices.SortStableFunc(rest, func(a, b suspect) int { return cmp.Compare(b.score, a.score) })
		s, name := rest[0], filepath.Join(rest[0].Dir, rest[0].File)
		if _, known := files[name]; !known {
			files[name] = readSource(name)
		}
		rest = rest[1:]
		if files[name].generated {
			continue
		}
		lines = append(lines, runfiles.SuspectLine{
			Function: functionName(s.Place), File: path.Join(s.Package, s.File), Line: int(s.Line), Source: files[name].line(int(s.Line)),
			Node: s.Node, Time: time.Duration(s.slot-1) * r.slot, Failing: rounded(s.failing), Passing: rounded(s.passing), Occasions: s.occasions,
		})
		for i, other := range rest {
			if other.Node == s.Node && max(other.slot-s.slot, s.slot-other.slot) <= sameMoment {
				rest[i].score *= repeatFactor
			}
		}
	}
	return lines
}

// withEvents puts the lines that the events have affected before the ranked ones.
func (r *ranking) withEvents(ranked []runfiles.SuspectLine, events []cause.Event) (lines []runfiles.SuspectLine) {
	add := func(line runfiles.SuspectLine) {
		if len(lines) < maxLines && !slices.ContainsFunc(lines, func(l runfiles.SuspectLine) bool { return l.Function == line.Function }) {
			lines = append(lines, line)
		}
	}
	for _, e := range events {
		for _, call := range e.Calls {
			if line, found := r.lineOf(call); found {
				line.Node, line.Time, line.Event = e.Node, e.Time, e.Text
				add(line)
			}
		}
	}
	for _, line := range ranked {
		add(line)
	}
	return lines
}

// lineOf finds the place of a call among the blocks of the original. One in a package that is not measured has no source.
func (r *ranking) lineOf(call string) (_ runfiles.SuspectLine, found bool) {
	function, file, line := inspect.ParseCall(call)
	_, name, _ := strings.Cut(function, ".") // the package of a command has two names
	var block codecoverage.Place
	for place := range r.indexes {
		_, own, _ := strings.Cut(functionName(place), ".")
		if place.File == file && int(place.Line) <= line && strings.HasPrefix(name+".", own+".") == (name != "") && place.Line > block.Line {
			block = place
		}
	}
	if block.File == "" {
		return runfiles.SuspectLine{Function: function, File: file, Line: line}, name != ""
	}
	source := readSource(filepath.Join(block.Dir, file)).line(line)
	return runfiles.SuspectLine{Function: functionName(block), File: path.Join(block.Package, file), Line: line, Source: source}, true
}

// functionName returns a name as in a stack trace, such as "wal.(*WAL).Save".
func functionName(p codecoverage.Place) string {
	name := p.Function
	if receiver, method, found := strings.Cut(name, "."); found && strings.HasPrefix(receiver, "*") {
		name = "(" + receiver + ")." + method
	}
	return path.Base(p.Package) + "." + name
}

func rounded(share float64) float64 { return math.Round(100*share) / 100 }

type sourceFile struct {
	lines     []string
	generated bool
}

var generatedMarker = regexp.MustCompile(`(?m)^// Code generated .* DO NOT EDIT\.$`)

// readSource returns a file without lines if it cannot be read.
func readSource(name string) sourceFile {
	text, _ := os.ReadFile(name)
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
