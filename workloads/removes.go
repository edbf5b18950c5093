package workloads

import (
	"cmp"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

const (
	// These are percentages of the updates, by default.
	usualRemoves   = 5
	addWinsRemoves = 25
	// A set of fewer elements than smallSet is cheap to read, and clients must read to remove what others added.
	smallSet            = 300
	smallSetReadPercent = 20
	// mostContested is how many of the elements that were added again wait for a remove.
	mostContested = 16
)

// removeShare returns the percentage of updates that are removes. There are none unless it is positive.
func (s Set) removeShare(worker harness.Worker) int {
	switch {
	case worker.Deletes != 0:
		return worker.Deletes
	case s == Set{} && worker.CanDelete && policyOf(worker).Needs(guarantee.Removes):
		return addWinsRemoves
	case s == Set{} && worker.CanDelete:
		return usualRemoves
	}
	return 100 * s.RemovePercent / max(100-cmp.Or(s.ReadPercent, setReadPercent), 1)
}

func policyOf(worker harness.Worker) policy.Policy {
	return policy.Of(*cmp.Or(worker.Claim, &history.Claim{}))
}

func onElement(kind history.Kind, element int64) history.Operation {
	return history.Operation{Kind: kind, Input: history.Ints(element)}
}

// setChanges is what the workers of one set share. Each element is removed at most once and added at most
// twice, so that its last state shows what became of each update.
type setChanges struct {
	mu               sync.Mutex
	removed, readded map[int64]bool
	contested        []history.Operation // acknowledged second adds, the latest last
}

// A setChanger generates one worker's operations on a set with removes.
type setChanger struct {
	worker      harness.Worker
	shared      *setChanges
	readPercent int // of all operations, or 0 for the default
	removes     int // percent of the updates
	// Only some claims say what a second add does: after the element's remove, or concurrently with it.
	restores, contests bool

	last   int64   // the last new element; a worker adds its own residue class
	server string  // through which it has seen the elements
	seen   []int64 // its last read, followed by what it has added since
	size   int     // of its last read
}

func newSetChanger(worker harness.Worker, readPercent, removes int, shared *setChanges) *setChanger {
	claim := policyOf(worker)
	addWins := claim.Needs(guarantee.Removes)
	return &setChanger{
		worker: worker, shared: shared, readPercent: readPercent, removes: removes, last: int64(worker.Index),
		restores: addWins || claim.Linearizable(), contests: addWins,
	}
}

// Next implements harness.Generator.
func (c *setChanger) Next(turn *harness.Turn) (history.Operation, bool) {
	c.shared.mu.Lock()
	defer c.shared.mu.Unlock()
	c.learn(turn.Previous)
	if element, ok := c.toRestore(turn.Previous); ok {
		return onElement(history.Add, element), true
	}
	reads := setReadPercent
	if c.size < smallSet {
		reads = smallSetReadPercent
	}
	switch {
	case c.chance(cmp.Or(c.readPercent, reads)):
		return readAll, true
	case c.chance(c.removes):
		if element, ok := c.toRemove(); ok {
			return onElement(history.Remove, element), true
		}
	case c.contests && c.chance(c.removes/2):
		if element, ok := c.takeSeen(c.shared.readded); ok {
			return onElement(history.Add, element), true
		}
	}
	c.last += int64(c.worker.Of)
	return onElement(history.Add, c.last), true
}

func (c *setChanger) chance(percent int) bool { return c.worker.Rand.IntN(100) < percent }

// learn notes what an operation, which may be nil, has shown. After an error, the node may have restarted.
func (c *setChanger) learn(o *history.Operation) {
	if o == nil {
		return
	}
	if o.Outcome != history.OK || o.Server() != c.server {
		c.server, c.seen = o.Server(), c.seen[:0]
	}
	switch {
	case o.Outcome != history.OK:
	case o.Kind == history.ReadAll:
		c.seen = append(c.seen[:0], o.Output.Ints()...)
		c.size = len(c.seen)
	case o.Kind == history.Add && c.shared.readded[o.Input.At(0)]:
		recent := c.shared.contested[max(0, len(c.shared.contested)-mostContested+1):]
		c.shared.contested = append(recent, *o)
	case o.Kind == history.Add:
		c.seen = append(c.seen, o.Input.At(0))
	}
}

// toRestore sometimes returns the element that the worker has just removed.
func (c *setChanger) toRestore(previous *history.Operation) (int64, bool) {
	if !c.restores || previous == nil || previous.Kind != history.Remove || previous.Outcome != history.OK || !c.chance(20) {
		return 0, false
	}
	element := previous.Input.At(0)
	return element, takeOnce(c.shared.readded, element)
}

// toRemove prefers an element that was just added again through another node, which may be cut off.
func (c *setChanger) toRemove() (int64, bool) {
	for _, add := range slices.Backward(c.shared.contested) {
		element := add.Input.At(0)
		if !c.shared.removed[element] && add.Server() != c.server && slices.Contains(c.seen, element) {
			return element, takeOnce(c.shared.removed, element)
		}
	}
	return c.takeSeen(c.shared.removed)
}

// takeSeen marks and returns an element that the worker has seen. It is sometimes the latest, whose add the
// update may overtake.
func (c *setChanger) takeSeen(taken map[int64]bool) (int64, bool) {
	const attempts = 4
	for range min(attempts, len(c.seen)) {
		i := len(c.seen) - 1
		if c.chance(75) {
			i = c.worker.Rand.IntN(len(c.seen))
		}
		if takeOnce(taken, c.seen[i]) {
			return c.seen[i], true
		}
	}
	return 0, false
}

// takeOnce marks the element, and reports whether it was unmarked.
func takeOnce(taken map[int64]bool, element int64) bool {
	was := taken[element]
	taken[element] = true
	return !was
}
