package account

import (
	"maps"
	"math/bits"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Gap says that at least Count of the Updates are missing. Registers and collections show which updates these are,
// so Count is then their number. A sum does not, and neither does a queue from which unknown dequeues may have taken some.
type Gap struct {
	Updates []*Update
	Count   int
}

func exactly(updates []*Update) Gap { return Gap{updates, len(updates)} }

// Lacks returns the updates that were acknowledged before the deadline and before the read began, and that the read
// neither contains nor shows to be overwritten. Its time is about linear in the object's updates.
func (r *Read) Lacks(deadline time.Duration) Gap {
	o := r.Object
	deadline = min(deadline, r.Op.Invoke)
	switch {
	case o.Shape == Queue:
		return o.undelivered(deadline)
	case r.Partial:
		return Gap{}
	case o.Shape == Register:
		return exactly(r.newerWrites(deadline))
	case o.Shape == Collection:
		return exactly(r.missingElements(deadline))
	case o.Shape == Sum:
		return o.gapOfSums(r.distances(deadline), deadline)
	}
	return Gap{}
}

// Source returns the update that a read of a register returned, or the last to complete if there are several
// candidates. It is nil if the read found nothing and nobody had deleted the key, or if nobody wrote the value.
func (r *Read) Source() (source *Update, candidates int) {
	for _, u := range r.Object.Updates {
		if u.Invoke > r.Op.Complete || !r.Shows(u) {
			continue
		}
		candidates++
		if source == nil || u.Complete > source.Complete {
			source = u
		}
	}
	return source, candidates
}

// Shows reports whether a read of a register or a collection returned what the update leaves behind.
func (r *Read) Shows(u *Update) bool {
	if r.Object.Shape != Register {
		return slices.Contains(r.Values, u.Value) != u.Removes
	}
	if len(r.Values) == 0 {
		return u.Removes
	}
	return !u.Removes && u.Value == r.Values[len(r.Values)-1]
}

// missingElements treats each element that has a removal as a register that is either present or absent.
func (r *Read) missingElements(deadline time.Duration) []*Update {
	o, sorted := r.Object, r.sorted()
	shows := func(u *Update) bool {
		_, present := slices.BinarySearch(sorted, u.Value)
		return present != u.Removes
	}
	written := map[int64]time.Duration{}
	for _, u := range o.Updates {
		if o.removed[u.Value] && u.Invoke <= r.Op.Complete && shows(u) {
			written[u.Value] = max(written[u.Value], u.Complete)
		}
	}
	return xslices.Filter(o.Updates, func(u *Update) bool {
		by, overwritten := written[u.Value]
		return u.Owed(deadline) && !shows(u) && (!overwritten || u.Invoke > by)
	})
}

// sorted returns the distinct values in ascending order. Elements are usually close together, and a table of those that
// are present is then much faster than comparing them.
func (r *Read) sorted() []int64 {
	const wordBits = 64
	if len(r.Values) == 0 {
		return nil
	}
	least := slices.Min(r.Values)
	words := uint64(slices.Max(r.Values)-least)/wordBits + 1
	if words > uint64(len(r.Values)) {
		return slices.Compact(slices.Sorted(slices.Values(r.Values)))
	}
	present := make([]uint64, words)
	for _, value := range r.Values {
		present[(value-least)/wordBits] |= 1 << ((value - least) % wordBits)
	}
	sorted := make([]int64, 0, len(r.Values))
	for i, word := range present {
		for ; word != 0; word &= word - 1 {
			sorted = append(sorted, least+int64(i*wordBits+bits.TrailingZeros64(word)))
		}
	}
	return sorted
}

// undelivered returns the acknowledged elements of a queue that nobody is known to have taken.
func (o *Object) undelivered(deadline time.Duration) Gap {
	taken := maps.Clone(o.taken)
	var left []*Update
	for _, u := range o.Updates {
		switch {
		case !u.Owed(deadline):
		case taken[u.Value] > 0:
			taken[u.Value]--
		default:
			left = append(left, u)
		}
	}
	if len(left) <= o.unsure {
		return Gap{}
	}
	return Gap{left, len(left) - o.unsure}
}

// Without returns the part of the gap that another gap of the same object does not account for.
func (g Gap) Without(other Gap) Gap {
	if g.Count != len(g.Updates) || other.Count != len(other.Updates) {
		return Gap{g.Updates, max(g.Count-other.Count, 0)}
	}
	drop := xslices.Set(other.Updates, func(u *Update) *Update { return u })
	return g.Except(func(u *Update) bool { return drop[u] })
}

// Except returns what must be missing even if all the excused updates are.
func (g Gap) Except(excused func(*Update) bool) Gap {
	rest := xslices.Filter(g.Updates, func(u *Update) bool { return !excused(u) })
	count := g.Count - (len(g.Updates) - len(rest))
	if count <= 0 {
		return Gap{}
	}
	return Gap{rest, count}
}
