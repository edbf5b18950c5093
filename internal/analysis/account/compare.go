package account

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Comparison says what became of an object's updates, according to the last reads of its replicas.
type Comparison struct {
	// Lost is what every read lacks. Best is a read that lacks least.
	Lost Gap
	Best *Read
	// Behind has the reads that lack more.
	Behind []Behind
	// Different is a read that differs from Best, or nil. Updates that are not owed may be the reason.
	Different *Read
}

// Behind says that Read lacks updates, of which Ahead has at least the first.
type Behind struct {
	Read, Ahead *Read
	Gap
	// Concurrent means that the reads returned concurrent writes, so that either of them may be the one behind.
	Concurrent bool
}

// Compare compares one or more whole reads of an object. They owe the updates acknowledged before the deadline, which
// must not be after any of them began.
func Compare(reads []*Read, deadline time.Duration) (c Comparison) {
	switch reads[0].Object.Shape {
	case Queue: // its reads change it, so only the last one counts
		last := reads[len(reads)-1]
		return Comparison{Lost: last.Lacks(deadline), Best: last}
	case Sum:
		c = compareSums(reads, deadline)
	default:
		c = compareGaps(reads, deadline)
	}
	c.Different = xslices.Find(reads, c.Best.Differs)
	return c
}

// Differs reports whether another read of the object returned other values or another version.
func (r *Read) Differs(other *Read) bool {
	versioned := len(r.Values) > 0 && r.version > 0 && other.version > 0
	same := slices.Equal(r.Values, other.Values) || slices.Equal(r.Contents(), other.Contents()) // The first is faster.
	return !same || versioned && r.version != other.version
}

// Contents returns the values in a form that is equal for reads that agree.
func (r *Read) Contents() []int64 {
	switch r.Object.Shape {
	case Collection:
		return r.sorted()
	case Sum:
		return r.Sums()
	}
	return r.Values
}

func compareGaps(reads []*Read, deadline time.Duration) (c Comparison) {
	gaps := map[*Read]Gap{}
	for _, r := range reads {
		gaps[r] = r.Lacks(deadline)
	}
	common := func(reads []*Read) Gap {
		all := gaps[reads[0]]
		for _, r := range reads[1:] {
			all = all.Without(all.Without(gaps[r]))
		}
		return all
	}
	c.Lost = common(reads)
	c.Best = slices.MinFunc(reads, func(a, b *Read) int { return gaps[a].Count - gaps[b].Count })
	register := c.Best.Object.Shape == Register
	if register { // a write that is not owed hides what a replica had before it
		reads = xslices.Filter(reads, func(r *Read) bool { return r.origin().latest < deadline })
	}
	if len(reads) == 0 {
		return c
	}
	shared := common(reads)
	for _, r := range reads {
		if own := gaps[r].Without(shared); own.Count > 0 {
			ahead := xslices.Find(reads, func(other *Read) bool { return !slices.Contains(gaps[other].Updates, own.Updates[0]) })
			c.Behind = append(c.Behind, Behind{Read: r, Ahead: ahead, Gap: own})
		}
	}
	if register && len(c.Behind) == 0 {
		c.Behind = concurrentWinners(reads, deadline)
	}
	return c
}

// concurrentWinners finds the replicas of a register that kept different ones of several acknowledged writes.
func concurrentWinners(reads []*Read, deadline time.Duration) (behind []Behind) {
	var ahead *Read
	var winner *Update
	for _, r := range reads {
		switch source, _ := r.Source(); {
		case source == nil || !source.Owed(deadline):
		case ahead == nil:
			ahead, winner = r, source
		case !r.Shows(winner):
			behind = append(behind, Behind{Read: r, Ahead: ahead, Gap: exactly([]*Update{winner}), Concurrent: true})
		}
	}
	return behind
}
