// Package sums looks for a linearization of a history of counters or bank accounts.
//
// Deciding such a history is NP-hard, because each read asks for a subset of the updates with a given
// sum, and an exact search fails on a few dozen updates of unknown outcome. But a correct system's
// history nearly always has a linearization that is easy to find, because every read shows where the
// search has to go next. This package runs a beam search for one, and verifies what it finds by replaying
// it. It can therefore prove that a history is linearizable, but never that it is not.
package sums

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// Outside is the source of an increment, which takes its amount from no account.
const Outside = -1

// A Move takes an amount from one account and adds it to another.
type Move struct {
	From, To int
	Amount   int64
}

// A Step is a read, a move, or a move that was refused for lack of funds.
type Step struct {
	// Call and Return are a closed interval. Return is history.Never for a move that may not have happened.
	Call, Return time.Duration
	// Balances is nil unless the step is a read.
	Balances []int64
	Move
	Refused bool
}

// A History is the steps on a set of accounts. No balance or sum of amounts may exceed 2^60 in size.
type History struct {
	Initial []int64
	// Overdraft lets a move take more than its source holds.
	Overdraft bool
	// Steps are ordered by Call.
	Steps []Step
}

// Linearizable reports whether it finds a linearization before ctx ends. False proves nothing.
func (h *History) Linearizable(ctx context.Context) bool {
	order, found := newSearch(h).run(ctx)
	return found && h.isLinearization(order)
}

// covers reports whether the balances allow a move.
func (h *History) covers(balances []int64, m Move) bool {
	return h.Overdraft || m.From == Outside || balances[m.From] >= m.Amount
}

// observes reports whether a read or a refusal agrees with the balances.
func (h *History) observes(balances []int64, s *Step) bool {
	if s.Refused {
		return !h.covers(balances, s.Move)
	}
	return s.Balances != nil && slices.Equal(balances, s.Balances)
}

func (s *Step) moves() bool { return s.Balances == nil && !s.Refused }

func (m Move) apply(balances []int64) {
	if m.From != Outside {
		balances[m.From] -= m.Amount
	}
	balances[m.To] += m.Amount
}

// isLinearization checks an order of the steps against the definition.
func (h *History) isLinearization(order []int32) bool {
	balances, placed, now := slices.Clone(h.Initial), make([]bool, len(h.Steps)), time.Duration(0)
	for _, i := range order {
		s := &h.Steps[i]
		now = max(now, s.Call)
		switch {
		case placed[i] || s.Return < now:
			return false
		case s.moves() && h.covers(balances, s.Move):
			s.apply(balances)
		case !h.observes(balances, s):
			return false
		}
		placed[i] = true
	}
	for i, s := range h.Steps {
		if !placed[i] && s.Return != history.Never {
			return false
		}
	}
	return true
}
