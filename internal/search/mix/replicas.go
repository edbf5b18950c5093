package mix

import (
	"slices"

	"github.com/rashomon-io/rashomon/internal/guarantee"
)

var (
	// replicaPatterns replace those about elections for a system without a leader.
	replicaPatterns = slices.Concat(localPatterns, []option[pattern]{
		{weight: 16, value: pattern{"conflicts", outages, (*schedule).conflicts}},
		{weight: 14, value: pattern{"interrupted repairs", outages, (*schedule).interruptedRepairs}},
		{weight: 4, value: pattern{"stalling links", outages, (*schedule).stallingLinks}},
		{weight: 5, value: pattern{"broken connections", outages, (*schedule).brokenConnections}},
		{weight: 50, value: pattern{"named steps", namedSteps, (*schedule).interruptedSteps}},
		{weight: 12, value: pattern{"interrupted changes", members, (*schedule).interruptedChanges}},
	})
	// Where the last writer wins, one large jump excuses the order of all later writes.
	smallClockAdditions = []option[pattern]{
		{weight: 5, value: pattern{"none", outages, func(*schedule) {}}},
		{weight: 1, value: pattern{"drifting", clocks, (*schedule).driftClocks}},
		{weight: 2, value: pattern{"skewed", clocks, (*schedule).skewClocks}},
	}
)

// isLeaderless reports whether the target's replicas seem to accept updates on their own, and to merge them.
func (m *Mix) isLeaderless() bool {
	return !m.knowsLeader() && m.needs(guarantee.UnreadKeys|guarantee.Removes)
}

// withOwnMerge raises the weight of a rare workload. Without a shared log, each data type has its own code for merging.
func withOwnMerge(workload option[string]) option[string] {
	const leastWeight = 14
	workload.weight = max(workload.weight, leastWeight)
	return workload
}

// conflicts has nodes update the same keys in quick succession before they hear from each other.
func (s *schedule) conflicts() {
	s.prefer = preference{leastRate: heavyRate, fewestNodes: true}
	cut := s.oneOf(partition("one"), partition("one").in(reset), partition("isolated"))
	s.repeat(cut, timing{length: span{500 * ms, 1500 * ms}, gap: span{1000 * ms, 2000 * ms}})
	s.addLatency(linkDelay)
}

// interruptedRepairs restarts nodes while they hold updates for one that is away. Only a comparison of the
// replicas can then repair it.
func (s *schedule) interruptedRepairs() {
	s.prefer = preference{leastRate: steadyRate}
	away := s.oneOf(kill("one"), partition("one").in(reset))
	if either(s.random) {
		s.words.add(away.lasting())
	} else {
		s.repeat(away, timing{length: span{1000 * ms, 3000 * ms}, gap: span{2000 * ms, 4000 * ms}})
	}
	restart := s.oneOf(kill("one"), kill("all"), powerLoss("one"), powerLoss("all"))
	s.repeat(restart, timing{length: instant, gap: span{800 * ms, 2000 * ms}})
}

// driftClocks causes a few errors of some tens of milliseconds.
func (s *schedule) driftClocks() {
	s.repeat(s.oneOf(clock("all").in(drift)), timing{length: span{200 * ms, 600 * ms}, gap: span{2000 * ms, 4000 * ms}})
}
