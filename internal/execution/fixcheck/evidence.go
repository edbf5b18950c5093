package fixcheck

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/execution/settings"
	"github.com/rashomon-io/rashomon/internal/record/claims"
	"github.com/rashomon-io/rashomon/internal/record/faulttext"
)

// lightRate is that of the runs that follow the similar ones, in operations per second.
const lightRate = 100

// Control returns the settings of the control run for a failure with the given ones: a short, light load without faults.
func Control(v settings.Values) settings.Values {
	v.Nemesis, v.Interval, v.Waits = faulttext.None, 0, nil
	v.Concurrency, v.Operations, v.Timeout = 0, 0, 0
	v.Rate, v.Duration = lightRate, time.Second
	return v
}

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
	if only == "" {
		o.unexpected = result.Unexpected(run.Manifest.Claim)
	}
	return o
}

// relevant returns the Failures without those that the claim accepts, unless there are no others.
func (o Outcome) relevant() []anomaly.Violation {
	unexpected := xslices.Filter(o.Failures, func(v anomaly.Violation) bool {
		return v.Known == "" && slices.Contains(o.unexpected, v.Title())
	})
	if len(unexpected) == 0 {
		return o.Failures
	}
	return unexpected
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
		keep = check.add(&check.Now, o, "a run without faults")
	case o.Err != nil:
		check.Idle = o.Err.Error()
	default:
		check.Idle = strings.TrimSuffix(o.Thin, ".")
	}
	o.Release(keep)
}
