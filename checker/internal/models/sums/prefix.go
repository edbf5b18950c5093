package sums

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// An index has what the search computes once about a history.
type index struct {
	*History
	// moves are the distinct moves, ordered by firstAccount. class is each step's index there, and unknown
	// lists each class's steps of unknown outcome, by call.
	moves   []Move
	class   []int32
	unknown [][]int32
	// largest is the greatest size of an amount of unknown outcome.
	largest  int64
	allReads int
	// grows is set for a single counter without negative increments. It has each value only once, until
	// the lastCall of a read of that value at least.
	grows    bool
	lastCall map[int64]time.Duration
}

func newIndex(h *History) *index {
	x := &index{History: h, class: make([]int32, len(h.Steps)), grows: len(h.Initial) == 1, lastCall: map[int64]time.Duration{}}
	for _, s := range h.Steps {
		if s.Balances != nil {
			x.allReads, x.lastCall[s.Balances[0]] = x.allReads+1, s.Call
		} else if s.moves() {
			x.moves, x.grows = append(x.moves, s.Move), x.grows && s.Amount >= 0
		}
	}
	byAccount := func(a, b Move) int { // large amounts first, because small ones fill more gaps later
		return cmp.Or(cmp.Compare(a.firstAccount(), b.firstAccount()), cmp.Compare(b.Amount, a.Amount), cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
	}
	slices.SortFunc(x.moves, byAccount)
	x.moves = slices.Compact(x.moves)
	x.unknown = make([][]int32, len(x.moves))
	for i, s := range h.Steps {
		class, _ := slices.BinarySearchFunc(x.moves, s.Move, byAccount)
		x.class[i] = int32(class)
		if s.Return == history.Never {
			x.unknown[class], x.largest = append(x.unknown[class], int32(i)), max(x.largest, s.Amount, -s.Amount)
		}
	}
	return x
}

// A prefix is the beginning of a linearization. Extending it makes a new one.
//
// A step is enabled if no step outside of the prefix returned before its call. Reads and refusals join the
// prefix as soon as they are enabled and agree with the balances, since that rules out no continuation.
type prefix struct {
	order    *link
	balances []int64
	// The steps before enabled are enabled. Those outside of the prefix are in open, ordered by return.
	// Moves of unknown outcome go from there to old when they are no longer recent.
	enabled int32
	open    []int32
	old     []oldMoves // ordered by class, and shared between prefixes
	reads   int        // in the prefix
	// hash identifies the set of steps, and cost adds up the costs of the moves.
	hash uint64
	cost int64
	// earlier is a shorter prefix to which the search can return, or nil.
	earlier *prefix
}

// A link is the last step of an order.
type link struct {
	before *link
	step   int32
}

// oldMoves counts the unused moves of unknown outcome in a class.
type oldMoves struct{ class, count int32 }

// recentSteps is how many calls, besides four for each open step, make a move of unknown outcome old.
const recentSteps = 32

// empty returns the prefix without moves.
func (x *index) empty() *prefix {
	p := &prefix{balances: x.Initial}
	x.settle(p)
	return p
}

// cost is lower for moves that are likelier to be part of a linearization. Of two prefixes with as many
// reads, the one with more moves has probably skipped a read. A move that must happen is a likelier
// explanation than one of unknown outcome, especially an old one.
//
// A counter that grows cannot skip a read. What it takes from moves of unknown outcome, it leaves less
// room for the others.
func (x *index) cost(c choice) int64 {
	switch step := &x.Steps[c.step]; {
	case x.grows && step.Return == history.Never:
		return step.Amount
	case x.grows:
		return 0
	case c.isOld:
		return 8
	case step.Return == history.Never:
		return 3
	}
	return 1
}

// extend returns p followed by an open or an old move.
func (x *index) extend(p *prefix, c choice) *prefix {
	next, step := *p, &x.Steps[c.step]
	next.balances = slices.Clone(p.balances)
	next.open = append(make([]int32, 0, len(p.open)+4), p.open...)
	if c.isOld {
		next.old = changeCount(p.old, x.class[c.step], -1)
	} else {
		next.open = slices.DeleteFunc(next.open, func(i int32) bool { return i == c.step })
	}
	next.cost += x.cost(c)
	step.apply(next.balances)
	next.order, next.hash = &link{p.order, c.step}, p.hash+x.hash(c.step)
	x.settle(&next)
	return &next
}

// hash is a step's part of a prefix's hash. Moves of unknown outcome in one class are interchangeable.
func (x *index) hash(step int32) uint64 {
	if x.Steps[step].Return == history.Never {
		step = x.unknown[x.class[step]][0]
	}
	z := (uint64(step) + 1) * 0x9e3779b97f4a7c15
	z = (z ^ z>>32) * 0xbf58476d1ce4e5b9
	return z ^ z>>29
}

// changeCount returns a copy of old with a change to the count of one class.
func changeCount(old []oldMoves, class, change int32) []oldMoves {
	old = slices.Clone(old)
	at, found := slices.BinarySearchFunc(old, class, func(o oldMoves, class int32) int { return int(o.class - class) })
	if !found {
		return slices.Insert(old, at, oldMoves{class, change})
	}
	old[at].count += change
	if old[at].count == 0 {
		return slices.Delete(old, at, at+1)
	}
	return old
}

// settle enables steps, and adds the reads and refusals that agree with the balances.
func (x *index) settle(p *prefix) {
	p.open = slices.DeleteFunc(p.open, func(i int32) bool { return x.observe(p, i) })
	for ; int(p.enabled) < len(x.Steps) && x.Steps[p.enabled].Call <= x.deadline(p); p.enabled++ {
		if i := p.enabled; !x.observe(p, i) {
			at := len(p.open)
			for at > 0 && x.Steps[p.open[at-1]].Return > x.Steps[i].Return {
				at--
			}
			p.open = slices.Insert(p.open, at, i)
		}
	}
}

// age makes the moves of unknown outcome old that were called long before the end of a new prefix.
func (x *index) age(p *prefix) {
	known := slices.IndexFunc(p.open, func(i int32) bool { return x.Steps[i].Return == history.Never })
	recent := p.enabled - recentSteps - 4*int32(known)
	p.open = slices.DeleteFunc(p.open, func(i int32) bool {
		isOld := i < recent && x.Steps[i].Return == history.Never
		if isOld {
			p.old = changeCount(p.old, x.class[i], 1)
		}
		return isOld
	})
}

// observe adds a step to the prefix if it is a read or a refusal that agrees with the balances.
func (x *index) observe(p *prefix, step int32) bool {
	s := &x.Steps[step]
	if !x.observes(p.balances, s) {
		return false
	}
	p.order, p.hash = &link{p.order, step}, p.hash+x.hash(step)
	if s.Balances != nil {
		p.reads++
	}
	return true
}

// deadline returns the first return of a step outside of the prefix, or history.Never if it is complete.
func (x *index) deadline(p *prefix) time.Duration {
	if len(p.open) == 0 {
		return history.Never
	}
	return x.Steps[p.open[0]].Return
}

// orderOf returns the steps of a prefix. Of each class, it uses the moves of unknown outcome that were called first.
func (x *index) orderOf(p *prefix) []int32 {
	var order []int32
	for l := p.order; l != nil; l = l.before {
		order = append(order, l.step)
	}
	slices.Reverse(order)
	used := make([]int, len(x.moves))
	for at, i := range order {
		if class := x.class[i]; x.Steps[i].Return == history.Never {
			order[at] = x.unknown[class][used[class]]
			used[class]++
		}
	}
	return order
}
