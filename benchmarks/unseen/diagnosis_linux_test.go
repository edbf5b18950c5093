package unseen

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/logtimes"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/diagnose/failedrun"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

var (
	seeds      = flag.Int("seeds", 30, "number of seeds with which BenchmarkDiagnosis hunts each bug")
	shrinkFor  = flag.Duration("shrink-for", 0, "if positive, BenchmarkDiagnosis shrinks each failure for that long, and measures the result")
	explainFor = flag.Duration("explain-for", failedrun.DefaultExplainLimit, "time limit of each explanation; 0 runs none")
	keepIn     = flag.String("keep-in", "", "directory in which BenchmarkDiagnosis keeps its runs, and reuses those that are there")
)

// near is how close to an effect an aid must point.
const near = 50 * time.Millisecond

// BenchmarkDiagnosis hunts each bug in a copy of its store that logs the bug's effects, and explains the failure. It reports
// whether each aid points to an effect, and the rank of the faulty function, or 0. It prints a table of the explained bugs.
// docs/results/diagnosis.md has the method.
func BenchmarkDiagnosis(b *testing.B) {
	binary, parent := command(b), cmp.Or(*keepIn, b.TempDir())
	rows := []string{"| Bug | The witness points to it | The window and its diagram do | Rank of the faulty function |", "|---|---|---|---|"}
	for _, store := range []string{"apstore", "paxos"} {
		b.Run(store, func(b *testing.B) {
			dir := filepath.Join(parent, store)
			functions := instrument(b, store, dir)
			_, bugs := bugsOf(b, store)
			for _, bug := range bugs {
				b.Run(bug, func(b *testing.B) {
					c := failure(b, binary, filepath.Join(dir, "store.yaml")+":bug="+bug, filepath.Join(parent, "runs", bug))
					b.ReportMetric(float64(functions), "functions")
					if c == nil {
						b.Log("the hunt has found nothing")
						return
					}
					if *shrinkFor > 0 {
						c = shrunk(b, binary, c, filepath.Join(parent, "shrunk", bug))
					}
					effects := effectsIn(b, c)
					b.Logf("%s at %v; %d effects, the last at %v", c.Violation.Title(), c.At(), len(effects), effects[max(len(effects)-3, 0):])
					byWitness := measureReport(b, c, effects, probes[store][bug].function)
					if *explainFor > 0 {
						byWindow, ranking := measureExplanation(b, binary, c, effects, probes[store][bug].function)
						rows = append(rows, fmt.Sprintf("| `%s` | %s | %s | %s |", bug, yesOrNo(byWitness), byWindow, ranking))
					}
				})
			}
		})
	}
	fmt.Println(strings.Join(rows, "\n"))
}

// failure returns the first traced failure of a default hunt, or nil.
func failure(b *testing.B, binary, target, dir string) *failedrun.Case {
	b.Helper()
	if _, err := os.Stat(dir); err != nil {
		output, _ := execute(b, binary, "hunt", target, fmt.Sprint("--seed=", *firstSeed), fmt.Sprint("--seeds=", *seeds), "--parallel=1", "--dir", dir)
		if !strings.Contains(output, "FAIL: ") && !strings.Contains(output, "PASS: ") {
			b.Fatal(output)
		}
	}
	return tracedIn(b, dir)
}

// shrunk returns the result of shrinking a failure in a directory.
func shrunk(b *testing.B, binary string, c *failedrun.Case, dir string) *failedrun.Case {
	b.Helper()
	runs := filepath.Join(dir, "runs")
	if small := tracedIn(b, runs); small != nil {
		return small
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		b.Fatal(err)
	}
	shrink := exec.CommandContext(b.Context(), binary, "shrink", c.Run.Dir, "--for", shrinkFor.String())
	shrink.Dir = dir
	output, err := shrink.CombinedOutput()
	small := tracedIn(b, runs)
	if small == nil {
		b.Fatalf("%v\n%s", err, output)
	}
	return small
}

// tracedIn returns the first failure in a directory that has a trace, or nil.
func tracedIn(b *testing.B, dir string) *failedrun.Case {
	b.Helper()
	traces, _ := filepath.Glob(filepath.Join(dir, "*", inspect.TraceFile)) // the pattern is valid
	for _, trace := range traces {
		c, err := failedrun.Load(filepath.Dir(trace), "")
		if err != nil {
			b.Fatal(err)
		}
		if c.AsClaimed == checker.NotAsClaimed {
			return c
		}
	}
	return nil
}

// A moment is a time on a node.
type moment struct {
	node string
	at   time.Duration
}

func (m moment) String() string { return fmt.Sprintf("%s@%.3f", m.node, m.at.Seconds()) }

// effectsIn returns the effects up to the violation, in order. If some name its key, it returns only those.
func effectsIn(b *testing.B, c *failedrun.Case) []moment {
	b.Helper()
	var all, onKey []moment
	began := c.Run.Events[0].Wall.Add(-c.Run.Events[0].Time)
	logs, _ := filepath.Glob(filepath.Join(c.Run.Dir, history.LogsDir, "*", "*.log")) // the pattern is valid
	for _, path := range logs {
		text, err := os.ReadFile(path)
		if err != nil {
			b.Fatal(err)
		}
		times, offset := logtimes.Open(path), 0
		for line := range strings.Lines(string(text)) {
			seen, known := times.At(int64(offset))
			offset += len(line)
			effect := moment{filepath.Base(filepath.Dir(path)), seen.Sub(began)}
			if !known || !strings.HasPrefix(line, effectMark) || effect.at > c.At() {
				continue
			}
			all = append(all, effect)
			if key := c.Violation.Key; key != "" && strings.Contains(line, key+`"`) {
				onKey = append(onKey, effect)
			}
		}
		times.Close()
	}
	if len(onKey) > 0 {
		all = onKey
	}
	slices.SortFunc(all, func(a, b moment) int { return cmp.Compare(a.at, b.at) })
	return slices.Compact(all)
}

