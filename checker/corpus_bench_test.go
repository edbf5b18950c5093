package checker

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	// corpusPatience is how long Porcupine, and we, may take for one history.
	corpusPatience = 2 * time.Second
	// A history is hard if Porcupine takes longer than corpusHard, and a wait is noticeable above corpusNoticeable.
	corpusHard, corpusNoticeable = time.Second, 100 * time.Millisecond
	// corpusTolerance is the ratio of times above which the checker counts as slower.
	corpusTolerance = 1.1
	// corpusRuns is how often a check that decides is timed.
	corpusRuns = 5
)

// A corpusWay is a way to use the checker.
type corpusWay struct {
	name    string
	builtIn bool
	speedup float64 // that a stopped Porcupine gets the time to show
	check   func(context.Context, specimen) Verdict
}

// corpusWays are a built-in model, which also finds witnesses and statistics; Porcupine's
// model as it is; and that model with its read-only operations and unknown outcomes
// declared. The last two give only a verdict, as Porcupine does.
var corpusWays = []corpusWay{
	{name: "built-in", builtIn: true, speedup: 10, check: func(ctx context.Context, s specimen) Verdict {
		return Check(ctx, s.run, s.builtIn, Options{}).Verdict
	}},
	{name: "opaque", speedup: 1, check: func(ctx context.Context, s specimen) Verdict {
		return CheckOperations(ctx, s.Model, s.Operations, Options{Budget: Budget{Witness: -1}}).Verdict
	}},
	{name: "declared", speedup: 1, check: func(ctx context.Context, s specimen) Verdict {
		options := Options{ReadOnly: s.ReadOnly, Unknown: s.Unknown, Budget: Budget{Witness: -1}}
		return CheckOperations(ctx, s.Model, s.Operations, options).Verdict
	}},
}

// A rivalry is what one history took, in one way.
type rivalry struct {
	source
	way          corpusWay
	theirs, ours cost
}

func (r rivalry) speedup() float64 { return float64(r.theirs.time) / float64(r.ours.time) }

func (r rivalry) memory() float64 { return float64(r.ours.bytes) / float64(max(1, r.theirs.bytes)) }

func (r rivalry) decided() bool { return r.theirs.verdict != Unknown || r.ours.verdict != Unknown }

func (r rivalry) hard() bool { return r.theirs.time > corpusHard }

func (r rivalry) noticeable() bool { return max(r.theirs.time, r.ours.time) > corpusNoticeable }

func (r rivalry) slower() bool { return r.ours.verdict == Unknown || r.speedup() < 1/corpusTolerance }

// compete lets Porcupine and each way decide a history, and requires the same verdicts.
func compete(b *testing.B, from source) []rivalry {
	s := from.make(b)
	theirs := costOf(b.Context(), corpusPatience, byPorcupine(s.Model, s.Operations))
	verdicts := map[Verdict]string{theirs.verdict: "Porcupine"}
	if s.Legal {
		verdicts[Valid] = "its origin"
	}
	if s.illegal {
		verdicts[Invalid] = "its origin"
	}
	var all []rivalry
	for _, way := range corpusWays {
		if way.builtIn && s.run == nil {
			continue
		}
		limit := corpusPatience
		if theirs.verdict != Unknown { // show by how much we lose
			limit = max(limit, 4*theirs.time)
		}
		r := rivalry{source: from, way: way, theirs: theirs}
		check := func(ctx context.Context) Verdict { return way.check(ctx, s) }
		r.ours = costOf(b.Context(), limit, check)
		for range corpusRuns - 1 { // They take turns, so that both meet the same changes in the machine's speed.
			r.theirs.repeat(b.Context(), byPorcupine(s.Model, s.Operations))
			r.ours.repeat(b.Context(), check)
		}
		// Porcupine runs again if it was stopped too early to show the speedup.
		needed := time.Duration(1.1 * way.speedup * float64(r.ours.time))
		if theirs.verdict == Unknown && r.ours.verdict != Unknown && needed > theirs.time {
			theirs = costOf(b.Context(), needed, byPorcupine(s.Model, s.Operations))
			r.theirs = theirs
			verdicts[theirs.verdict] = "Porcupine"
		}
		verdicts[r.ours.verdict] = way.name
		all = append(all, r)
	}
	if verdicts[Valid] != "" && verdicts[Invalid] != "" {
		b.Fatalf("valid according to %s, but invalid according to %s", verdicts[Valid], verdicts[Invalid])
	}
	return all
}

