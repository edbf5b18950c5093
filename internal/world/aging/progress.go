package aging

import (
	"cmp"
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
	// leastGrowth separates new behavior from a rare branch that a step has taken by chance. Only that prolongs aging.
	leastGrowth = 12
	// leastKeptGrowth is that of the smallest function. Disks are kept for less, because that costs no time.
	leastKeptGrowth = 4
	// mostKept limits the disks that are kept for the growth that followed them.
	mostKept = 3
)

// Progress decides when aging ends, and which of the saved disks are worth starting from.
type Progress struct {
	ValueSize int

	steps []step
}

type step struct{ writes, reached, growth int } // growth is that of the next step

// Add notes a finished step: the total of writes, and Cluster.CodeReached.
func (p *Progress) Add(writes, reached int) {
	if n := len(p.steps); n > 0 {
		p.steps[n-1].growth = reached - p.steps[n-1].reached
	}
	p.steps = append(p.steps, step{writes: writes, reached: reached})
}

// lastGrowth returns the index of the last step that reached new code. The first one always has.
func (p *Progress) lastGrowth() int {
	for i, s := range slices.Backward(p.steps) {
		if s.growth >= leastGrowth {
			return i + 1
		}
	}
	return 0
}

// Done reports whether the second half of the writes has reached no new code, or aging is at its limit.
func (p *Progress) Done() bool {
	writes := p.steps[len(p.steps)-1].writes
	return writes >= Most.Writes(p.ValueSize) || writes >= max(Least.Writes(p.ValueSize), 2*p.steps[p.lastGrowth()].writes)
}

// Kept returns the numbers of writes of the disks to keep. A trial that starts just before a step with new code
// crosses that step's threshold itself. The latest disks have passed all thresholds.
func (p *Progress) Kept() (writes []int) {
	if len(p.steps) == 0 {
		return nil
	}
	byGrowth := slices.SortedStableFunc(slices.Values(p.steps), func(a, b step) int { return cmp.Compare(b.growth, a.growth) })
	for _, s := range byGrowth[:min(len(byGrowth), mostKept)] {
		if s.growth >= leastKeptGrowth {
			writes = append(writes, s.writes)
		}
	}
	return append(writes, p.steps[len(p.steps)-1].writes)
}
