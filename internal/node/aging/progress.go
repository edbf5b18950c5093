package aging

import (
	"cmp"
	"math"
	"slices"
)

// A Size is a number of writes, which large values lower so that they add up to at most a number of bytes.
type Size struct{ writes, bytes int }

// The sizes of aging. Coverage may stay flat for a long time before a threshold, hence the minimum.
var (
	Step  = Size{2_000, 16 << 20}
	Least = Size{32_000, 96 << 20}
	Most  = Size{250_000, 512 << 20}
)

// Writes returns the number of writes for values of the given size, which is 0 for integers.
func (s Size) Writes(valueSize int) int { return min(s.writes, s.bytes/max(valueSize, 1)) }

const (
	// Stride is the number of writes between two samples of the coverage.
	Stride = 50
	// margin is how far below a threshold's sample a start is. Writes that are under way when aging ends, and those of
	// a trial's warm-up, take about that much.
	margin = Stride

	// leastGrowth separates new behavior from a rare branch that a step has taken by chance. Only that prolongs aging.
	leastGrowth = 12
	// leastThresholdGrowth is that of the smallest function.
	leastThresholdGrowth = 4
	// mostThresholds limits the starts below thresholds, for each of which a cluster is aged again.
	mostThresholds = 3
)

// A Start is an age that is worth starting from.
type Start struct {
	Writes int
	// Ahead is the number of further writes within which new code ran, or 0 if none did.
	Ahead int
}

// Progress finds the thresholds at which new code runs, and decides when aging ends.
type Progress struct {
	ValueSize int

	writes, reached int // at the last sample
	thresholds      []threshold
}

// A threshold lies between two numbers of writes.
type threshold struct{ from, to, growth int }

// Add notes a sample: the total of writes, and Cluster.CodeReached. After a pause the writes stay the same, and new code
// may be due to any of the step before it.
func (p *Progress) Add(writes, reached int) {
	next := threshold{p.writes, writes, reached - p.reached}
	if writes == p.writes {
		next.from = max(writes-Step.Writes(p.ValueSize), 0)
	}
	p.writes, p.reached = writes, reached
	switch last := len(p.thresholds) - 1; {
	case next.growth == 0:
	case last >= 0 && p.thresholds[last].to >= next.from-2*Stride && p.thresholds[last].growth >= leastThresholdGrowth:
		p.thresholds[last].growth += next.growth // the rest of the same event
	default:
		p.thresholds = append(p.thresholds, next)
	}
}

// Stop notes that the cluster has stopped serving since the last sample, which counts as the greatest threshold.
func (p *Progress) Stop() {
	p.thresholds = append(p.thresholds, threshold{p.writes, p.writes + Stride, math.MaxInt})
}

// Done reports whether the second half of the writes has reached no new code, or aging is at its limit.
func (p *Progress) Done() bool {
	recent := slices.ContainsFunc(p.thresholds, func(t threshold) bool { return t.growth >= leastGrowth && 2*t.to > p.writes })
	return p.writes >= Most.Writes(p.ValueSize) || p.writes >= Least.Writes(p.ValueSize) && !recent
}

// Starts returns the starts below the thresholds that added most code, in that order. A trial crosses those itself. It needs no old
// cluster for a threshold among the first writes. One more start is just above the greatest, which aging crosses with
// many more writes under way than a trial has.
func (p *Progress) Starts() (starts []Start) {
	for _, t := range slices.SortedStableFunc(slices.Values(p.thresholds), func(a, b threshold) int { return cmp.Compare(b.growth, a.growth) }) {
		if t.growth >= leastThresholdGrowth && t.from > Step.Writes(p.ValueSize)/10+margin && len(starts) < mostThresholds {
			starts = append(starts, Start{t.from - margin, t.to - t.from + margin})
		}
	}
	if len(starts) > 0 && starts[0].Writes+starts[0].Ahead+Stride < p.writes {
		starts = append(starts, Start{Writes: starts[0].Writes + starts[0].Ahead + Stride})
	}
	return starts
}
