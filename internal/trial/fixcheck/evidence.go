package fixcheck

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

// LightRate is that of the runs that follow the similar ones, in operations per second.
const LightRate = 100

// OutcomeOf derives the outcome of a run from its promises. Only is as in a [Record].
func OutcomeOf(result checker.Result, m history.Manifest, only anomaly.Name, err error) Outcome {
	o := Outcome{Failures: Failures(result, m.Claim, only), Verdict: result.Verdict, Err: err}
	if m.Replayed {
		o.Thin = "the run was shrunk"
	}
	for _, p := range result.PromisesFor(m.Claim) {
		if p.Status == checker.NotChecked {
			o.NotChecked = append(o.NotChecked, p.Name)
		} else if p.Status == checker.Held {
			o.Held = append(o.Held, p.Name)
		}
		switch {
		case p.Required && p.Status == checker.Broken && only == "" && len(o.Failures) == 0:
			o.Unchecked = fmt.Errorf("%q is broken, but no violation was recorded", p.Name)
		case !p.Required || p.Status != checker.NotChecked:
		case p.Name == claims.TestedEnough:
			o.Thin = p.Detail
		case !p.Unexercised && o.Unchecked == nil:
			o.Unchecked = fmt.Errorf("%q was not checked: %s", p.Name, cmp.Or(strings.TrimSuffix(p.Detail, "."), "the checker reached no verdict"))
		}
	}
	return o
}

// OutcomeIn is like [OutcomeOf] for the run in a directory, whose violations can then be compared with an [Original].
func OutcomeIn(dir string, result checker.Result, only anomaly.Name, err error) Outcome {
	run := readEvents(dir)
	o := OutcomeOf(result, run.Manifest, only, err)
	o.run = run
	o.causes = cause.Read(dir)
	if only == "" {
		o.unexpected = result.Unexpected(run.Manifest.Claim)
	}
	return o
}

// relevant returns the Failures whose cause is known, or else those that the claim does not accept, or else all.
func (o Outcome) relevant() []anomaly.Violation {
	traced := xslices.Filter(o.Failures, func(v anomaly.Violation) bool {
		_, found := o.causes.Find(v)
		return found
	})
	if len(traced) > 0 {
		return traced
	}
	unexpected := xslices.Filter(o.Failures, func(v anomaly.Violation) bool {
		return v.Known == "" && slices.Contains(o.unexpected, v.Title())
	})
	if len(unexpected) == 0 {
		return o.Failures
	}
	return unexpected
}

// needed returns the run without the faults that replays have shown a violation not to need. It is nil if the run is unknown.
func (o Outcome) needed(v anomaly.Violation) *history.Run {
	c, found := o.causes.Find(v)
	if !found {
		return o.run
	}
	left := *o.run
	left.Events = xslices.Filter(left.Events, func(e history.Event) bool {
		return e.Type == history.Restart && c.Restart || e.Type == history.Inject && slices.Contains(c.Faults, e.Fault)
	})
	return &left
}

// Reconsider takes the run that the check shows, once its cause has been traced. One that looked like the original
// failure may have turned out not to need its faults. That counts if it needs none, or if no similar run has failed.
func (c *Check) Reconsider(shown Outcome) {
	if !c.recurred() || !c.original.needsFaults {
		return
	}
	var shared difference
	shared.add(c.original, shown)
	if len(shared.without) == 0 {
		return
	}
	needsFaults := func(v anomaly.Violation) bool { return len(decisive(identity.Before(shown.needed(v), v.At()))) > 0 }
	similarPassed := c.Now.Failed == 0 && c.Now.Runs > 0
	if similarPassed || !slices.ContainsFunc(shown.relevant(), needsFaults) {
		c.difference = shared
		c.ambiguous = !similarPassed
	}
}

// tryWithoutFaults follows a failure that looks like the original. A bug that needs no fault also shows after one, so if
// the same anomaly occurs without the faults that the original needs, that failure says nothing about the fix.
func (r Runner) tryWithoutFaults(ctx context.Context, check *Check, seed uint64) {
	if r.Faultless == nil || !r.Original.needsFaults || len(r.Original.faults) == 0 || ctx.Err() != nil {
		return
	}
	o := r.Faultless(max(seed, 1))
	var shared difference
	shared.add(r.Original, o)
	alike := slices.ContainsFunc(o.relevant(), func(v anomaly.Violation) bool { return v.Anomaly == check.Failure })
	explains := alike && len(shared.without) > 0
	if explains {
		check.difference = shared
		check.failed = faultlessRun
		check.ambiguous = true
	}
	o.Release(explains)
}

// control finds out whether the system works at all, after similar runs that passed with little evidence. Those
// cannot show it: a fix may rightly refuse the only write of a shrunk run, but so does a server that refuses everything.
func (r Runner) control(ctx context.Context, check *Check, seed uint64) {
	if ctx.Err() != nil {
		check.Idle = "the check was interrupted"
		return
	}
	o := r.Control(max(seed, 1))
	keep := false
	switch {
	case len(o.Failures) > 0:
		keep = check.add(&check.Now, o, faultlessRun)
	case o.Err != nil:
		check.Idle = o.Err.Error()
	default:
		check.Idle = strings.TrimSuffix(o.Thin, ".")
	}
	o.Release(keep)
}
