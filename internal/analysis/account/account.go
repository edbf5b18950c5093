// Package account says which acknowledged updates a read lacks, for every built-in workload.
//
// It splits operations into updates and reads of objects (operations.go). An object is a register, a collection of
// elements, a sum or a queue, and each of these has one rule for what a read lacks (gaps.go). The harness repeats the
// final reads while they lack anything. The checker compares the last ones: what all of them lack is lost, and a
// replica that lacks more has diverged (compare.go).
package account

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A Shape says how an object's updates combine.
type Shape int

// The shapes of objects.
const (
	Unwritten  Shape = iota
	Register         // an update replaces the value
	Collection       // a set, a list or a log
	Sum              // a counter, or the balances of a bank
	Queue
	mixed // updates of several shapes, so nothing is known
)

// Rules are what the operations alone do not say.
type Rules struct {
	// Versioned means that a register's reads and updates output a version.
	Versioned bool
	// Balances are those of a bank at the start. If they are nil, a read of a bank lacks nothing.
	Balances []int64
}

// An Update is a change of one object that did not fail.
type Update struct {
	Op *history.Operation // nil in a live account
	// Complete is history.Never if the outcome is unknown.
	Invoke, Complete time.Duration
	// Value is the value, the element or the amount.
	Value int64
	// Removes marks the delete of a register's value or of an element.
	Removes bool

	idle     bool // a delete that reported that there was nothing to remove
	swaps    bool // it replaced the value expected
	expected int64
	version  int64 // 0 if unknown
	from, to int32 // the accounts of a transfer; from is -1 in an increment
}

// Owed reports whether the update was acknowledged before the deadline, so that reads should contain it.
func (u *Update) Owed(deadline time.Duration) bool { return u.Complete < deadline && !u.idle }

// A Read is what one successful operation showed of an object.
type Read struct {
	Op     *history.Operation
	Object *Object
	// Values are a register's value, if it has one, the elements, or the sums. They must not be changed.
	Values []int64
	// Partial means that the read may have left elements out.
	Partial bool

	version int64 // 0 if unknown
}

// A Name identifies an object. Key is that of its operations. Part is set if those work on several objects, as
// transactions do.
type Name struct{ Key, Part string }

// An Object has the updates and reads of one register, collection, sum or queue, in the order in which they were added.
type Object struct {
	Name
	Shape   Shape
	Updates []*Update
	Reads   []*Read // none in a live account

	sightings []sighting              // of a register
	seen      map[int64]time.Duration // a live account keeps only the first sighting of each value
	pruneAt   int                     // the number of updates at which a live register is next pruned
	pruned    bool

	removed map[int64]bool // the elements that have a removal

	start     []int64 // of the sums; a live account adds acknowledged updates to it
	largest   int64   // amount
	bank      bool
	decreases bool
	fromShare bool // start is relative to an equal share of a bank's total

	taken  map[int64]int // how often each element was dequeued
	unsure int           // the number of dequeues with unknown outcome
}

// An Account holds the objects of a history. It is not safe for concurrent use.
type Account struct {
	// Objects are in the order of their first use.
	Objects []*Object

	rules Rules
	from  time.Duration // earlier reads are not kept
	live  bool
	named map[Name]*Object
	pages map[pager]*pages
	added []*Read // by the current call of Add
}

// New returns an account that keeps every update and read, with pointers to their operations.
func New(rules Rules) *Account {
	return &Account{rules: rules, named: map[Name]*Object{}, pages: map[pager]*pages{}}
}

// NewFrom is like New, but neither keeps nor returns the reads that were invoked before a time.
func NewFrom(rules Rules, from time.Duration) *Account {
	a := New(rules)
	a.from = from
	return a
}

// NewLive returns an account for a running trial, which is asked only about reads that follow all updates. It keeps an
// Update for each element and each unknown outcome, and a few for each register. It assumes that a bank's accounts
// start with equal balances.
func NewLive() *Account {
	a := New(Rules{})
	a.live = true
	return a
}

func (a *Account) object(name Name) *Object {
	o := a.named[name]
	if o == nil {
		o = &Object{Name: name}
		a.named[name] = o
		a.Objects = append(a.Objects, o)
	}
	return o
}

func (a *Account) update(op *history.Operation, part string, shape Shape, u Update) {
	o := a.object(Name{op.Key, part})
	if o.Shape != Unwritten && o.Shape != shape {
		o.Shape = mixed
		return
	}
	o.Shape = shape
	u.Invoke, u.Complete = op.Invoke, op.Complete
	if op.Outcome != history.OK {
		u.Complete = history.Never
	}
	if !a.live {
		u.Op = op
	}
	switch {
	case shape == Sum:
		a.addToSum(o, &u)
		return
	case shape == Collection && u.Removes:
		if o.removed == nil {
			o.removed = map[int64]bool{}
		}
		o.removed[u.Value] = true
	case shape == Register && a.live && len(o.Updates) > o.pruneAt:
		o.prune()
	}
	o.Updates = append(o.Updates, &u)
}

func (a *Account) read(part string, r Read) {
	o := a.object(Name{r.Op.Key, part})
	r.Object = o
	if len(r.Values) == 1 && (o.Shape == Register || o.Shape == Unwritten) {
		a.see(o, r.Values[0], r.Op)
	}
	if r.Op.Invoke < a.from {
		return
	}
	kept := new(r)
	if !a.live {
		o.Reads = append(o.Reads, kept)
	}
	a.added = append(a.added, kept)
}

// prune forgets the writes that an acknowledged one has certainly overwritten.
func (o *Object) prune() {
	var latest time.Duration
	for _, u := range o.Updates {
		if u.Owed(history.Never) {
			latest = max(latest, u.Invoke)
		}
	}
	o.Updates = slices.DeleteFunc(o.Updates, func(u *Update) bool {
		if u.Complete >= latest {
			return false
		}
		o.pruned = true
		delete(o.seen, u.Value)
		return true
	})
	o.pruneAt = 2 * len(o.Updates)
}

// OnlyGrows reports whether the object is a counter without negative increments.
func (o *Object) OnlyGrows() bool { return o.Shape == Sum && !o.bank && !o.decreases }

// HasRemoval reports whether some client tried to remove the element from a collection.
func (o *Object) HasRemoval(element int64) bool { return o.removed[element] }
