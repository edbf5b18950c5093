package checker

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/checker/internal/trial"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// checkSharedTerms adds the terms that several nodes logged as theirs, unless a probe or the replicated logs already show two leaders.
func (r *Result) checkSharedTerms(run *history.Run) {
	if slices.ContainsFunc(r.Violations, func(v anomaly.Violation) bool { return v.Anomaly == anomaly.ElectionSafety }) {
		return
	}
	found := trial.CheckSharedTerms(run)
	r.leave(found.Gaps...)
	r.Notes = append(r.Notes, found.Notes...)
	if len(found.Violations) > 0 {
		r.Verdict = Invalid
		r.Violations = append(r.Violations, found.Violations...)
	}
}

// checkProbes adds what the nodes reported about themselves, through a probe or as assertions.
func (r *Result) checkProbes(run *history.Run) {
	if run.Probes == nil {
		return
	}
	found := trial.CheckProbes(run)
	r.Probes = found.Summary
	r.leave(found.Gaps...)
	r.Notes = append(r.Notes, found.Notes...)
	if reasons := run.Probes.AssertionErrors; len(reasons) > 0 {
		r.leave("Some assertions could not be read: " + sentence.OneLine(strings.Join(reasons, "; ")) + ".")
	}
	for _, a := range run.Probes.Assertions {
		r.Assertions = append(r.Assertions, counts.Assertion{Kind: a.Kind, Name: a.Name, Held: a.Held, Failed: a.Failed})
		switch {
		case a.Kind != history.Always || a.Failed == 0:
		case trial.ExcusesAssertion(run, a):
			r.Notes = append(r.Notes, fmt.Sprintf("The assertion %q reported the disk fault of %s.", a.Name, a.Node))
		default:
			found.Violations = append(found.Violations, failedAssertion(run, a))
		}
	}
	if len(found.Violations) > 0 {
		r.Verdict = Invalid
		r.Violations = append(r.Violations, found.Violations...)
	}
}

func failedAssertion(run *history.Run, a history.Assertion) anomaly.Violation {
	v := anomaly.Violation{Anomaly: anomaly.AssertionFailed, Sentence: fmt.Sprintf("The assertion %q failed on %s", a.Name, a.Node)}
	v.Identity = identity.OfAssertion(a.Name).String()
	if len(a.OtherNodes) > 0 {
		v.Sentence += " (and on " + plural.And(a.OtherNodes) + ")"
	}
	if a.Location != "" && !strings.HasSuffix(a.Location, ":0") { // as 0.3.0 recorded an unknown one
		v.Sentence += " at " + sentence.OneLine(a.Location)
	}
	if a.Details != "" {
		v.Sentence += ": " + strings.TrimSuffix(sentence.OneLine(a.Details), ".")
	}
	v.Sentence += "."
	if done := run.PhaseBegins(history.Done); done != history.Never { // when the logs were read
		v.Time = done
	}
	return v
}

// sometimesCoverage returns a row for the sometimes assertions that held, and one for each
// that never did.
func sometimesCoverage(assertions []counts.Assertion) (rows []counts.Coverage) {
	var held []string
	for _, a := range assertions {
		switch {
		case a.Kind != history.Sometimes:
		case a.Held > 0:
			held = append(held, a.Name)
		default:
			rows = append(rows, counts.Coverage{Name: string(history.Sometimes), Reach: counts.NeverHappened, Detail: a.Name})
		}
	}
	if len(held) > 0 {
		rows = append(rows, counts.Coverage{Name: string(history.Sometimes), Reach: counts.Reached, Detail: sentence.OneLine(strings.Join(held, "; "))})
	}
	return rows
}
