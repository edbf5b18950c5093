package mix

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// A failoverTrial has measured how long the system takes to replace its leader. Seeds cannot do that: their faults
// overlap, and the short ones see only the fastest elections.
type failoverTrial struct {
	plan
	median  time.Duration // 0 if it is unknown
	matters bool          // it violated the claim or saw no failover, so a seed must repeat it
}

// measureFailover removes one leader after another. The trial has no interval, so each fault lasts until the next
// leader serves. If the system names no leader, the victims are random, and the trial only tests that the others serve.
func (m *Mix) measureFailover(seed uint64) (f failoverTrial) {
	const rate = 40 // enough to see when service resumes
	f.Trial = m.fixed.Or(spec.Trial{Nodes: m.fewestNodes(), Rate: rate, Quiet: warmup, Recovery: m.recovery()})
	removals := faults{partition("leader"), pause("leader"), kill("leader"), powerLoss("leader")}
	if !m.knowsLeader() { // Without an outage, a partition would be held for the whole timeout, in case it has hit a leader.
		removals = removals[1:]
	}
	candidates := xslices.Filter(removals, func(wanted fault) bool { return m.faults.contains(f.Nodes, wanted) })
	failsOver := f.Nodes != 1 && !m.target.NoFailover && !m.isLeaderless()
	if m.run == nil || len(candidates) == 0 || !failsOver {
		return f
	}
	if len(m.workloads) > 0 {
		f.Workload = m.workloads[0].value
	}
	f.faults = candidates[:1]
	f.Nemesis = f.faults.String()
	f.Seed = seed
	result, err := m.run(m.withoutKept(f.Trial))
	if err != nil {
		m.replaced[pacedSeeds].Store(&err)
	}
	f.median = medianFailover(result.Statistics.LeaderChanges)
	f.matters = result.AsClaimed == checker.NotAsClaimed || result.Shows(anomaly.NoFailover)
	return f
}

// medianFailover returns the median time of the changes that were seen, or 0.
func medianFailover(changes []statistics.LeaderChange) time.Duration {
	took := xslices.FilterMap(changes, func(c statistics.LeaderChange) (time.Duration, bool) { return c.Took, c.Took > 0 })
	if len(took) == 0 {
		return 0
	}
	slices.Sort(took)
	return took[len(took)/2]
}

func (m *Mix) knowsLeader() bool {
	return m.target.Leader != nil || m.target.Leaderships != nil || m.target.Elected != nil
}

var (
	// blindTempos are for a system whose failover time is unknown.
	blindTempos = []option[float64]{{value: 1, weight: 4}, {value: 2, weight: 3}, {value: 4, weight: 4}, {value: 12, weight: 2}}
	// relativeTempos vary the one that suits a measured failover time.
	relativeTempos = []option[float64]{{value: 1, weight: 6}, {value: 0.6, weight: 2}, {value: 1.7, weight: 2}}
)

// drawTempo returns the factor by which a seed stretches its schedule. An unmodified server usually has its production
// timeouts, of one to ten seconds, and would not notice most faults of the schedule's own lengths.
func drawTempo(d *draw, failover time.Duration) float64 {
	const (
		least, most   = 0.5, 40
		usualFailover = 330 * ms // with election timeouts of 250 to 500 ms
	)
	if failover == 0 {
		return deal(d, "tempo", blindTempos)
	}
	suitable := float64(failover) / float64(usualFailover)
	return clamp(suitable*deal(d, "tempo", relativeTempos), least, most)
}
