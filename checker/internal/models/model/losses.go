package model

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
)

// Losses is a set of lost updates. An operation counts once, however many objects it updated and however many proofs
// there are of its loss. The zero value is empty.
type Losses struct {
	// Updates are those that can be identified, in the order in which they were added.
	Updates []LostUpdate

	index map[operationID]int      // into Updates
	least map[string]counts.Bounds // by key
}

// A LostUpdate is an operation that is lost, or may be.
type LostUpdate struct {
	Op history.Operation
	// Value is the value, the element or the amount. There is none if the update Deletes a key.
	Value   int64
	Deletes bool
	// At is when the update was acknowledged, or when a read first returned its element.
	At      time.Duration
	Certain bool
}

// An operationID is equal for copies of an operation, such as those that are unpacked from a history.
type operationID struct {
	key, input       string
	kind             history.Kind
	process          int
	invoke, complete time.Duration
}

// LossOf returns the certain loss of an update whose last input, if it has any, is its value.
func LossOf(o *history.Operation, at time.Duration) LostUpdate {
	u := LostUpdate{Op: *o, At: at, Deletes: o.Kind == history.Delete, Certain: true}
	if n := o.Input.Len(); n > 0 {
		u.Value = o.Input.At(n - 1)
	}
	return u
}

// Add adds updates. One that is added again is certain if it was so either time.
func (l *Losses) Add(updates ...LostUpdate) {
	for _, u := range updates {
		id := operationID{u.Op.Key, u.Op.Input.String(), u.Op.Kind, u.Op.Process, u.Op.Invoke, u.Op.Complete}
		if i, ok := l.index[id]; ok {
			l.Updates[i].Certain = l.Updates[i].Certain || u.Certain
			continue
		}
		if l.index == nil {
			l.index = map[operationID]int{}
		}
		l.index[id] = len(l.Updates)
		l.Updates = append(l.Updates, u)
	}
}

// AtLeast records a proof that a key lost some number of updates, which may be the same ones as those of other proofs.
func (l *Losses) AtLeast(key string, lost counts.Bounds) {
	if l.least == nil {
		l.least = map[string]counts.Bounds{}
	}
	l.least[key] = greater(l.least[key], lost)
}

func greater(a, b counts.Bounds) counts.Bounds {
	certain := max(a.Certain, b.Certain)
	return counts.Bounds{Certain: certain, Possible: max(certain, a.Possible, b.Possible)}
}

// Count returns the size of the set.
func (l *Losses) Count() (total counts.Bounds) {
	byKey := map[string]counts.Bounds{}
	for _, u := range l.Updates {
		lost := byKey[u.Op.Key]
		lost.Possible++
		if u.Certain {
			lost.Certain++
		}
		byKey[u.Op.Key] = lost
	}
	for key, least := range l.least {
		byKey[key] = greater(byKey[key], least)
	}
	for _, lost := range byKey {
		total.Add(lost)
	}
	return total
}
