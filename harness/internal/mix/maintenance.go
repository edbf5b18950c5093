package mix

import (
	"math/rand/v2"
	"slices"
)

// maintenanceShare is the percentage of the seeds that add maintenance to their other faults.
const maintenanceShare = 25

var maintenanceWords = []option[string]{
	{"stop", 3}, {"stop:one", 2}, {"stop:leader", 3}, {"stop:all", 2}, {"stop:rolling", 4},
	{"transfer", 14},
	{"snapshot", 4}, {"snapshot:one", 3}, {"snapshot:all", 1},
	{"compact", 4}, {"compact:one", 6},
	{"defrag", 4}, {"defrag:one", 3}, {"defrag:all", 1},
	{"admin", 4}, {"admin:one", 6},
}

// addMaintenance adds one or two maintenance faults to some seeds, so that they overlap with whatever the seed
// has drawn. It has its own random numbers and leaves the seed's preferences alone, so no other choice changes.
// Without ownTiming, the faults take turns at the trial's interval.
func (s *schedule) addMaintenance(random *rand.Rand, ownTiming bool) {
	if len(s.maintenance) == 0 || len(s.words) == 0 || !percent(random, maintenanceShare) {
		return
	}
	own := schedule{random: random, nodes: s.nodes, duration: s.duration}
	words := s.maintenance
	for range 1 + random.IntN(2) {
		w, ok := own.choose(words)
		if !ok {
			break
		}
		words = slices.DeleteFunc(slices.Clone(words), func(other option[word]) bool { return other.value.family == w.family })
		switch {
		case !ownTiming:
			s.add(w)
			s.add(overlap)
			s.usesInterval = true
		case w.shape == rollingShape:
			s.add(w.timed(span{10 * ms, 300 * ms}.choose(random), own.limited(span{2000 * ms, 4000 * ms}.choose(random))))
		case w.family == "stop":
			length := span{10 * ms, 1000 * ms}.choose(random)
			s.add(w.timed(length, own.gap(w, length, 3)))
		default:
			s.add(w.timed(0, own.limited(span{150 * ms, 1500 * ms}.choose(random))))
		}
	}
}

const rollingShape = "rolling"
