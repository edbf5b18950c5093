package mix

import (
	"cmp"
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// clusterSizes begins with the smallest replicated cluster.
var clusterSizes = []option[int]{{value: 3, weight: 28}, {value: 4, weight: 4}, {value: 5, weight: 13}}

// largeSizes are for faults that need more nodes than that.
var largeSizes = []option[int]{{value: 6, weight: 2}, {value: 7, weight: 1}}

// singleNode has no replica to hide what it loses, and many systems take a shortcut when they need no quorum.
var singleNode = option[int]{value: 1, weight: 3}

// possibleSizes returns the cluster sizes with which the user's faults, if any, can be injected.
func possibleSizes(ctx context.Context, c Config, expression string) []option[int] {
	faults, err := c.nemesis(expression)
	if err != nil {
		return clusterSizes
	}
	for _, sizes := range [][]option[int]{clusterSizes, largeSizes} {
		sizes = xslices.Filter(sizes, func(size option[int]) bool {
			return faults.Possible(ctx, trialWorld{c.Trial.World, c}, cluster.Names(size.value), nil) == nil
		})
		if len(sizes) > 0 {
			return sizes
		}
	}
	return clusterSizes // the trial reports the reason
}

// fewestNodes returns the smallest size of a replicated cluster, or 0 if the size is fixed.
func (m *Mix) fewestNodes() int {
	if len(m.nodes) == 0 {
		return 0
	}
	return m.nodes[0].value
}

// An oldCluster is a way to age a cluster. Aging costs as much as several or many trials, so it waits until the hunt has
// run about as many.
type oldCluster struct {
	firstIndex uint64 // of the seeds that may use it
	writes     int    // 0 means until the coverage stops growing
	valueSize  int
}

var oldClusters = []option[oldCluster]{
	{weight: 16, value: oldCluster{}}, // a new one
	{weight: 8, value: oldCluster{firstIndex: 8, writes: 12_000}},
	{weight: 2, value: oldCluster{firstIndex: 192}},
	{weight: 2, value: oldCluster{firstIndex: 256, valueSize: agedValueSize}},
}

// seedsBeforeAging postpones aging if the target has demanding settings, which reach many thresholds for much less.
const seedsBeforeAging = 32

// agedValueSize is large enough to reach thresholds in bytes long before those in entries.
const agedValueSize = 32 << 10

// drawAge returns the fixed fields of a seed, together with those of the old cluster that it starts from, if any. All
// such seeds have the same size and settings, so that one cluster serves them. Ahead is as in aging.Start.
func (m *Mix) drawAge(d *draw, dimension string) (t spec.Trial, ahead int) {
	if m.ages == nil || slices.Contains(d.avoided, identity.Restart) {
		return m.fixed, 0
	}
	var delay uint64
	if len(m.demandingSettings()) > 0 {
		delay = seedsBeforeAging
	}
	isDue := func(o option[oldCluster]) bool { return o.value == oldCluster{} || o.value.firstIndex+delay <= d.index }
	old := deal(d, dimension, xslices.Filter(oldClusters, isDue))
	if old == (oldCluster{}) {
		return m.fixed, 0
	}
	t = m.fixed.Or(spec.Trial{Nodes: m.fewestNodes(), ValueSize: old.valueSize})
	if old.valueSize > 0 {
		t.Workload = m.agingWorkload()
		if !m.stores(t.Workload, old.valueSize) {
			return m.fixed, 0
		}
	}
	starts, err := m.ages(t, old.writes)
	if err != nil {
		m.replaced[oldClusterSeeds].CompareAndSwap(nil, &err)
		return m.fixed, 0
	}
	start := starts[0] // below the threshold with most new code, if there is one
	if either(d.random) {
		start = starts[d.random.IntN(len(starts))]
	}
	t.Age = start.Writes
	return t, start.Ahead
}

// agingWorkload returns the name of a workload of the hunt whose client can age a cluster, or "".
func (m *Mix) agingWorkload() string {
	able := workloadtable.Names(func(w *workloadtable.Workload) bool { return w.Hunt.Ages })
	return cmp.Or(xslices.Filter(able, m.serves)...)
}
