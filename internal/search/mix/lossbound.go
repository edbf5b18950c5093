package mix

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
)

// drawLossBound returns a trial that can break the claim's bound on loss or on leaders, for a quarter of the seeds. The
// faults of the other seeds are too close together. It leaves the timing to [nemesis.Schedule.ForClaim].
func (m *Mix) drawLossBound(d *draw) (p plan, ok bool) {
	const rate = 60 // the trial is long, and any one update can break the bound
	words, opening := m.lossBoundFaults()
	bounded := m.boundedWorkloads()
	if opening == 0 || !deal(d, "loss bound", aQuarterOfSeeds) {
		return plan{}, false
	}
	p.faults = words
	p.Trial = m.fixed.Or(spec.Trial{Nodes: m.fewestNodes(), Rate: rate, Quiet: warmup, Recovery: m.recovery()})
	if p.Age == 0 {
		p.Trial = p.Or(spec.Trial{Settings: m.drawSettings(d)})
	}
	if i := slices.IndexFunc(bounded, func(name string) bool { return placeOf(name).KeepsLosses }); i >= 0 {
		p.Workload = bounded[i]
	} else {
		p.Workload = bounded[d.random.IntN(len(bounded))]
	}
	return p, true
}

// boundedWorkloads returns the hunt's workloads whose claim has such a bound.
func (m *Mix) boundedWorkloads() []string {
	return xslices.Filter(m.possibleWorkloads(), func(name string) bool {
		return m.policy(name).Needs(guarantee.FaultsApart | guarantee.Leaders)
	})
}

// lossBoundFaults returns the faults of such a trial, and the time that they add to it. That is zero if the
// claim has no bound, or if the user's timing leaves no room.
func (m *Mix) lossBoundFaults() (words faults, opening time.Duration) {
	words = m.leaderRemovals()
	if len(words) == 0 || hasFixedTiming(m.fixed) {
		return nil, 0
	}
	words = append(words, m.request.modifiers...)
	parsed, err := nemesis.Parse(words.String(), 0, m.families...)
	schedule, ok := parsed.(nemesis.Schedule)
	if err != nil || !ok {
		return nil, 0 // a trial reports it
	}
	for _, workload := range m.boundedWorkloads() {
		_, extra := schedule.ForClaim(m.target.Claim.For(workload))
		opening = max(opening, extra)
	}
	if m.fixed.Duration != 0 && m.fixed.Duration < opening+nemesis.DefaultInterval {
		return nil, 0
	}
	return words, opening
}

// leaderRemovals returns the user's own words if seeds keep those. Otherwise it returns the ways to cut off, pause and
// restart the leader that the hunt allows, with only one kind of restart.
func (m *Mix) leaderRemovals() (words faults) {
	if !m.ChoosesVictims() {
		return slices.Clone(m.request.words)
	}
	wanted := faults{partition("leader")}
	if m.needs(guarantee.Leaders) {
		wanted = append(wanted, pause("leader"))
	}
	for _, f := range append(wanted, kill("leader"), powerLoss("leader")) {
		if !words.has(fault.restarts) && m.faults.contains(m.fixed.Nodes, f) {
			words.add(f)
		}
	}
	return words
}
