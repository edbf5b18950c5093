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
	"github.com/rashomon-io/rashomon/nemesis"
)

// clusterSizes begins with the smallest replicated cluster.
var clusterSizes = []option[int]{{3, 28}, {4, 4}, {5, 13}}

// singleNode has no replica to hide what it loses, and many systems take a shortcut when they need no quorum.
var singleNode = option[int]{1, 3}

// possibleSizes returns the cluster sizes with which the user's faults, if any, can be injected.
func possibleSizes(ctx context.Context, c Config, expression string) []option[int] {
	faults := c.Trial.Nemesis
	if c.Fixed.Nemesis != "" || !c.KeepTrial || faults == nil {
		var err error
		if faults, err = nemesis.Parse(expression, 0, c.Families...); err != nil {
			return clusterSizes
		}
	}
	for _, sizes := range [][]option[int]{clusterSizes, {{6, 2}, {7, 1}}} {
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
	ways := []option[string]{{"independent", 11}, {"default", 3}, {"demanding", 6}}
	way, settings := deal(d, "settings", ways), map[string]string{}
	for _, setting := range m.target.Settings {
		if len(setting.Values) < 2 || way == "default" {
			continue
		}
		if i := d.random.IntN(len(setting.Values)); way == "demanding" {
			settings[setting.Name] = setting.Values[1]
		} else if i > 0 {
			settings[setting.Name] = setting.Values[i]
		}
	}
	return settings
}

// An oldCluster is a way to age a cluster. Aging costs as much as several or many trials, so it waits until the hunt has
// run about as many.
type oldCluster struct {
	firstIndex        uint64
	writes, valueSize int // no writes means until the coverage stops growing
}

var oldClusters = []option[oldCluster]{
	{oldCluster{}, 16}, // a new one
	{oldCluster{firstIndex: 8, writes: 12_000}, 8},
	{oldCluster{firstIndex: 192}, 2},
	{oldCluster{firstIndex: 256, valueSize: agedValueSize}, 2},
}

// agedValueSize is large enough to reach thresholds in bytes long before those in entries.
const agedValueSize = 32 << 10

// drawAge returns the fixed fields of a seed, together with those of the old cluster that it starts from, if any. All
// such seeds have the same size and settings, so that one cluster serves them. Ahead is as in aging.Start.
func (m *Mix) drawAge(d *draw) (t spec.Trial, ahead int) {
	if m.ages == nil || slices.Contains(d.avoided, identity.Restart) {
		return m.fixed, 0
	}
	old := deal(d, "age", xslices.Filter(oldClusters, func(o option[oldCluster]) bool { return o.value.firstIndex <= d.index }))
	t = m.fixed.Or(spec.Trial{Nodes: m.fewestNodes(), ValueSize: old.valueSize})
	if old.valueSize > 0 {
		t.Workload = m.agingWorkload()
	}
	if old == (oldCluster{}) || old.valueSize > 0 && !m.stores(t.Workload, old.valueSize) {
		return m.fixed, 0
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
