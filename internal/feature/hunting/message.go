package hunting

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/feature/systemtest"
	"github.com/rashomon-io/rashomon/internal/feature/trials"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
	"github.com/rashomon-io/rashomon/internal/record/simlimits"
	"github.com/rashomon-io/rashomon/internal/trial/summary"
)

// maxStackCalls is how much of a panic's stack a summary shows.
const maxStackCalls = 4

// stackFrame matches the function and the position of a call in a stack trace.
var stackFrame = regexp.MustCompile(`(?m)^(\S+)\(.*\)\n\t(.+:\d+)`)

// relative shortens a path within the package's directory.
func relative(path string) string { return worker.InPackage(worker.StartDir, path) }

// summarize describes a result for the test, with what is needed to reproduce it.
func (c *checkCall) summarize(ctx context.Context, result Result) summary.Summary {
	s := result.summarize()
	if c.single && len(result.saved) == 1 && s.Verdict != summary.Fail && !result.Interrupted {
		if run, checked, err := readRun(result.saved[0]); err == nil && len(result.NotRun) == 0 {
			s = summary.Of(run, checked)
			s.NotTested = append(s.NotTested, result.skipped...)
		}
	}
	if s.Verdict == summary.Inconclusive && errors.Is(context.Cause(ctx), errTestTimeout) {
		s.Reason = whyInterrupted(ctx)
	}
	if _, ok := c.t.(systemtest.T); ok {
		s.Reword = systemtest.Reword
	}
	if result.Page != "" && s.Verdict != summary.Pass {
		s.Add("all seeds", result.Page)
	}
	if s.Verdict == summary.Pass && c.movedToSimulation && slices.Contains(result.Caveats, counts.Caveat{Text: simlimits.Races}) {
		s.Next = summary.Row{Label: "in real time", Text: shellwords.Join(append([]string{"go", "test", c.shortPackage(), "-run", c.id.Pattern()}, c.id.BuildFlags()...))}
	}
	if s.Verdict == summary.Fail {
		finding := result.Findings[0]
		s.Next = summary.Row{Label: "reproduce", Text: c.reproduce(finding)}
		if finding.SavedDir != "" {
			saved := summary.Row{Label: "saved in", Text: relative(finding.SavedDir) + " (replayed first from now on; commit it as a regression test)"}
			s.Rows = slices.Insert(s.Rows, 0, saved)
		}
	}
	return s
}

// summarize returns the summary that the command and Check print, without a next command.
func (r Result) summarize() summary.Summary {
	s := summary.Summary{Verdict: summary.Verdict(r.Conformance()), Reason: r.reason(), Client: r.client, Known: r.knownRows(), Path: summary.PathOf(r.UndecidedDir)}
	if r.NotRunDir != "" {
		s.Path = summary.Row{Label: "logs", Text: filepath.Join(r.NotRunDir, history.LogsDir)}
	}
	if r.LostCommits > 0 {
		s.Lost = summary.Lost(r.LostCommits)
	}
	if len(r.Findings) > 0 {
		s.NameHeld(r.Promises)
	}
	s.NotTested = r.notTested(s.Verdict)
	if r.Nondeterminism != "" {
		s.Add("warning", worker.NotDeterministic+": "+r.Nondeterminism)
	}
	for _, warning := range r.warnings() {
		s.Add("warning", warning)
	}
	tested := plural.Count(r.Trials, "trial")
	if s.Verdict == summary.Fail {
		r.Findings[0].show(&s)
		tested = fmt.Sprintf("found in %d of %s", r.Findings[0].Seeds, tested)
		for _, other := range r.Findings[1:] {
			if !other.Expected {
				s.Add("also found", cmp.Or(other.ID, other.Title())+"; see "+relative(other.Dir))
			}
		}
	}
	if r.FirstSeed != 0 { // A replay has none.
		tested += fmt.Sprintf(" from seed %d", r.FirstSeed)
	}
	if r.Trials > 0 {
		s.Add("tested", fmt.Sprintf("%s, with %s, in %.0f s", tested, summary.Faults(r.Faults), r.Elapsed.Seconds()))
	}
	if s.Verdict == summary.Fail {
		s.AddFrequent("could not run", "trial", r.NotRun)
	}
	if s.Finding != "" {
		s.Add("advice", `to hunt past it, add claims: {known: {"FINDING": "why"}} or System.Known`)
	}
	if s.Verdict == summary.Inconclusive {
		s.AddFrequent("could not run", "trial", r.NotRun)
		s.AddFrequent("undecided", "trial", r.Undecided)
		s.AddFrequent("too little", "trial", r.Vacuous)
	} else if r.Code != nil && s.Verdict == summary.Pass {
		s.Add("code reached", r.Code.headline)
		if n := r.Code.rareCount; n > 0 {
			name, _, _ := strings.Cut(r.Code.Rare[0], " ")
			s.Add("barely tested", fmt.Sprintf("%s ran in only one or two seeds, such as %s; hunt longer", plural.Count(n, "function"), name))
		}
	}
	return s
}

