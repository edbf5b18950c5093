package account

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// beginning is when the absence of a value that nobody has written yet took effect.
const beginning = -history.Never

// A sighting says that a register had held a value by some time.
type sighting struct {
	value int64
	at    time.Duration
	by    *history.Operation
}

func (a *Account) see(o *Object, value int64, by *history.Operation) {
	if !a.live {
		o.sightings = append(o.sightings, sighting{value, by.Complete, by})
		return
	}
	if o.seen == nil {
		o.seen = map[int64]time.Duration{}
	}
	if first, ok := o.seen[value]; !ok || by.Complete < first {
		o.seen[value] = by.Complete
	}
}

// firstSeen returns when the value of a write was first seen after its invocation, or history.Never.
func (o *Object) firstSeen(u *Update) time.Duration {
	if at, ok := o.seen[u.Value]; ok && at >= u.Invoke {
		return at
	}
	return o.firstSighting(u).at
}

// WasRead reports whether a read of a register has returned the value of a write.
func (o *Object) WasRead(u *Update) bool { return !u.Removes && o.firstSeen(u) != history.Never }

// FirstObserver returns the operation that first saw the value of a write after its invocation. It returns nil if there
// is none, or in a live account.
func (o *Object) FirstObserver(u *Update) *history.Operation { return o.firstSighting(u).by }

func (o *Object) firstSighting(u *Update) sighting {
	first := sighting{at: history.Never}
	for _, s := range o.sightings {
		if s.value == u.Value && u.Invoke <= s.at && s.at < first.at {
			first = s
		}
	}
	return first
}

// Done returns a time by which an update had taken effect. That is its acknowledgement or, if its outcome is unknown, the
// first read of a value that only it wrote. It is history.Never if there was neither.
func (o *Object) Done(u *Update) time.Duration {
	sameValue := func(other *Update) bool { return other != u && !other.Removes && other.Value == u.Value }
	if u.Complete != history.Never || u.Removes || o.Shape != Register || slices.ContainsFunc(o.Updates, sameValue) {
		return u.Complete
	}
	return o.firstSeen(u)
}

// An origin sums up the updates that a read of a register may have returned.
type origin struct {
	// first is the write that was invoked first. It is nil if there is none, or if the read found nothing.
	first *Update
	// soleUntil is when the next one was invoked, and othersBy when all but the first had completed.
	soleUntil, othersBy time.Duration
	// earliest and latest bound the time at which the returned update was over.
	earliest, latest time.Duration
}

func (r *Read) origin() origin {
	sources := xslices.Filter(r.Object.Updates, func(u *Update) bool { return u.Invoke <= r.Op.Complete && r.Shows(u) })
	switch {
	case len(sources) > 0:
	case len(r.Values) == 0 || r.Object.pruned:
		return origin{earliest: beginning, latest: beginning}
	default: // a phantom read says nothing about the updates
		return origin{earliest: history.Never, latest: history.Never}
	}
	first := slices.MinFunc(sources, func(a, b *Update) int { return cmp.Compare(a.Invoke, b.Invoke) })
	from := origin{soleUntil: history.Never, othersBy: beginning, earliest: history.Never}
	for _, u := range sources {
		from.earliest = min(from.earliest, u.Complete)
		if u.Complete == history.Never {
			from.earliest = min(from.earliest, u.Invoke)
		}
		if u != first {
			from.soleUntil = min(from.soleUntil, u.Invoke)
			from.othersBy = max(from.othersBy, u.Complete)
		}
	}
	from.latest = max(first.Complete, from.othersBy)
	if first.Removes { // the read may also have found the initial state
		from.earliest = beginning
		return from
	}
	seen := r.Object.firstSeen(first)
	from.first = first
	from.earliest = min(from.earliest, seen)
	if seen < from.soleUntil {
		from.latest = max(min(first.Complete, seen), from.othersBy)
	}
	return from
}

// mayBeReplacedBy reports whether u is a compare-and-set that can have replaced one of the writes.
func (from origin) mayBeReplacedBy(u *Update) bool {
	return u.swaps && from.first != nil && u.expected == from.first.Value && from.first.Invoke <= u.Complete
}

// newerWrites returns the owed updates that are newer than what the read returned, whichever update that was.
func (r *Read) newerWrites(deadline time.Duration) []*Update {
	from := r.origin()
	return xslices.Filter(r.Object.Updates, func(u *Update) bool {
		replaced := from.mayBeReplacedBy(u) && u.Complete < from.soleUntil && from.othersBy < u.Invoke
		laterVersion := r.version > 0 && u.version > r.version
		return u.Owed(deadline) && (u.Invoke > from.latest || replaced || laterVersion)
	})
}

// PossiblyLost returns the updates of a register that all the reads may lack. These are more than Compare finds if a
// read returned a value that was written twice or with unknown outcome. It ignores versions.
func PossiblyLost(reads []*Read, deadline time.Duration) []*Update {
	lost := reads[0].Object.Updates
	for _, r := range reads {
		from := r.origin()
		lost = xslices.Filter(lost, func(u *Update) bool {
			return u.Owed(deadline) && (u.Invoke > from.earliest || from.mayBeReplacedBy(u)) && !r.Shows(u)
		})
	}
	return lost
}
