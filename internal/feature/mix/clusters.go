package mix

import (
	"cmp"
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/identity"
	"github.com/rashomon-io/rashomon/internal/record/workloadtable"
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

// drawSettings chooses a value for each of the target's settings. The defaults are what most users run. Some code runs
// only if several thresholds are low, which independent choices seldom achieve, so some seeds give every setting its
// first value after the default.
func (m *Mix) drawSettings(d *draw) map[string]string {
	const independent, defaults, demanding = "independent", "default", "demanding"
	way := deal(d, "settings", []option[string]{
		{value: independent, weight: 11},
		{value: defaults, weight: 3},
		{value: demanding, weight: 6},
	})
	if way == demanding {
		return m.demandingSettings()
	}
	settings := map[string]string{}
	for _, setting := range m.target.Settings {
		if len(setting.Values) < 2 || way == defaults {
			continue
		}
		if i := d.random.IntN(len(setting.Values)); i > 0 { // The first value is the default.
			settings[setting.Name] = setting.Values[i]
		}
	}
	return settings
}

// demandingSettings gives every setting its first value after the default.
func (m *Mix) demandingSettings() map[string]string {
	settings := map[string]string{}
	for _, setting := range m.target.Settings {
		if len(setting.Values) > 1 {
			settings[setting.Name] = setting.Values[1]
		}
	}
	return settings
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

// agedValueSize is large enough to reach thresholds in bytes long before those in entries.
const agedValueSize = 32 << 10

// drawAge returns the fixed fields of a seed, together with those of the old cluster that it starts from, if any. All
// such seeds have the same size and settings, so that one cluster serves them. Ahead is as in aging.Start.
func (m *Mix) drawAge(d *draw) (t spec.Trial, ahead int) {
	if m.ages == nil || slices.Contains(d.avoided, identity.Restart) {
		return m.fixed, 0
	}
	isDue := func(o option[oldCluster]) bool { return o.value.firstIndex <= d.index }
	old := deal(d, "age", xslices.Filter(oldClusters, isDue))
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
