package mix

import (
	"slices"

	"github.com/rashomon-io/rashomon/internal/record/guarantee"
)

var (
	// replicaPatterns replace those about elections for a system without a leader.
	replicaPatterns = slices.Concat(localPatterns, []option[pattern]{
		{pattern{"conflicts", outages, (*schedule).conflicts}, 16},
		{pattern{"interrupted repairs", outages, (*schedule).interruptedRepairs}, 14},
		{pattern{"lagging followers", outages, (*schedule).laggingFollowers}, 6},
		{pattern{"asynchronous links", outages, (*schedule).asynchronousLinks}, 4},
		{pattern{"broken connections", outages, (*schedule).brokenConnections}, 5},
		{pattern{"named steps", namedSteps, (*schedule).interruptedSteps}, 50},
		{pattern{"interrupted changes", members, (*schedule).interruptedChanges}, 12},
	})
	// Where the last writer wins, one large jump excuses the order of all later writes.
	smallClockAdditions = []option[pattern]{
		{pattern{"none", outages, func(*schedule) {}}, 5},
		{pattern{"drifting", clocks, (*schedule).driftClocks}, 1},
		{pattern{"skewed", clocks, (*schedule).skewClocks}, 2},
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
	s.prefer = preference{leastRate: 400, fewestNodes: true}
	s.repeat(s.oneOf(partition("one"), partition("one").in("reset"), partition("isolated")), span{500 * ms, 1500 * ms}, span{1000 * ms, 2000 * ms})
	s.addLatency(linkDelay)
}

// interruptedRepairs restarts nodes while they hold updates for one that is away. Only a comparison of the
// replicas can then repair it.
func (s *schedule) interruptedRepairs() {
	s.prefer = preference{leastRate: 50}
	away := s.oneOf(kill("one"), partition("one").in("reset"))
	if either(s.random) {
		s.words.add(away.lasting())
	} else {
		s.repeat(away, span{1000 * ms, 3000 * ms}, span{2000 * ms, 4000 * ms})
	}
	s.repeat(s.oneOf(kill("one"), kill("all"), powerLoss("one"), powerLoss("all")), instant, span{800 * ms, 2000 * ms})
}

// driftClocks causes a few errors of some tens of milliseconds.
func (s *schedule) driftClocks() {
	s.repeat(s.oneOf(clock("all").in("drift")), span{200 * ms, 600 * ms}, span{2000 * ms, 4000 * ms})
}
