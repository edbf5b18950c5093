package experiment

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
)

// The timing of compared trials for which there is no measurement.
const (
	DefaultRate     = 600 // operations per second
	DefaultWarmup   = 2 * time.Second
	DefaultDuration = 10 * time.Second
	DefaultRecovery = 3 * time.Second
)

const (
	// decidingCases is the number of cases that come before all others when time is short.
	decidingCases = 3
	// simulatedRounds is how often the cases are played in virtual time, because failover times vary widely.
	simulatedRounds = 3
	// The ordinary faults after the cases last at least minMixed, and at most as long as in a single run.
	minMixed = 3 * time.Second
	// A long trial lowers the default rate to have about enoughOperations, but not below minRate.
	enoughOperations = 40_000
	minRate          = 200
	// step is the precision of planned times.
	step = 50 * time.Millisecond
)

// A budget is the longest faults phase that meets the deadline, if all seeds are run and if only one is.
type budget struct{ allSeeds, oneSeed time.Duration }

// A plan is the timing that all systems get.
type plan struct {
	spec.Trial
	cases cases.Timing // its Count is zero if the faults have no cases
	round int          // the number of different cases
}

// TimingOf returns the timing that a trial sets.
func TimingOf(t harness.Trial) spec.Trial {
	schedule, _ := t.Nemesis.(nemesis.Schedule)
	return spec.Trial{Interval: schedule.Interval, Rate: t.Rate, Timeout: t.Timeout, Quiet: t.Quiet, Duration: t.Duration, Recovery: t.Recovery}
}

// trialFor returns what to lay over a system's trial. The timing that this sets stays as it is.
func (p plan) trialFor(t harness.Trial) spec.Trial {
	if t.Workload != nil { // A bound on convergence can be checked only if the final reads come later.
		bound := policy.For(t.Target.Claim, t.Workload.Name()).Bound(guarantee.CalmForBound)
		p.Recovery = max(p.Recovery, min(bound+2*step, DefaultRecovery))
	}
	trial := TimingOf(t).Or(p.Trial)
	trial.Nodes = t.Nodes
	if schedule, ok := withCases(t, p.cases); ok {
		trial.Nemesis = schedule.Name()
	}
	if _, ok := t.Nemesis.(nemesis.Schedule); ok && !repeatsEarlierRun(t) {
		trial.Interval = cmp.Or(trial.Interval, nemesis.DefaultInterval)
	}
	return trial
}

func (p plan) String() string {
	return fmt.Sprintf("%s and then short faults, for %v in all", plural.Count(p.cases.Count, "long fault"), p.Duration.Round(time.Second))
}

// newPlan returns the timing that suits the slowest of the systems.
func newPlan(systems []System, measurements []measurement, available budget) plan {
	p := plan{Trial: spec.Trial{Rate: DefaultRate}}
	first := slices.IndexFunc(measurements, measurement.Checked)
	if first < 0 {
		p.Quiet, p.Duration, p.Recovery = DefaultWarmup, DefaultDuration, DefaultRecovery
		return p
	}
	var slowest measurement
	for i, m := range measurements {
		if !m.Checked() {
			continue
		}
		ran := m.Run.Manifest
		p.Rate, p.Timeout = min(p.Rate, cmp.Or(ran.RatePerSecond, DefaultRate)), max(p.Timeout, ran.Timeout)
		p.Quiet, p.Recovery = max(p.Quiet, ran.Quiet), max(p.Recovery, systems[i].Example.Target.Defaults.Recovery)
		slowest.failover, slowest.recovery = max(slowest.failover, m.failover), max(slowest.recovery, m.recovery)
		slowest.search, slowest.needsTurns = max(slowest.search, m.search), slowest.needsTurns || m.needsTurns
		slowest.hidden = slowest.hidden || m.hidden
	}
	example := systems[first].Example
	example.Nodes = len(measurements[first].Run.Manifest.Nodes)
	for _, system := range systems {
		if programs.Groups(system.Example.Target) > programs.Groups(example.Target) { // It has the most cases.
			example.Target.Roles = system.Example.Target.Roles
		}
	}
	// Clients need time to see what the system does after the failover.
	observation := max(time.Second, 3*p.Timeout, time.Duration(float64(time.Second)*30/p.Rate))
	p.cases, p.Duration = layOut(example, timings(slowest, observation), available)
	l := newLayout(example, p.cases)
	p.round = len(l.holds)
	inRealTime := slices.ContainsFunc(measurements, func(m measurement) bool { return m.Checked() && !m.Run.Manifest.Virtual })
	if !inRealTime && example.Duration == 0 {
		p.repeatCases(l, available)
	}
	if p.cases.Count == 0 { // Nothing is known about the recovery from these faults.
		p.Quiet, p.Recovery = max(p.Quiet, DefaultWarmup), max(p.Recovery, DefaultRecovery)
	}
	p.Recovery = max(p.Recovery, min(p.cases.Rest, DefaultRecovery))
	p.Quiet = max(p.Quiet, min(p.cases.Rest, DefaultWarmup))
	p.Rate = min(p.Rate, max(minRate, math.Round(enoughOperations/p.Duration.Seconds()/50)*50))
	return p
}

// repeatCases adds rounds of the cases, unless that would take more than half of the available time.
func (p *plan) repeatCases(l layout, available budget) {
	longer := p.Duration + (simulatedRounds-1)*l.length(len(l.holds))
	if p.cases.Count == len(l.holds) && longer <= available.allSeeds/2 {
		p.cases.Count, p.Duration = simulatedRounds*p.cases.Count, longer
	}
}

