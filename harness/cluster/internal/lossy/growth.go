package lossy

import "slices"

// A growth is a length that a write has given the file, and that is not durable.
//
// ext4 can commit any such length. It does so after it has written the data back, but without waiting for
// the data if the write went into an existing block, which then ends in zeros. TestGeneratedCrashStatesOfExt4
// in package sim/internal/files compares this with a real ext4.
type growth struct {
	length      int64
	generation  int64 // the number of calls of Resize that preceded it
	namesBefore int64
}

// maxGrowths is how many of the latest growths a file remembers.
const maxGrowths = 64

// grew records the present length.
func (c *Content) grew() {
	if len(c.growths) == maxGrowths {
		c.growths = slices.Delete(c.growths, 0, 1)
	}
	c.growths = append(c.growths, growth{c.length, c.generation, c.namesBefore})
}

// forgetDurableGrowths is called when the durable length has changed.
func (c *Content) forgetDurableGrowths() {
	c.growths = slices.DeleteFunc(c.growths, func(g growth) bool {
		return g.generation < c.syncedGeneration || g.generation == c.syncedGeneration && g.length <= c.synced
	})
}

// chooseGrowth decides whether a power loss leaves the length of a growth, and returns that length.
func (c *Content) chooseGrowth(keep func() bool, keptNames int64) (length int64, chosen bool) {
	c.forgetDurableGrowths()
	possible := slices.DeleteFunc(slices.Clone(c.growths), func(g growth) bool {
		return g.generation != c.syncedGeneration || g.length > c.intact() || g.namesBefore > keptNames
	})
	if len(possible) == 0 || !keep() || !keep() {
		return 0, false
	}
	choice := 0
	for bit := 1; bit < len(possible); bit *= 2 {
		if keep() {
			choice += bit
		}
	}
	return possible[choice%len(possible)].length, true
}
