package sums

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

// draw returns a few steps on a counter or three accounts. They ran in some order, and then one read may be changed.
func draw(r *rand.Rand) *History {
	h := &History{Initial: [][]int64{{0}, {3, 3, 3}}[r.IntN(2)], Overdraft: r.IntN(4) == 0}
	balances, lowest := slices.Clone(h.Initial), int64(1-4*r.IntN(2))
	for now := range time.Duration(2 + r.IntN(7)) {
		s := Step{Call: max(0, now-time.Duration(r.IntN(4))), Return: now + time.Duration(r.IntN(4))}
		s.Move = Move{Outside, 0, lowest + r.Int64N(6)}
		if len(balances) > 1 {
			s.Move = Move{r.IntN(3), r.IntN(3), 1 + r.Int64N(4)}
		}
		switch {
		case r.IntN(5) < 2:
			s.Move, s.Balances = Move{}, slices.Clone(balances)
			if r.IntN(6) == 0 {
				Move{len(balances) - 2, 0, 1}.apply(s.Balances)
			}
		case !h.covers(balances, s.Move):
			s.Refused = true
		case r.IntN(4) > 0:
			s.apply(balances)
		default:
			s.Return = history.Never
			if r.IntN(2) == 0 {
				s.apply(balances)
			}
		}
		h.Steps = append(h.Steps, s)
	}
	slices.SortStableFunc(h.Steps, func(a, b Step) int { return int(a.Call - b.Call) })
	return h
}

// hasOrder tries every order of the steps.
func hasOrder(h *History, balances []int64, left []Step) bool {
	if !slices.ContainsFunc(left, func(s Step) bool { return s.Return != history.Never }) {
		return true
	}
	for i, s := range left {
		after, covered := slices.Clone(balances), h.Overdraft || s.From == Outside || balances[s.From] >= s.Amount
		switch {
		case slices.ContainsFunc(left, func(other Step) bool { return other.Return < s.Call }),
			s.Balances != nil && !slices.Equal(s.Balances, balances), s.Balances == nil && s.Refused == covered:
			continue
		case s.Balances == nil && !s.Refused:
			s.apply(after)
		}
		if hasOrder(h, after, slices.Delete(slices.Clone(left), i, i+1)) {
			return true
		}
	}
	return false
}

func TestAgreesWithBruteForce(t *testing.T) {
	valid, found, all := 0, 0, 5*script.Histories(t)
	for seed := range uint64(all) {
		h := draw(rand.New(rand.NewPCG(seed, 43)))
		got, want := h.Linearizable(t.Context()), hasOrder(h, h.Initial, h.Steps)
		if got && !want {
			t.Fatalf("seed %d: found an order of %+v, which has none", seed, h)
		} else if got {
			found++
		}
		if want {
			valid++
		}
	}
	t.Logf("found %d of the %d orders that %d histories have", found, valid, all)
	if valid == all || found < valid*97/100 {
		t.Error("too few histories are invalid, or too few orders were found")
	}
}

func TestReplayRejectsWrongOrders(t *testing.T) {
	h := &History{Initial: []int64{1, 0}, Steps: []Step{
		{Call: 0, Return: 5, Move: Move{0, 1, 1}},
		{Call: 0, Return: 1, Move: Move{1, 0, 1}},
		{Call: 2, Return: 5, Balances: []int64{1, 0}},
	}}
	if !h.isLinearization([]int32{0, 1, 2}) {
		t.Error("the right order is rejected")
	}
	for problem, order := range map[string][]int32{
		"overdraft": {1, 0, 2}, "real time": {2, 0, 1}, "missing step": {0, 1}, "repeated step": {0, 1, 0, 1, 2}, "wrong balances": {0, 2, 1},
	} {
		if h.isLinearization(order) {
			t.Errorf("an order is accepted despite its %s", problem)
		}
	}
}
