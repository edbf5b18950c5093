package mix

import (
	"fmt"

	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// Not every system can run these sorts of seed, and a hunt must not fail because it tried.
const (
	oldClusterSeeds = iota
	singleNodeSeeds
	largeValueSeeds
	pacedSeeds
)

// optionalSorts say what each sort does.
var optionalSorts = [...]string{
	oldClusterSeeds: "start from an old cluster",
	singleNodeSeeds: "run on a single node",
	largeValueSeeds: "use large values, which a system need not store",
	pacedSeeds:      "fit their faults to the failover time",
}

// Replace returns another trial for a seed whose first one could not be run, or false if the failure stands.
func (m *Mix) Replace(index uint64, failed spec.Trial, reason error) (spec.Trial, bool) {
	var sort int
	switch {
	case failed.Age > 0 && m.ages != nil:
		sort = oldClusterSeeds
	case failed.Nodes == 1 && len(m.nodes) > 0:
		sort = singleNodeSeeds
	case failed.ValueSize > 0 && m.values != nil:
		sort = largeValueSeeds
	default:
		return failed, false
	}
	m.replaced[sort].CompareAndSwap(nil, &reason)
	m.avoided.Delete(failed.Seed)
	d := newDraw(index, failed.Seed, knowledge{}, map[string]uint64{}) // out of turn, so with decks of its own
	p := m.draw(d, m.fixed.Or(spec.Trial{Nodes: m.fewestNodes()}), 0)
	p.ValueSize = m.fixed.ValueSize
	m.keepTombstones(&p)
	return m.finish(d, p), true
}

// Replaced returns an error for each sort of seed that had to be replaced by an ordinary one.
func (m *Mix) Replaced() (reasons []error) {
	for sort, action := range optionalSorts {
		if err := m.replaced[sort].Load(); err != nil {
			reasons = append(reasons, fmt.Errorf("some seeds could not %s: %w", action, *err))
		}
	}
	return reasons
}
