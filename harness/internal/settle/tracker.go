// Package settle decides whether a system has settled after a trial's load has stopped: whether the
// final reads show every acknowledged update, and whether the nodes agree.
//
// The result only decides how long the harness repeats the final reads. Verdicts come from the
// checker, so the rules here need not be exact: to wait in vain costs time, and nothing else.
package settle

import (
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// DefaultTimeout is how long the final reads are repeated without progress, unless the trial sets that.
const DefaultTimeout = 10 * time.Second

// A Tracker follows the operations of a trial. It keeps 8 bytes for each element of a set, log or
// list, and a few values for each other key. Its methods may be called concurrently.
type Tracker struct {
	kinds  history.Kinds
	pinned bool

	mu      sync.Mutex
	objects map[string]*object
	custom  customValues

	round    *round          // nil between rounds
	covered  map[string]bool // the keys that the last complete round read, and whether each was amiss
	lagging  map[string]bool // likewise its nodes
	progress map[reader]*progress
	answers  map[question]int // the fewest different answers in any round

	latest, frozen map[question]map[uint64]bool // the digests of the last round, and of the last before Freeze
}

// NewTracker returns a tracker for a workload whose own kinds of operations are those given. If
// pinned is set, every round goes through the same nodes, unless one of them does not answer.
func NewTracker(kinds history.Kinds, pinned bool) *Tracker {
	return &Tracker{kinds: kinds, pinned: pinned, objects: map[string]*object{}, progress: map[reader]*progress{}, answers: map[question]int{}}
}

// Observe takes note of a completed operation of a worker.
func (t *Tracker) Observe(worker int, o *history.Operation) {
	meaning := t.kinds.OfOperation(o)
	_, custom := t.kinds[o.Kind]
	t.mu.Lock()
	defer t.mu.Unlock()
	if r := t.round; r != nil {
		r.once, r.drains = r.once || !repeatable(o.Kind, meaning), r.drains || o.Kind == history.Dequeue
	}
	switch {
	case o.Outcome == history.Fail:
	case o.Kind == history.Transact:
		t.transact(worker, o)
	case custom && (meaning.Updates || meaning.Grants):
		t.object(o.Key).update(o, t.custom.written(o))
	case o.Kind == history.Dequeue:
		t.object(o.Key).dequeue(o)
		if t.round != nil && o.Outcome == history.OK {
			t.round.drained[o.Key] = true
		}
	case meaning.Updates && !meaning.Grants:
		t.object(o.Key).apply(o)
	case meaning.Reads && o.Outcome == history.OK && (custom || t.round != nil || o.Kind == history.Read):
		values := leaves(o.Output)
		if custom {
			t.custom.read(values)
		} else if b := t.objects[o.Key]; b != nil && o.Kind == history.Read {
			b.saw(lastOf(values), o.Complete)
		}
		t.read(worker, o, values, custom)
	}
}

// repeatable reports whether a final operation may be issued again, and its result be compared
// with those of other nodes.
func repeatable(kind history.Kind, meaning history.Meaning) bool {
	switch kind {
	case history.Dequeue:
		return true
	case history.Decisions, history.Poll: // each node or consumer has its own
		return false
	}
	return meaning.Reads && !meaning.Updates && !meaning.Grants
}

func (t *Tracker) object(key string) *object {
	o := t.objects[key]
	if o == nil {
		o = &object{}
		t.objects[key] = o
	}
	return o
}

// transact splits a transaction into its reads, appends and writes.
func (t *Tracker) transact(worker int, o *history.Operation) {
	all := steps(o)
	for i, s := range all {
		overwritten := slices.ContainsFunc(all[i+1:], func(later step) bool { return later.does == "w" && later.key == s.key })
		switch {
		case s.does == "r" && o.Outcome == history.OK:
			t.read(worker, &history.Operation{Kind: history.Transact, Key: s.key, Node: o.Node}, s.values, false)
		case s.does == "append" && o.Outcome == history.OK:
			t.object(s.key).elements = append(t.object(s.key).elements, s.values...)
		case s.does == "w" && !overwritten:
			t.object(s.key).overwrite(o, lastOf(s.values))
		}
	}
}