// measureReport measures what a user has without explain, and reports whether the witness points to an effect.
func measureReport(b *testing.B, c *failedrun.Case, effects []moment, function string) (byWitness bool) {
	b.Helper()
	var witness []runfiles.Interval
	for _, o := range c.Violation.Witness {
		witness = append(witness, runfiles.Interval{From: o.Invoke, To: min(o.Complete, c.At())})
	}
	byWitness = within(effects, append(witness, runfiles.Interval{From: c.At(), To: c.At()}))
	reportHit(b, "witness", byWitness)

	var calls []string // in the order in which the guide says to read them
	found, _ := cause.Read(c.Run.Dir).Find(c.Violation)
	for _, e := range found.Events {
		calls = append(calls, e.Calls...)
	}
	b.ReportMetric(rank(xslices.Distinct(xslices.Map(calls, shortName)), function), "report-rank")
	return byWitness
}

// measureExplanation explains the run unless that has been done, and measures the result. It returns two cells of the table.
func measureExplanation(b *testing.B, binary string, c *failedrun.Case, effects []moment, function string) (byWindow, ranking string) {
	b.Helper()
	e, err := failedrun.ReadExplanation(c.Run.Dir)
	if err != nil {
		began := time.Now()
		output, took := execute(b, binary, "explain", c.Run.Dir, "--for", explainFor.String())
		if e, err = failedrun.ReadExplanation(c.Run.Dir); err != nil {
			b.Fatalf("%v\n%s", err, output)
		}
		b.ReportMetric(time.Since(began).Seconds(), "explain-s")
		b.ReportMetric(took.Seconds(), "explain-cpu-s")
	}
	ranked := xslices.FilterMap(e.Lines, func(l runfiles.SuspectLine) (string, bool) { return shortName(l.Function), l.Event == "" })
	b.Logf("%s; ranked %v", e, ranked)
	b.ReportMetric(float64(xslices.Sum(e.Curve, func(part runfiles.Continuations) int { return part.Runs })), "continuations")
	inWindow, inDiagram, place := within(effects, e.Window()), among(effects, diagram(b, c)), rank(ranked, function)
	reportHit(b, "window", inWindow)
	reportHit(b, "window-diagram", inDiagram)
	b.ReportMetric(place, "explain-rank")

	byWindow = yesOrNo(inWindow && inDiagram)
	if len(e.Window()) == 0 {
		byWindow = "No window"
	}
	switch {
	case len(ranked) == 0:
		return byWindow, "No list"
	case place == 0:
		return byWindow, fmt.Sprintf("Not among %d", len(ranked))
	}
	return byWindow, fmt.Sprintf("%.0f of %d", place, len(ranked))
}

func yesOrNo(yes bool) string {
	if yes {
		return "Yes"
	}
	return "No"
}

var arrow = regexp.MustCompile(`class="time"[^>]*>([\d.]+) s<.*>(\w+) → (\w+): `)

// diagram returns the times and both hosts of the messages that the report's diagram draws.
func diagram(b *testing.B, c *failedrun.Case) (drawn []moment) {
	b.Helper()
	page, err := os.ReadFile(filepath.Join(c.Run.Dir, history.ReportFile))
	if err != nil {
		b.Fatal(err)
	}
	_, svg, _ := strings.Cut(string(page), "<summary>Messages in the window")
	svg, _, _ = strings.Cut(svg, "</svg>")
	for _, match := range arrow.FindAllStringSubmatch(svg, -1) {
		seconds, _ := strconv.ParseFloat(match[1], 64) // the pattern has only digits
		at := time.Duration(seconds * float64(time.Second))
		drawn = append(drawn, moment{match[2], at}, moment{match[3], at})
	}
	return drawn
}

// within reports whether an effect is near one of the intervals.
func within(effects []moment, intervals []runfiles.Interval) bool {
	return slices.ContainsFunc(effects, func(e moment) bool {
		return slices.ContainsFunc(intervals, func(i runfiles.Interval) bool { return i.From-near <= e.at && e.at <= i.To+near })
	})
}

// among reports whether an effect is near a moment that is shown for its node.
func among(effects, shown []moment) bool {
	return slices.ContainsFunc(effects, func(e moment) bool {
		return slices.ContainsFunc(shown, func(m moment) bool { return m.node == e.node && (m.at-e.at).Abs() <= near })
	})
}

func reportHit(b *testing.B, aid string, hit bool) {
	b.Helper()
	b.ReportMetric(0, aid)
	if hit {
		b.ReportMetric(1, aid)
	}
}

var closure = regexp.MustCompile(`(\.func\d+|\.\d+)+$`)

// shortName returns "save" for a call such as "main.(*log).save.func1 (log.go:31)".
func shortName(call string) string {
	function, _, _ := inspect.ParseCall(call)
	function = closure.ReplaceAllString(function, "")
	return function[strings.LastIndex(function, ".")+1:]
}

func rank(functions []string, function string) float64 {
	return float64(slices.Index(functions, function) + 1)
}