// reason explains the result's Conformance.
func (r Result) reason() string {
	count, notRun := plural.Count(r.Trials, "trial"), frequency.Total(r.NotRun)
	switch {
	case slices.Equal(r.Unexpected, []string{string(trials.TestFailed)}):
		return "the test failed during a trial of " + r.Target
	case r.Conformance() == checker.NotAsClaimed:
		var found summary.Unexpected
		found.Add(r.Target, r.Unexpected...)
		return found.String()
	case r.Interrupted:
		return "interrupted after " + count + " without an unexpected violation"
	case notRun > 0 && r.Trials == 0:
		return r.Target + " could not be tested"
	case notRun > 0:
		return fmt.Sprintf("%d of %d trials could not be run", notRun, r.Trials+notRun)
	case r.Trials == 0:
		return "no trial was run"
	case len(r.Undecided) > 0:
		return fmt.Sprintf("%d of %s could not be decided", frequency.Total(r.Undecided), count)
	case r.Trials <= frequency.Total(r.Vacuous):
		return "no trial tested enough to count as a pass"
	case summary.OnlyKnown(r.Promises) != "":
		return summary.OnlyKnown(r.Promises) + " in " + count
	case len(r.Findings) > 0:
		return summary.OnlyExpected([]string{r.Target}, append(xslices.Map(r.Findings, Finding.Title), frequency.Ranked(r.Allowed)...))
	}
	return "no violations found in " + count
}

func (r Result) notTested(verdict string) (clauses []string) {
	if len(r.Caveats) > 0 && r.Trials > 0 {
		clauses = append(clauses, r.Caveats.String())
	}
	if verdict == summary.Fail { // The hunt may have stopped after any number of seeds.
		return clauses
	}
	if len(r.NeverHappened) > 0 {
		clauses = append(clauses, "sometimes assertions that never held: "+strings.Join(r.NeverHappened, ", "))
	}
	if n := frequency.Total(r.Vacuous); n > 0 && verdict == summary.Pass {
		clauses = append(clauses, plural.Count(n, "trial")+" tested too little to count")
	}
	clauses = slices.Concat(clauses, r.replacements(), r.skipped)
	unused := xslices.FilterMap(history.Families, func(f history.Family) (string, bool) { return f.Name, r.Faults[f.Name] == 0 })
	if len(unused) > 0 && verdict == summary.Pass && r.FirstSeed != 0 { // A replay has no seed.
		clauses = append(clauses, "faults that no seed injected: "+strings.Join(unused, ", "))
	}
	return clauses
}

// show makes the finding the summary's witness. It prefers the shrunk run.
func (f Finding) show(s *summary.Summary) {
	if f.shrunk != nil {
		s.Show(f.shrunk.Run, f.shrunk.Violation)
		if f.shrunk.From == f.shrunk.To {
			s.Add("not shrunk", "no smaller run was found in time; rashomon shrink tries for longer")
		} else {
			s.Add("shrunk", fmt.Sprintf("from %v to %v; recurred %s", f.shrunk.From, f.shrunk.To, f.shrunk.Recurrence()))
		}
	} else if f.Violation.Anomaly == trials.TestFailed {
		s.Sentence = f.Violation.Sentence
	} else if run, _, _ := readRun(f.Dir); run != nil {
		s.Show(run, f.Violation)
	} else { // A panic has ended the run before it had a history.
		s.Show(&history.Run{Dir: f.Dir}, f.Violation)
	}
	if stack := panicStack(f.Dir); stack != nil {
		s.Witness = stack
	}
	if f.Explanation != nil {
		s.Add("explanation", f.Explanation.String()+"; see "+filepath.Join(relative(f.Dir), history.ReportFile))
	}
	if f.similar.Counted() {
		s.Add("similar runs", f.similar.Best().String()+" fail")
	}
	s.Path = summary.PathOf(cmp.Or(f.ShrunkDir, f.Dir))
}

// readRun returns the run also if only its result cannot be read.
func readRun(dir string) (run *history.Run, result checker.Result, err error) {
	if run, err = (history.ReadOptions{Pack: true, LeaveSteps: true}).ReadRun(dir); err != nil {
		return nil, result, err
	}
	err = fileversion.Read(filepath.Join(dir, history.ResultFile), fileversion.Result, &result)
	return run, result, err
}

// panicStack returns the innermost calls of the stack trace that a crashed worker left, one in each line.
func panicStack(dir string) (calls []string) {
	text, _ := os.ReadFile(filepath.Join(dir, pool.CrashFile)) // most runs have none
	_, stack, _ := strings.Cut(string(text), "\ngoroutine ")
	stack, _, _ = strings.Cut(stack, "\n\n")
	for _, frame := range stackFrame.FindAllStringSubmatch(stack, -1) {
		if len(calls) == maxStackCalls {
			return append(calls, "[… the rest is in "+pool.CrashFile+"]")
		}
		if frame[1] != "panic" && !strings.HasPrefix(frame[1], "runtime.") {
			calls = append(calls, path.Base(frame[1])+"  "+path.Base(frame[2]))
		}
	}
	return calls
}
