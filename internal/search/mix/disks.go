package mix

import (
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// These patterns look for bugs in what nodes store.

// onlyRestarts has no other faults, because those may repair what a node has stored before it reads that again.
func (s *schedule) onlyRestarts() {
	restart := s.oneOf(powerLoss("all"), powerLoss("all"), powerLoss("all"), kill("all"))
	s.repeat(restart, timing{length: instant, gap: span{1000 * ms, 2000 * ms}})
	s.prefer.noAdditions = len(s.words) > 0
}

// unsyncedWrites cuts the power while syncs are slower than the network, so that an acknowledgment can arrive before
// the write that it reports is durable. In a set, no later write hides a lost one. A register has more reads, which
// may see what is not durable.
func (s *schedule) unsyncedWrites() {
	s.prefer = preference{
		workload:  choose(s.random, []option[string]{{value: "set", weight: 2}, {value: "register", weight: 1}}),
		leastRate: busyRate,
		syncTime:  span{5 * ms, longestSync}.choose(s.random),
	}
	powerCut := s.oneOf(powerLoss("all"), powerLoss("all"), powerLoss("all"), powerLoss("majority"), powerLoss("one"))
	s.repeat(powerCut, timing{length: span{ms, 200 * ms}, gap: span{400 * ms, 1000 * ms}})
	if either(s.random) {
		straggler := s.oneOf(slowDisk(anyShape), partition("follower"), powerLoss("one"))
		s.repeat(straggler, timing{length: outage, gap: span{500 * ms, 1500 * ms}})
	}
}

// failingDisks fails calls under load. A node may exit on a disk error, which would hide a crash that another fault has
// caused, so other patterns have none.
func (s *schedule) failingDisks() {
	s.prefer = preference{workload: "set", leastRate: busyRate}
	failure := s.oneOf(eio("one").in(syncErrors), eio("one").in(syncErrors), eio("one"))
	s.repeat(s.onAllDisks(failure), timing{length: span{100 * ms, 450 * ms}, gap: span{900 * ms, 1600 * ms}})
}

// fullDisks needs many writes, because nothing fails before a file has filled its last block.
func (s *schedule) fullDisks() {
	s.prefer = preference{workload: "set", leastRate: heavyRate}
	full := s.oneOf(enospc("one"))
	s.repeat(s.onAllDisks(full), timing{length: span{1000 * ms, 2000 * ms}, gap: span{2000 * ms, 2500 * ms}})
}

// onAllDisks usually extends a disk error to all nodes, because replication hides what one has lost. It loses nothing
// that was synced, so a correct system survives that.
func (s *schedule) onAllDisks(f fault) fault {
	if s.nodes > 0 && usually(s.random) {
		f.Shape = faulttext.Nodes(s.tested...)
	}
	return f
}
