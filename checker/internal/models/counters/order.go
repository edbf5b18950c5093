package counters

import (
	"cmp"
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/models/sums"
	"github.com/rashomon-io/rashomon/harness/history"
)

// findsOrder reports whether package sums finds a linearization in half of the time that is left.
func (c *Counter) findsOrder(ctx context.Context) bool {
	ctx, cancel := court.Share(ctx, 2)
	defer cancel()
	h := sums.History{Initial: []int64{0}}
	for _, a := range c.additions {
		h.Steps = append(h.Steps, sums.Step{Call: a.call, Return: a.ret, Move: sums.Move{From: sums.Outside, Amount: a.amount}})
	}
	for _, r := range c.reads {
		h.Steps = append(h.Steps, sums.Step{Call: r.Invoke, Return: r.Complete, Balances: []int64{r.value}})
	}
	slices.SortStableFunc(h.Steps, func(a, b sums.Step) int { return cmp.Compare(a.Call, b.Call) })
	return h.Linearizable(ctx)
}

// offerBounds ends the reason of a counter for which both searches have given up.
const offerBounds = `. Its reads are within the bounds that Jepsen checks; pass --claim "` + history.CounterBounds + `" to check only those`

// order decides a counter whose reads are within their bounds.
func (c *Counter) order(ctx context.Context, memory *court.Memory, answer *model.Answer) (model.Confirmed, error) {
	const why = "increments are unequal"
	if c.findsOrder(ctx) {
		answer.Decided(model.Search, why, c.key)
		return model.Confirmed{}, nil
	}
	answer.Decided(model.Porcupine, why, c.key)
	confirmed, err := c.search(ctx, memory)
	c.undecided = err != nil
	return confirmed, err
}
