package checker

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/periods"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/weaker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// checkHealthy checks the healthy periods of a run under the claim that applies to them.
func (m Model) checkHealthy(ctx context.Context, run *history.Run, claim history.Claim, options Options) weaker.Finding {
	options.Drawing = ""
	found, missing := healthyCheck{m.withoutFunctions(), options, claim}.both(ctx, run)
	if missing != "" {
		found.Untested.Text = fmt.Sprintf("%q was checked only before the first fault, because %s", history.LinearizableWhenHealthy, missing)
	}
	return found
}

// withoutFunctions leaves out the parts that a ModelFunc decides, which may need the whole run. It
// returns the zero Model if nothing is left.
func (m Model) withoutFunctions() Model {
	parts := m.parts
	if parts == nil {
		parts = []Model{m}
	}
	parts = xslices.Filter(parts, func(part Model) bool { return !part.function })
	if len(parts) == 0 {
		return Model{}
	}
	return Compose(parts[0], parts[1:]...)
}

// A healthyCheck checks the healthy periods of a run under the claim that applies to them.
type healthyCheck struct {
	model   Model
	options Options
	claim   history.Claim
}

// both returns the worse result of the two periods, and why the second is missing if it is.
func (c healthyCheck) both(ctx context.Context, run *history.Run) (result weaker.Finding, missing string) {
	if c.model.judge == nil || c.model.promise == eventualConsistency {
		return weaker.Finding{Inapplicable: "the model does not test linearizability"}, ""
	}
	before, faulty := periods.BeforeFaults(run)
	first := c.period(ctx, before, "before any fault")
	if !faulty || first.Broken {
		return first, ""
	}
	name, _ := named(append(slices.Clone(c.model.parts), c.model), run)
	after, missing := periods.AfterRecovery(run, name)
	if missing != "" {
		return first, missing
	}
	second := c.period(ctx, after, "on fresh keys after the system had recovered")
	unsettled := xslices.Find(run.Events, func(e history.Event) bool { return e.Phase == history.Healthy }).Detail
	switch {
	case second.IsUnexercised():
		return first, "no fresh key was updated and read after the recovery"
	case second.Broken && unsettled != "":
		reason := fmt.Sprintf("fresh keys showed anomalies, but the system had not settled: %s (--settle-timeout waits longer)", unsettled)
		return weaker.Finding{Undecided: reason}, ""
	case !second.Holds(), first.IsUnexercised():
		return second, ""
	}
	first.Evidence += second.Evidence
	return first, ""
}

// period checks one part of a run. The phrase says when that was.
func (c healthyCheck) period(ctx context.Context, part *history.Run, when string) weaker.Finding {
	part.Manifest.Claim = c.claim
	result := Check(ctx, part, c.model, c.options)
	if result.AsClaimed == NotAsClaimed {
		broken := weaker.Finding{Broken: true}
		if violations := result.Foremost(c.claim); len(violations) > 0 {
			v := violations[0]
			v.Sentence = fmt.Sprintf("%s %s: %s", v.Anomaly, when, v.Sentence)
			v.Anomaly, v.Also = anomaly.Name("broken: "+history.LinearizableWhenHealthy), nil
			broken.Violation = &v
		}
		return broken
	}
	evidence := weaker.Observers(part)
	open := xslices.Find(result.Guarantees, func(g guarantees.Result) bool {
		return g.Verdict != guarantees.Holds && g.Verdict != guarantees.Broken && !g.Unexercised
	})
	switch {
	case evidence == 0:
		return weaker.Finding{Needed: true, Unexercised: "nothing was updated and read " + when}
	case result.KeysUnknown > 0, result.Verdict == Unknown && len(result.Gaps) == 0, open.Verdict != "":
		return weaker.Finding{Undecided: cmp.Or(open.Reason, result.Reason, weaker.NoVerdict)}
	case part.History.SessionsOnly && len(result.Guarantees) == 0:
		return weaker.Finding{Undecided: "the history has sessions but no real-time order"}
	}
	return weaker.Finding{Evidence: evidence}
}
