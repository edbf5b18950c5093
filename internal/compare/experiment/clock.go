package experiment

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
)

// ClocksDir is the directory of the runs with the clock case, within that of a comparison.
const ClocksDir = "clocks"

const (
	// clockHold is how long it stays wrong, at the default rate.
	clockHold = 2 * time.Second
	// clockSettle is the least settle timeout of a clock case that cannot change the verdict.
	clockSettle = time.Second
)

// clockFault makes one node's clock jump by at least half a second.
var clockFault = faulttext.Fault{Family: family.Clock.Name, Shape: "one", Mode: "jump"}

// clockRequest reports whether a trial's comparison has a clock case, and whether the user has asked for clock faults.
// The default faults get the case too, unless the user has set their duration.
func clockRequest(t harness.Trial) (included, named bool) {
	schedule, ok := t.Nemesis.(nemesis.Schedule)
	if !ok || repeatsEarlierRun(t) || schedule.Requested().Cases.Hold > 0 {
		return false, false
	}
	families := schedule.Requested().Families()
	named = slices.ContainsFunc(families, func(f requested.Family) bool { return family.Named(f.Name).On == family.OnClocks })
	if named && len(families) == 1 { // The compared trial is that case.
		return false, true
	}
	return named || schedule.Name() == spec.DefaultNemesis && t.Duration == 0, named
}

// clockTrial returns the trial of a system's clock case.
func (p plan) clockTrial(t harness.Trial, m measurement, counts bool) spec.Trial {
	trial := p.trialFor(t)
	const leastOperations = 200
	hold := max(clockHold, roundUp(time.Duration(leastOperations/cmp.Or(max(trial.Rate, 0), DefaultRate)*float64(time.Second))))
	timing := cases.Timing{Hold: hold, Rest: step, Count: 1}
	trial.Nemesis = faulttext.Join(clockFault.String(), timing.String())
	trial.Interval, trial.Duration = nemesis.DefaultInterval, hold
	trial.Quiet, trial.Recovery = m.Run.Manifest.Quiet, cmp.Or(t.Recovery, shortWarmup)
	if !counts && t.Timeouts.Settle == 0 && !m.Run.Manifest.Virtual {
		trial.Timeouts.Settle = max(clockSettle, 2*m.recovery)
	}
	return trial
}

// runClockCases runs the clock case of each system that can have one. It comes last, so it is the first to be left out for
// lack of time, and then for all systems.
func (e *experiment) runClockCases(ctx context.Context, shared plan) []Outcome {
	outcomes := make([]Outcome, len(e.systems))
	var needed time.Duration
	for _, m := range e.measurements {
		needed += m.overhead + time.Duration(m.cost*float64(clockHold))
	}
	for i, system := range e.systems {
		t, m := system.Example, e.measurements[i]
		included, named := clockRequest(t)
		world := cmp.Or(t.World, t.Target.World)
		if ctx.Err() != nil || i == 0 && timeLeft(ctx) < needed {
			break
		}
		if !included || system.Clock == nil || !m.Checked() || world == nil || world.Supports(ctx, cluster.ClockFault) != nil {
			continue
		}
		oneline.Fprintf(e.Progress, "clock case: %s\n", system.Name)
		trial := shared.clockTrial(t, m, named)
		trial.Seed = e.Seed
		outcomes[i] = system.Clock(ctx, trial)
		outcomes[i].Seed = e.Seed
		e.reportError(ctx, system, outcomes[i])
		if outcomes[i].violated() && !slices.ContainsFunc(e.outcomes[i], Outcome.violated) {
			outcomes[i].Clock = true
			e.outcomes[i] = append(e.outcomes[i], outcomes[i])
			outcomes[i] = Outcome{}
		}
	}
	return outcomes
}
