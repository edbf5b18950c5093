// Package settle decides whether a system has settled after a trial's load has stopped: whether the
// final reads show every acknowledged update, and whether the nodes agree.
//
// Package account says what a read lacks, as it does for the checker. Only a workload's own kinds of
// operations have a rule here, which need not be exact: to wait in vain costs time, and nothing else.
package settle

import (
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

// DefaultTimeout is how long the final reads are repeated without progress, unless the trial sets that.
const DefaultTimeout = 10 * time.Second

// A Tracker follows the operations of a trial. Its methods may be called concurrently.
type Tracker struct {
	kinds  history.Kinds
	pinned bool

	mu      sync.Mutex
	account *account.Account
	objects map[string]*customObject
	custom  customValues
	newest  acknowledgements

	round    *round                // nil between rounds
	covered  map[account.Name]bool // the keys that the last complete round read, and whether each was amiss
	lagging  map[string]bool       // likewise its nodes
	progress map[reader]*progress
	answers  map[question]int // the fewest different answers in any round

	latest, frozen map[question]map[uint64]bool // the digests of the last round, and of the last before Freeze
}

// NewTracker returns a tracker for a workload whose own kinds of operations are those given. If
// pinned is set, every round goes through the same nodes, unless one of them does not answer.
func NewTracker(kinds history.Kinds, pinned bool) *Tracker {
	return &Tracker{kinds: kinds, pinned: pinned, account: account.NewLive(), objects: map[string]*customObject{}, progress: map[reader]*progress{}, answers: map[question]int{}}
}

// Observe takes note of a completed operation of a worker.
func (t *Tracker) Observe(worker int, o *history.Operation) {
	meaning := t.kinds.OfOperation(o)
	own, custom := t.kinds[o.Kind]
	custom = custom && o.Kind != history.Transact && own != kvop.Kinds[o.Kind]
	t.mu.Lock()
	defer t.mu.Unlock()
	if r := t.round; r != nil {
		r.once = r.once || !consumes(o.Kind, custom) && !repeatable(o.Kind, meaning)
		r.drains = r.drains || consumes(o.Kind, custom)
	}
	if o.Outcome == history.OK && meaning.Updates {
		t.newest.add(o)
	}
	switch {
	case o.Outcome == history.Fail:
	case !custom && t.objects[o.Key] == nil:
		for _, read := range t.account.Add(worker, o) {
			t.read(worker, read)
		}
	case meaning.Updates || meaning.Grants:
		if t.objects[o.Key] == nil {
			t.objects[o.Key] = &customObject{}
		}
		t.objects[o.Key].update(o, t.custom.written(o))
	case meaning.Reads && o.Outcome == history.OK:
		values := account.Scalars(o.Output)
		t.custom.read(values)
		t.readCustom(worker, o, values)
	}
}

// consumes reports whether a final operation takes elements or events, so that it may be repeated but must be recorded.
func consumes(kind history.Kind, custom bool) bool {
	return kind == history.Dequeue || !custom && (kind == kv.Watch || kind == kv.Events)
}

// repeatable reports whether a final operation may be issued again, and its result be compared
// with those of other nodes.
func repeatable(kind history.Kind, meaning history.Meaning) bool {
	if kind == history.Decisions || kind == history.Poll { // each node or consumer has its own
		return false
	}
	return meaning.Reads && !meaning.Updates && !meaning.Grants
}
