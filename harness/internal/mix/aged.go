package mix

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/world/aging"
)

const (
	// agedShare is the percentage of the seeds that start from an old cluster, among those that do not aim at a site.
	agedShare = 25
	// firstAged is the index of the first such trial. Aging takes as long as dozens of trials, so short hunts do without.
	firstAged = 24
	// agedValueSize is large enough to reach thresholds in bytes long before those in entries.
	agedValueSize = 32 << 10
)

// drawAged returns a trial that starts from an old cluster. It returns false if the seed is not of that sort.
func (m *Mix) drawAged(index, seed uint64, learned knowledge) (plan, bool) {
	random := agedStream.of(seed)
	if m.ages == nil || len(m.heavy) == 0 || index < firstAged || !percent(random, agedShare) {
		return plan{}, false
	}
	// All of these seeds have the same size and settings, so that one cluster serves them.
	faults := m.faults
	faults.members, faults.upgrades = nil, nil
	t := m.draw(seed, learned, faults, m.fewestNodes())
	t.Settings = m.fixed.Settings
	workload := choose(random, m.heavy)
	if percent(random, 30) && m.stores(workload, agedValueSize) {
		t.Workload, t.ValueSize = workload, agedValueSize
	}
	ages, err := m.ages(t.Trial)
	if err != nil {
		m.agingErr.CompareAndSwap(nil, &err)
		return plan{}, false
	}
	step, i := float64(aging.Step.Writes(t.ValueSize)), random.IntN(len(ages))
	if t.Age = ages[i]; i < len(ages)-1 || percent(random, 25) {
		// The next step of aging reached new code. Less than half of the operations are successful writes.
		t.Workload, t.Rate = workload, math.Ceil(3*step/t.Duration.Seconds())
		t.Concurrency, t.SyncTime = heavyClientsPerNode*max(t.Nodes, 3), cmp.Or(m.fixed.SyncTime, min(t.SyncTime, time.Millisecond))
	} else if t.ValueSize > 0 {
		t.Rate = min(t.Rate, math.Ceil(step/t.Duration.Seconds()))
	}
	return t, true
}

// fewestNodes returns the smallest size of a replicated cluster, or 0 if the size is fixed.
func (m *Mix) fewestNodes() int {
	if len(m.nodes) == 0 {
		return 0
	}
	return slices.MinFunc(m.nodes, func(a, b option[int]) int { return cmp.Compare(a.value, b.value) }).value
}