// BenchmarkCorpus compares real time and peak memory with Porcupine on each history of
// the corpus. At the end, it prints a table, and the histories on which the checker is slower.
// Use -benchtime 1x on an idle machine. -bench Corpus/etcd takes a part of the corpus.
func BenchmarkCorpus(b *testing.B) {
	var all []rivalry
	for _, from := range slices.Concat(etcdSources(b), grownSources(growths), otherSources(b)) {
		var found []rivalry
		b.Run(from.group+"/"+from.name, func(b *testing.B) {
			if found == nil {
				found = compete(b, from)
			}
			b.ReportMetric(0, "ns/op") // says nothing
			reportCost(b, "porcupine", found[len(found)-1].theirs)
			for _, r := range found {
				reportCost(b, r.way.name, r.ours)
			}
		})
		all = append(all, found...)
	}
	printCorpusTable(all)
	printCorpusLosses(all)
}

// reportCost marks the units of lower bounds with a plus.
func reportCost(b *testing.B, name string, c cost) {
	bound := ""
	if c.verdict == Unknown {
		bound = "+"
	}
	b.ReportMetric(c.milliseconds(), name+"-ms"+bound)
	b.ReportMetric(c.mebibytes(), name+"-MiB"+bound)
}

// printCorpusTable prints a row for each way and group. Hard histories are those that take
// Porcupine over a second and that either side decided.
func printCorpusTable(all []rivalry) {
	fmt.Println("| Model | Histories | Undecided: Porcupine, checker | Total s: Porcupine, checker | Over 0.1 s | Slower | " +
		"Hard | Speedup: least, median | Memory: greatest, median |")
	fmt.Println("|---|---|---|---|---|---|---|---|---|")
	for _, way := range corpusWays {
		for _, group := range []string{etcdGroup, grownGroup, otherGroup} {
			row := xslices.Filter(all, func(r rivalry) bool { return r.way.name == way.name && r.group == group })
			if len(row) > 0 {
				printCorpusRow(row)
			}
		}
	}
}

func printCorpusRow(row []rivalry) {
	var theirs, ours time.Duration
	for _, r := range row {
		theirs += r.theirs.time
		ours += r.ours.time
	}
	decided := xslices.Filter(row, rivalry.decided)
	hard := xslices.Filter(decided, rivalry.hard)
	noticeable := xslices.Filter(decided, rivalry.noticeable)
	fmt.Printf("| %s | %d %s | %d, %d | %.2f, %.2f | %d | %d | %d ",
		row[0].way.name, len(row), row[0].group,
		xslices.Count(row, func(r rivalry) bool { return r.theirs.verdict == Unknown }),
		xslices.Count(row, func(r rivalry) bool { return r.ours.verdict == Unknown }),
		theirs.Seconds(), ours.Seconds(), len(noticeable), xslices.Count(noticeable, rivalry.slower), len(hard))
	if len(hard) == 0 {
		fmt.Println("| | |")
		return
	}
	speedups := slices.Sorted(slices.Values(xslices.Map(hard, rivalry.speedup)))
	memories := slices.Sorted(slices.Values(xslices.Map(hard, rivalry.memory)))
	fmt.Printf("| %.2f, %.1f | %.1f%%, %.1f%% |\n",
		speedups[0], speedups[(len(hard)-1)/2],
		100*memories[len(hard)-1], 100*memories[len(hard)/2])
}

// printCorpusLosses prints a table of the histories on which the checker is noticeably slower, if there are any.
func printCorpusLosses(all []rivalry) {
	losses := xslices.Filter(all, func(r rivalry) bool { return r.decided() && r.noticeable() && r.slower() })
	if len(losses) == 0 {
		return
	}
	fmt.Println("\n| Model | History on which the checker is slower | Checker | Porcupine |")
	fmt.Println("|---|---|---|---|")
	for _, r := range losses {
		fmt.Printf("| %s | %s/%s | %v | %v |\n", r.way.name, r.group, r.name, r.ours, r.theirs)
	}
}