// timings returns an ample, a tight and a least timing for the cases. Election timeouts are random, and a split vote doubles
// them, whereas long detection times hardly vary. A short failover therefore gets the larger margin in proportion.
func timings(slowest measurement, observation time.Duration) []cases.Timing {
	failover, recovery := slowest.failover, slowest.recovery
	ample := cases.Timing{Search: roundUp(slowest.search * 3 / 2), Turns: slowest.needsTurns, Unaimed: slowest.hidden}
	ample.Hold = roundUp(failover + max(observation, min(2*failover, max(6*time.Second, failover/3))))
	ample.Rest = roundUp(max(recovery*3/2, ample.Hold/2))
	tight := ample
	tight.Hold = roundUp((failover + ample.Hold) / 2)
	tight.Rest = roundUp(max(recovery*5/4, tight.Hold/3))
	least := ample
	least.Hold = roundUp((2*failover + ample.Hold) / 3)
	least.Rest = roundUp(max(recovery, least.Hold/4))
	return []cases.Timing{ample, tight, least}
}

func roundUp(d time.Duration) time.Duration { return (d + step - 1).Truncate(step) }

// A layout fits cases into the faults phase of a trial.
type layout struct {
	cases.Timing
	holds []time.Duration // of one round
}

// newLayout applies the trial's own interval, if it has one, as the time from one case to the next.
func newLayout(t harness.Trial, timing cases.Timing) layout {
	if interval := TimingOf(t).Interval; interval > 0 {
		timing = withInterval(timing, interval)
	}
	schedule, _ := withCases(t, timing)
	return layout{timing, holdsOf(schedule, t, t.Nodes)}
}

// holdsOf returns the lengths of a trial's cases. Each group of nodes has its own, and one may have a follower.
func holdsOf(schedule nemesis.Schedule, t harness.Trial, nodes int) []time.Duration {
	const casesPerGroup = 2
	holds := schedule.Cases(nodes)
	if groups := programs.Groups(t.Target); groups > 1 && len(holds) > 0 {
		return slices.Repeat(holds[:1], casesPerGroup*groups+1)
	}
	return holds
}

func withInterval(timing cases.Timing, interval time.Duration) cases.Timing {
	if timing.Search > interval/2 {
		timing.Search, timing.Turns = 0, true
	}
	timing.Hold = max((interval-timing.Search)*7/10, time.Microsecond)
	timing.Rest = max(interval-timing.Search-timing.Hold, time.Microsecond)
	return timing
}

// length returns the time that so many cases take.
func (l layout) length(count int) (total time.Duration) {
	for i := range count {
		total += l.Search + l.holds[i%len(l.holds)] + l.Rest
	}
	return total
}

// fitting returns how many cases leave a tenth of the phase for the ordinary faults. Cases repeat only in time that
// those do not need.
func (l layout) fitting(phase, mixed time.Duration) (count int) {
	for count < len(l.holds) && l.length(count+1) <= phase-min(mixed, phase/10) {
		count++
	}
	rounds := int((phase - mixed) / l.length(len(l.holds)))
	return min(max(count, rounds*len(l.holds)), cases.MaxCount)
}

// layOut chooses among the timings, and returns the length of the faults phase. When time is short, it gives up the
// margins, the less important cases, further seeds and the deciding cases, in that order.
func layOut(t harness.Trial, options []cases.Timing, available budget) (cases.Timing, time.Duration) {
	l := newLayout(t, options[0])
	if len(l.holds) == 0 {
		return l.Timing, cmp.Or(t.Duration, ownCases(t)+min(DefaultDuration, available.oneSeed))
	}
	mixed := max(min(max(2*l.Hold, minMixed), harness.DefaultDuration), 2*TimingOf(t).Interval)
	var phase time.Duration
	for _, aim := range []struct {
		cases   int
		limit   time.Duration
		timings []cases.Timing
	}{
		{cases.MaxCount, available.allSeeds, options[:2]},
		{decidingCases, available.allSeeds, options},
		{decidingCases, available.oneSeed, options},
		{2, available.oneSeed, options},
		{1, available.oneSeed, options},
	} {
		for _, timing := range aim.timings {
			l = newLayout(t, timing)
			whole := l.length(len(l.holds)) + mixed
			phase = cmp.Or(t.Duration, min(whole, aim.limit.Truncate(step)))
			l.Count = l.fitting(phase, mixed)
			if l.Count >= min(aim.cases, len(l.holds)) {
				return l.Timing, cmp.Or(t.Duration, min(phase, l.length(l.Count)+mixed))
			}
		}
	}
	if l.Count == 0 && TimingOf(t).Interval == 0 { // No fault can outlast the slowest failover, but faster systems may still be compared.
		count := min(decidingCases, len(l.holds))
		l.Timing = withInterval(l.Timing, (phase * 9 / 10 / time.Duration(count)).Truncate(time.Millisecond))
		l.Count = count
	}
	l.Count = max(l.Count, 1)
	return l.Timing, phase
}

// ownCases returns the time that the trial's faults need if the user has timed their cases.
func ownCases(t harness.Trial) time.Duration {
	schedule, _ := t.Nemesis.(nemesis.Schedule)
	holds := holdsOf(schedule, t, t.Nodes)
	if len(holds) == 0 {
		return 0
	}
	timing := schedule.Requested().Cases
	return layout{timing, holds}.length(cmp.Or(timing.Count, len(holds)))
}
