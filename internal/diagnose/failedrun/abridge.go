package failedrun

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/node/sites"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// An abridged run has the faults of a case up to some time, but leaves out a random interval before the last of them, and
// has another seed. Its faults wait for no trigger. Continuations that pass often lack a whole kind of step, such as a
// restart, whereas abridged runs take that step in other circumstances.

// planned returns the case's faults, and its operations if they were planned, as those of a shrunk run are.
func (c *Case) planned() (*history.Run, error) {
	if !c.Run.Manifest.Replayed {
		return &history.Run{Manifest: c.Run.Manifest, Events: c.Run.Events}, nil
	}
	return history.ReadRun(runfiles.PlanOf(c.Run.Dir))
}

// abridge returns the plan of an abridged run. The last fault is the last that began by the jump. Later ones are
// kept until end.
func abridge(run *history.Run, jump, end time.Duration, seed uint64) *history.Run {
	last := jump
	for _, e := range run.Events {
		if e.Type == history.Inject && e.Time-e.Took <= jump {
			last = e.Time - e.Took
		}
	}
	random := rand.New(rand.NewPCG(seed, 0))
	// Both ends of the interval are at their limits in one of four runs.
	pick := func() time.Duration { return min(max(time.Duration((2*random.Float64()-0.5)*float64(last)), 0), last) }
	from, to := pick(), pick()
	from, to = min(from, to), max(from, to)
	healed := min(run.PhaseBegins(history.Recovery), max(end, run.PhaseBegins(history.Faults)))
	omitted := [...][2]time.Duration{{healed, run.PhaseBegins(history.Recovery)}, {from, min(to, healed)}}
	moved := func(at time.Duration) (_ time.Duration, kept bool) {
		kept = true
		for _, o := range omitted {
			kept = kept && (at < o[0] || at >= o[1])
			at -= max(min(at, o[1])-o[0], 0)
		}
		return at, kept
	}

	plan := &history.Run{Manifest: run.Manifest}
	var injected []int
	for _, e := range run.Events {
		var kept bool
		e.Time, kept = moved(e.Time - e.Took)
		if e.Type == history.Inject && kept && !actsAtSite(e) {
			injected = append(injected, e.Fault)
		}
		if e.Type == history.PhaseBegins || e.Type == history.Restart || (e.Type == history.Inject || e.Type == history.Heal) && slices.Contains(injected, e.Fault) {
			e.Took, e.Moment = 0, nil
			plan.Events = append(plan.Events, e)
		}
	}
	for _, o := range run.History.Operations {
		var kept bool
		o.Invoke, kept = moved(o.Invoke)
		if kept {
			o.Complete = o.Invoke
			plan.History.Operations = append(plan.History.Operations, o)
		}
	}
	m, phase := &plan.Manifest, plan.PhaseBegins
	m.Seed, m.Request = m.Seed+seed, nil
	m.Quiet, m.Faults = max(phase(history.Faults), minPhase), max(phase(history.Recovery)-phase(history.Faults), minPhase)
	return plan
}

// minPhase is the least length of a phase. Zero would select the default.
const minPhase = time.Millisecond

// actsAtSite reports whether a fault affects only the operation at its trigger's site.
func actsAtSite(e history.Event) bool {
	return e.Moment != nil && (e.Shape == sites.StalledGoroutine || e.Shape == sites.FailedCall)
}
