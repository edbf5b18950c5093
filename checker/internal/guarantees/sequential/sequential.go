// Package sequential decides sequential consistency (Lamport, "How to make a
// multiprocessor computer that correctly executes multiprocess programs", IEEE Trans.
// Computers C-28(9), 1979) of registers: is there an order of all operations, of all
// registers, that has those of each session in their order, and in which each finds what
// was left behind by the last write before it? A History can replace the order of the sessions
// with any other precedence, which is how package sessions checks values that repeat.
//
// # Complexity
//
// Unlike linearizability it does not hold of several registers if it holds of each, and it
// is NP-complete even where it is known which write each read saw (Gibbons & Korach,
// "Testing shared memories", SIAM J. Comput. 26(4), 1997, theorem 4.9). The method is therefore
// an exact search (search.go) with a budget. Where that is too slow, a beam search (beam.go) may
// still find an order.
//
// # Parts
//
// A part of a history is closed if it has, with each operation, every write that the operation
// may have observed. An order of the whole history is also one of each closed part, so a closed
// part without an order refutes the history. A compare-and-set that lacks such a write stays in
// the part as a plain write, and a read can stay as a write of the value that it returned. If the
// whole history is too hard, Decide tries each register alone, and the parts that observe only
// rarely written values.
//
// # Unknown outcomes
//
// A write or compare-and-set of unknown outcome precedes nothing, and may be left out.
package sequential

import (
	"cmp"
	"context"
	"errors"
	"math"

	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/checker/internal/models/search"
)

// An Operation is what one says about its register; Call and Ret say when it was, which
// does not matter but to guess an order, and that nobody knows its outcome.
type Operation struct {
	register.Step
	Session, Register int32
}

// A History are the operations of all registers, those of each session in their order.
// Every register starts with register.Nothing, which operations may write again.
type History struct {
	Operations []Operation
	Values     []int // of each register
	// Precedence returns what must precede what in a part of the history, given the indices of
	// its operations and the operations themselves. Nil means InSessions.
	Precedence func(indices []int32, operations []Operation) Precedence
}

// An Answer is what Decide found.
type Answer struct {
	Verdict search.Verdict
	// Order is the order that was found, if the verdict is Valid.
	Order []int32
	// Witness are operations that no order explains, in the order of the history, as few as
	// were found. It is a closed part.
	Witness []int32
	// Operations are those of the Witness, changed where they count as plain writes.
	Operations []Operation
	Precedence Precedence // among Operations
	// Err says why the verdict is Unknown: ErrBudget or the context's error.
	Err error
}

// ErrBudget means that the search ended before it had seen all orders.
var ErrBudget = errors.New("the search for an ordering exhausted its budget")

// The efforts of a search, in operations and conditions examined. A unit takes some 20 ns.
const (
	effortPerOperation = 400
	leastEffort        = 1 << 18
	fullEffort         = 1 << 28
)

// fewSources is how many writes a rare value has at most.
const fewSources = 8

// Decide looks for an order, within ctx.
func Decide(ctx context.Context, h History) Answer {
	whole := wholeOf(h)
	answer := whole.decide(ctx, 0)
	if answer.Verdict != search.Unknown {
		return answer
	}
	if order, ok := whole.guess(ctx, narrowBeams); ok {
		return Answer{Verdict: search.Valid, Order: order}
	}
	for _, some := range append(whole.byRegister(), whole) {
		for _, most := range []int{1, fewSources, math.MaxInt} {
			relaxed := some.observingRare(most)
			if relaxed.equal(whole) || most != math.MaxInt && relaxed.equal(some) || ctx.Err() != nil {
				continue
			}
			if answer := relaxed.decide(ctx, 0); answer.Verdict == search.Invalid {
				return answer
			}
		}
	}
	if order, ok := whole.guess(ctx, wideBeams); ok {
		return Answer{Verdict: search.Valid, Order: order}
	}
	return whole.decide(ctx, fullEffort)
}

// A shape is the width and scale of a beam.
type shape struct{ width, scale int }

var (
	narrowBeams = []shape{{64, 8}}
	wideBeams   = []shape{{256, 16}, {256, 64}, {1024, 8}, {2048, 24}}
)

// guess returns the order that one of the beams finds, with fullEffort for all of them.
func (p part) guess(ctx context.Context, shapes []shape) (order []int32, ok bool) {
	g, effort := newGraph(p.operations, p.precedence()), fullEffort
	guesses := [][]int32{g.byTime(), g.byHeight()}
	for _, s := range shapes {
		for _, guess := range guesses {
			if b := newBeam(g, guess, s.width, s.scale); b.run(ctx, &effort) {
				return b.order(), true
			}
		}
	}
	return nil, false
}

// decide searches with an effort in proportion to the size of the part, plus some extra.
func (p part) decide(ctx context.Context, extra int) Answer {
	verdict, operations := p.search(ctx, extra)
	switch verdict {
	case search.Valid:
		return Answer{Verdict: search.Valid, Order: operations}
	case search.Invalid:
		witness := p.witness(ctx, operations)
		return Answer{Verdict: search.Invalid, Witness: witness.of, Operations: witness.operations, Precedence: witness.precedence()}
	}
	return Answer{Err: cmp.Or(ctx.Err(), ErrBudget)}
}

// search tries each guess at the order with half of the effort. It also returns the order, or
// the operations that the proof mentions if there is none.
func (p part) search(ctx context.Context, extra int) (search.Verdict, []int32) {
	g := newGraph(p.operations, p.precedence())
	effort := leastEffort + effortPerOperation*len(g.nodes) + extra
	for _, guess := range []func() []int32{g.byHeight, g.byTime} {
		s := newSearch(g, guess())
		switch s.run(ctx, effort/2) {
		case search.Valid:
			return search.Valid, s.order()
		case search.Invalid:
			return search.Invalid, s.core()
		case search.Unknown:
		}
	}
	return search.Unknown, nil
}
