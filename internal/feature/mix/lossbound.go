package mix

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
	"github.com/rashomon-io/rashomon/nemesis"
)

// drawLossBound returns a trial that can break the claim's bound on loss or on leaders, for a quarter of the seeds. The
// faults of the other seeds are too close together. It leaves the timing to [nemesis.Schedule.ForClaim].
func (m *Mix) drawLossBound(d *draw) (p plan, ok bool) {
	const rate = 60 // the trial is long, and any one update can break the bound
	words, opening := m.lossBoundFaults()
	bounded := m.boundedWorkloads()
	if opening == 0 || !deal(d, "loss bound", []option[bool]{{false, 3}, {true, 1}}) {
		return plan{}, false
	}
	p.faults = words
	p.Trial = m.fixed.Or(spec.Trial{Nodes: m.fewestNodes(), Rate: rate, Warmup: warmup, Recovery: m.recovery()})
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
	return xslices.Filter(m.possibleWorkloads(), func(name string) bool { return m.policy(name).Needs(guarantee.FaultsApart | guarantee.Leaders) })
}

// lossBoundFaults returns the faults of such a trial, and the time that they add to it. That is zero if the
// claim has no bound, or if the user's timing leaves no room.
func (m *Mix) lossBoundFaults() (words faults, opening time.Duration) {
	if m.faults == nil {
		words = slices.Clone(m.request.words)
	}
	atLeader := faults{partition("leader"), kill("leader"), powerLoss("leader")}
	if m.needs(guarantee.Leaders) {
		atLeader = slices.Insert(atLeader, 1, pause("leader"))
	}
	for _, wanted := range atLeader {
		if !slices.ContainsFunc(words, fault.restarts) && m.faults.has(m.fixed.Nodes, func(known fault) bool { return known == wanted }) {
			words.add(wanted)
		}
	}
	if len(words) == 0 || m.fixed.Interval != 0 || len(m.fixed.Waits) > 0 {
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
