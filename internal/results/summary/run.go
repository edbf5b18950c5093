package summary

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
)

// An Entry is a run and its result.
type Entry struct {
	Run    *history.Run
	Result checker.Result
}

// Verdict returns the word for a conformance.
func Verdict(c checker.Conformance) string {
	switch c {
	case checker.AsClaimed:
		return Pass
	case checker.NotAsClaimed:
		return Fail
	}
	return Inconclusive
}

// Judgement returns the verdict of a result, and says if it has only violations that the claim allows.
func Judgement(r checker.Result) string {
	if r.Verdict == "" {
		return "not judged"
	}
	word := Verdict(r.PromisesFor(history.Claim{}).Conformance())
	if r.Verdict == checker.Invalid && word != Fail {
		word += ", with expected violations"
	}
	return word
}

// Of summarizes a run. It leaves Next to the caller.
func Of(run *history.Run, result checker.Result) Summary {
	s := Summary{Verdict: Verdict(result.AsClaimed), Reason: Reason([]Entry{{run, result}}), Path: PathOf(run.Dir)}
	claim, figures := run.Manifest.Claim, result.Statistics
	if lost := result.LostCommits.Certain; lost > 0 {
		s.Lost = Lost(lost)
	}
	if len(result.NotTested) > 0 {
		s.NotTested = []string{result.NotTested.String()}
	}
	if why := result.Why(); why != "" && s.Verdict != Inconclusive {
		s.NotTested = append(s.NotTested, why)
	}
	s.Client = result.Client
	s.addPromises(result)
	if run.IsTrial() {
		s.Add("tested", fmt.Sprintf("%s, %s, seed %d", work(run, figures), Faults(figures.Faults), run.Manifest.Seed))
		s.addRoles(run.Manifest)
		s.addRestarts(run)
	}
	if figures.Settling < 0 { // An update that seems lost may only be late.
		s.Add("timing", run.Timing())
		if result.Unsettled != "" {
			s.Add("the data is", result.Unsettled)
		}
	}
	scenario := driverrun.IsScenario(run.Manifest)
	if s.Verdict == Pass && run.IsTrial() && (!scenario || run.Manifest.RatePerSecond > 0) { // Steps alone are too sparse.
		s.addService(figures)
	}
	for _, note := range xslices.Distinct(result.Notes) {
		if hasAdvice(note) {
			s.Keep("note", note)
		} else {
			s.Add("note", note)
		}
	}
	if violations := result.Foremost(claim); s.Verdict == Fail {
		if len(violations) > 0 {
			s.Show(run, violations[0])
		}
		return s
	}
	restarted := slices.ContainsFunc(run.Events, func(e history.Event) bool { return e.Type == history.Restart })
	if s.Verdict == Pass && run.IsTrial() && !restarted && !scenario && s.Lost == "" && run.Manifest.Drivers != history.DrivenAlone {
		s.NotTested = append(s.NotTested, "whether "+claims.Durable)
	}
	s.AddSome("fault error", figures.Troubles)
	if s.Verdict == Inconclusive || len(result.NotTested) > 0 {
		s.AddFrequent("skipped", "fault", figures.Skipped)
	}
	if s.Verdict == Inconclusive {
		for _, class := range figures.Errors[:min(len(figures.Errors), maxListed)] {
			s.Add("errors", class.String())
		}
	}
	return s
}

// Finished reports whether a trial ran to its end. Only then can it be shrunk.
func Finished(run *history.Run) bool { return run.PhaseBegins(history.Done) != history.Never }

// Show makes a violation of the run the summary's witness.
func (s *Summary) Show(run *history.Run, v anomaly.Violation) {
	statement := cause.Of(run, v)
	s.Sentence = Name(v) + ": " + statement.Sentence
	s.explain(run, v, statement)
	s.Witness = WitnessLines(Marked(v), v.Elements, run.History.Untimed)
	s.addSteps(run, v)
	s.addDriverOutput(v)
	if notes := WitnessNotes(v, run.History.Operations); len(notes) > 0 {
		s.Rows = slices.Insert(s.Rows, 0, Row{Label: "note", Text: strings.Join(notes, " ")})
	}
}

