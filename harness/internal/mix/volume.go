package mix

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/spec"
)

// heavyShare is the percentage of the seeds of an unmodified server that have many times the usual number of
// operations. Such a server takes snapshots, rotates its log and compacts only after thousands of writes.
// Old clusters reach that code at less cost, but do not check their old data, so a few heavy seeds remain beside them.
const (
	heavyShare          = 4
	heavyShareWithAging = 1
)

var (
	// The reads of these workloads stay small however much has been written.
	heavyWorkloadWeights = []option[string]{{"register", 3}, {"kv", 3}, {"watch", 1}}
	// No threshold is known, so the choices span those of common servers. Some check theirs only every few minutes.
	heavyOperations = []option[float64]{{15_000, 1}, {30_000, 4}, {60_000, 1}}
	heavyDurations  = []option[time.Duration]{{15 * time.Second, 5}, {time.Minute, 2}, {longestHeavy, 1}}
	heavyValueSizes = []option[int]{{0, 4}, {1 << 10, 1}, {8 << 10, 1}}
)

const (
	longestHeavy        = 5 * time.Minute
	mostHeavyBytes      = 256 << 20 // in the values of all operations
	heavyClientsPerNode = 24
)

func isHeavy(t spec.Trial) bool { return t.Rate*t.Duration.Seconds() > heavyOperations[0].value*0.99 }

// heavyWorkloads returns the workloads of heavy seeds. There are none if the hunt fixes the load.
func heavyWorkloads(c Config, fixed spec.Trial, served []option[string]) (heavy []option[string]) {
	if fixed.Rate != 0 || fixed.Duration != 0 || fixed.Operations != 0 || fixed.Concurrency != 0 || fixed.ValueSize != 0 || c.Trial.ValueSize != 0 {
		return nil
	}
	for _, w := range heavyWorkloadWeights {
		i := slices.IndexFunc(c.Workloads, func(workload harness.Workload) bool { return workload.Name() == w.value })
		if i >= 0 && (fixed.Workload == w.value || slices.ContainsFunc(served, func(s option[string]) bool { return s.value == w.value })) {
			heavy = append(heavy, w)
		}
	}
	return heavy
}

// drawHeavy returns a trial with many writes, of which one node misses a large part. It returns false if the seed is
// not of that sort.
func (m *Mix) drawHeavy(random *rand.Rand) (plan, bool) {
	share := heavyShare
	if m.ages != nil {
		share = heavyShareWithAging
	}
	if len(m.heavy) == 0 || !percent(random, share) {
		return plan{}, false
	}
	workload, operations := choose(random, m.heavy), choose(random, heavyOperations)
	t := spec.Trial{
		Workload: workload, Nodes: m.fewestNodes(), Duration: choose(random, heavyDurations), Settings: m.drawSettings(random),
		Warmup: warmup, Recovery: m.recovery(), SyncTime: 200 * time.Microsecond, Timeout: time.Second,
	}
	if size := choose(random, heavyValueSizes); size > 0 && m.stores(workload, size) {
		t.ValueSize = min(size, mostHeavyBytes/int(operations))
	}
	t = m.fixed.Or(t)
	t.Rate, t.Concurrency = operations/t.Duration.Seconds(), heavyClientsPerNode*max(t.Nodes, 3)

	s := schedule{vocabulary: m.faults, random: random, nodes: t.Nodes, duration: t.Duration}
	absence := s.oneOf("kill:follower", "kill:follower", "partition:follower")
	if absence.isNone() {
		return plan{}, false
	}
	s.add(absence.timed(t.Duration*2/5, 100*t.Duration)) // nearly always once
	if percent(random, 60) {                             // so that nodes recover from what they have stored by then
		s.repeat(s.oneOf("kill:one", "kill:leader", "kill:all", "powerloss:one", "powerloss:all"), instant, span{t.Duration / 4, t.Duration / 2})
	}
	t.Nemesis = expression(s.words, 1)
	return plan{t, s.words}, true
}
