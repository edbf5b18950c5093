package hunting

import (
	"context"
	"errors"
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/simlimits"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/build/patch"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/worker"
)

// relative shortens a path within the package's directory.
func relative(path string) string { return worker.InPackage(worker.StartDir, path) }

// shorterHunt continues the advice to raise go test's timeout.
var shorterHunt = map[Mode]string{
	ForHunt: ", or lower -rashomon.seeds or -rashomon.for",
	ForPlay: ", or set System.Duration below it to see which step hangs",
}

// knownFindings names the setting in which the test lists its known findings.
func (c *checkCall) knownFindings() string {
	if c.ofSystem() {
		return "System.Known"
	}
	return "the target's Claim.Known"
}

// advice returns the rows that name fields of a System, for the seeds with a verdict.
func (c *checkCall) advice(result Result, verdict checker.Conformance) []summary.Row {
	if !c.ofSystem() {
		return nil
	}
	return result.advice[verdict]
}

// summarize describes a result for the test, with what is needed to reproduce it.
func (c *checkCall) summarize(ctx context.Context, result Result) summary.Summary {
	s := Describe(result).brief(c.knownFindings())
	if s.Verdict != summary.Pass {
		s.Rows = slices.Concat(c.advice(result, result.Conformance()), s.Rows)
	}
	if c.mode == ForPlay && len(result.saved) == 1 && s.Path.Text == "" {
		s.Path = summary.PathOf(result.saved[0])
	}
	if alone := c.mode == ForRun || c.mode == ForPlay && result.Trials == 1; alone && len(result.saved) == 1 && s.Verdict != summary.Fail && !result.Interrupted {
		if run, checked, err := readRun(result.saved[0]); err == nil && len(result.NotRun) == 0 {
			s = summary.Of(run, checked)
			s.Rows = slices.Concat(c.advice(result, checked.AsClaimed), s.Rows)
			s.NotTested = append(s.NotTested, result.skipped...)
		}
	}
	if s.Verdict == summary.Inconclusive && errors.Is(context.Cause(ctx), errTestTimeout) {
		s.Reason = whyInterrupted(ctx) + shorterHunt[c.mode]
	}
	s.Add("world", c.worldNote())
	if result.Page != "" && s.Verdict != summary.Pass {
		s.Add("all seeds", result.Page)
	}
	if s.Verdict == summary.Pass && c.movedToSimulation() && slices.Contains(result.NotTested, counts.Untested{Text: simlimits.Races}) {
		s.Next = summary.Row{Label: "in real time", Text: shellwords.Join(append([]string{"go", "test", c.shortPackage(), "-run", c.id.Pattern()}, c.id.BuildFlags()...))}
	}
	if s.Verdict == summary.Fail {
		finding := result.Findings[0]
		s.Next = summary.Row{Label: "reproduce", Text: c.reproduce(finding)}
		if finding.SavedDir != "" {
			saved := summary.Row{Label: "saved in", Text: relative(finding.SavedDir) + " (commit it)"}
			s.Kept = slices.Insert(s.Kept, 0, saved)
			if finding.Checked && worker.IsVirtual(c.trial.World) && !finding.similar.Sufficient() {
				count := summary.Row{Label: "before a fix", Text: "run the test again; too few similar runs have failed to confirm one"}
				s.Kept = slices.Insert(s.Kept, 1, count)
			}
		}
	}
	return s
}

// worldNote says why the trials did not run as they usually would, or is empty.
func (c *checkCall) worldNote() string {
	if worker.IsVirtual(c.trial.World) {
		return patch.Substitution()
	}
	if own := c.trial.Target.World; own != nil && own.Name() == c.trial.World.Name() && c.trial.Target.WorldReason != "" {
		return own.Name() + ", because " + c.trial.Target.WorldReason
	}
	return ""
}