// Explain replaces the cause by that of a violation in another run, such as a shrunk one.
func (s *Summary) Explain(run *history.Run, v anomaly.Violation) { s.explain(run, v, cause.Of(run, v)) }

func (s *Summary) explain(run *history.Run, v anomaly.Violation, statement cause.Statement) {
	s.Cause, s.Finding = statement.Rows, cause.Identity(run, v)
	s.Advice = cmp.Or(persistenceAdvice(run, v), statement.Advice)
}

// Name returns what reports call a violation. That of a guarantee is named for what it shows, if that has a name.
func Name(v anomaly.Violation) string { return cmp.Or(string(v.Shows), v.Title()) }

// Conclude replaces the verdict of a replay by that of the similar runs that followed it. Replayed is a clause
// that says how the replay ended. Saved, if not empty, is the directory that a test replays.
func (s *Summary) Conclude(check fixcheck.Check, replayed, saved string) {
	if check.Failure == "" { // The summary is the replay's, and the other runs may have tested more.
		for _, promise := range check.Held {
			s.NotTested = slices.DeleteFunc(s.NotTested, func(gap string) bool { return gap == "whether "+promise })
		}
	}
	switch {
	case check.Passed():
		s.Verdict, s.Reason, s.Rows = Pass, check.String(), nil
		s.Add("replay", replayed)
		s.Add("also tried", check.Wider.String())
	case check.Differs():
		s.Verdict, s.Reason = Fail, check.String()
		s.Kept = slices.Insert(s.Kept, 0, Row{Label: "evidence", Text: check.Evidence()})
	case check.ReplayFailed:
		s.Verdict, s.Reason = Fail, check.String()
	case check.Failure != "":
		s.Verdict, s.Reason = Fail, replayed+", but "+check.String()
	default:
		s.Verdict, s.Reason, s.Rows = Inconclusive, replayed+", but "+check.String(), nil
		if saved != "" {
			s.Add("advice", check.Advice(saved))
		}
	}
}

// PathOf returns the row for the report in a run directory, or for the directory if it has none.
func PathOf(dir string) Row {
	report := filepath.Join(dir, history.ReportFile)
	if _, err := os.Stat(report); err != nil || dir == "" {
		return Row{Label: "run directory", Text: dir}
	}
	return Row{Label: "report", Text: report}
}

// Lost describes the updates that were certainly lost.
func Lost(updates int) string { return "at least " + plural.Count(updates, "acknowledged update") }

// Faults counts injected faults, as in "7 faults (kill 3, partition 4)".
func Faults(byFamily map[string]int) string {
	total := frequency.Total(byFamily)
	switch {
	case total == 0:
		return "no faults"
	case len(byFamily) > maxListed:
		return fmt.Sprintf("%s of %d kinds", plural.Count(total, "fault"), len(byFamily))
	}
	return plural.Count(total, "fault") + " (" + frequency.List(byFamily) + ")"
}

// maxListed is the number of rows with one label, other than notes.
const maxListed = 3

// AddSome adds a row for each of the first few texts, and counts the others.
func (s *Summary) AddSome(label string, texts []string) {
	for _, text := range texts[:min(len(texts), maxListed)] {
		s.Add(label, text)
	}
	if more := len(texts) - maxListed; more > 0 {
		s.Add(label, fmt.Sprintf("and %d more", more))
	}
}

// AddFrequent is like AddSome for the reasons of some trials or faults, the most frequent one first.
func (s *Summary) AddFrequent(label, noun string, reasons map[string]int) {
	texts := frequency.Ranked(reasons)
	for i, reason := range texts {
		texts[i] = plural.Count(reasons[reason], noun) + ": " + reason
	}
	s.AddSome(label, texts)
}

// Announce prints the verdict and the report of a failed run, if more runs follow before the summary.
func Announce(out io.Writer, system, title, dir string) {
	oneline.Fprintf(out, "%s: %s (%s); see %s\n", system, Fail, title, PathOf(dir).Text)
}
