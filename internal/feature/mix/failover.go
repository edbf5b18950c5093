package mix

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/statistics"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A failoverTrial has measured how long the system takes to replace its leader. Seeds cannot do that: their faults
// overlap, and the short ones see only the fastest elections.
type failoverTrial struct {
	plan
	median  time.Duration // 0 if it is unknown
	matters bool          // it violated the claim or saw no failover, so a seed must repeat it
}

// measureFailover removes one leader after another. The trial has no interval, so each fault lasts until the next
// leader serves.
func (m *Mix) measureFailover(seed uint64) (f failoverTrial) {
	f.Trial = m.fixed.Or(spec.Trial{Nodes: m.fewestNodes(), Rate: 40, Warmup: warmup, Recovery: m.recovery()})
	candidates := xslices.Filter(faults{partition("leader"), pause("leader"), kill("leader"), powerLoss("leader")}, func(wanted fault) bool {
		return m.faults.has(f.Nodes, func(known fault) bool { return known == wanted })
	})
	if m.run == nil || len(candidates) == 0 || f.Nodes == 1 || !m.knowsLeader() || m.target.NoFailover {
		return f
	}
	if len(m.workloads) > 0 {
		f.Workload = m.workloads[0].value
	}
	f.faults = candidates[:1]
	f.Nemesis, f.Seed = f.faults.String(), seed
	result, err := m.run(m.withoutKept(f.Trial))
	if err != nil {
		m.replaced[pacedSeeds].Store(&err)
	}
	took := xslices.FilterMap(result.Statistics.LeaderChanges, func(c statistics.LeaderChange) (time.Duration, bool) { return c.Took, c.Took > 0 })
	slices.Sort(took)
	if len(took) > 0 {
		f.median = took[len(took)/2]
	}
	f.matters = result.AsClaimed == checker.NotAsClaimed || result.NoFailover.What != ""
	return f
}

func (m *Mix) knowsLeader() bool {
	return m.target.Leader != nil || m.target.Leaderships != nil || m.target.Elected != nil
}

// drawTempo returns the factor by which a seed stretches its schedule. An unmodified server usually has its production
// timeouts, of one to ten seconds, and would not notice most faults of the schedule's own lengths.
func drawTempo(d *draw, failover time.Duration) float64 {
	const least, most, usualFailover = 0.5, 40, 330 * ms // with election timeouts of 250 to 500 ms
	if failover == 0 {
		return deal(d, "tempo", []option[float64]{{1, 4}, {2, 3}, {4, 4}, {12, 2}})
	}
	return min(max(float64(failover)/float64(usualFailover)*deal(d, "tempo", []option[float64]{{1, 6}, {0.6, 2}, {1.7, 2}}), least), most)
}
