package experiment

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
)

// clockHold is how long the clock case lasts, at the default rate.
const clockHold = 2 * time.Second

// clockFault makes one node's clock jump by at least half a second.
var clockFault = faulttext.Fault{Family: family.Clock.Name, Shape: "one", Mode: "jump"}

// wantsClockCase reports whether a trial's faults call for the clock case. They do if they name clock faults, and the default
// faults do unless the user has set their duration.
func wantsClockCase(t harness.Trial) bool {
	schedule, ok := t.Nemesis.(nemesis.Schedule)
	if !ok || repeatsEarlierRun(t) || schedule.Requested().Cases.Hold > 0 {
		return false
	}
	families := schedule.Requested().Families()
	named := slices.ContainsFunc(families, func(f requested.Family) bool { return family.Named(f.Name).On == family.OnClocks })
	if named && len(families) == 1 { // The compared trial is that case.
		return false
	}
	return named || schedule.Name() == spec.DefaultNemesis && t.Duration == 0
}

// clockCases returns the length of each system's clock case, which is zero if it has none. If the cases would take more than
// a tenth of the time that is left, no system has one.
func clockCases(ctx context.Context, systems []System) []time.Duration {
	const leastOperations, shareOfTime = 200, 10
	lengths := make([]time.Duration, len(systems))
	if timeLeft(ctx) < shareOfTime*clockHold*time.Duration(len(systems)) {
		return lengths
	}
	for i, system := range systems {
		t := system.Example
		world := cmp.Or(t.World, t.Target.World)
		if wantsClockCase(t) && world != nil && world.Supports(ctx, cluster.ClockFault) == nil {
			rate := cmp.Or(max(t.Rate, 0), DefaultRate)
			lengths[i] = max(clockHold, roundUp(time.Duration(leastOperations/rate*float64(time.Second))))
		}
	}
	return lengths
}
