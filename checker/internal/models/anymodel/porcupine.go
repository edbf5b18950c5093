package anymodel

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/search"
)

// An entry is the input of an operation for Porcupine, which passes nothing else to the model that would identify it.
type entry struct {
	input   any
	unknown bool // whether its outcome is
	// lastStep numbers its last step among those of all entries. It is 0 if that step was not possible.
	lastStep int64
}

// whole asks Porcupine about all operations, as they are. If they are valid, it also returns an order of them, as
// indices of Problem.Operations.
func (r *runner) whole(memory *court.Memory) (search.Answer, []int) {
	initial := r.model.Init()
	if r.incomparable(initial) {
		return search.Answer{Err: r.stopped}, nil
	}
	operations, entries := slices.Clone(r.Operations), make([]entry, len(r.Operations))
	for i, o := range r.Operations {
		entries[i] = entry{input: o.Input, unknown: r.never(o.Output)}
		operations[i].Input = &entries[i]
		if entries[i].unknown {
			operations[i].Return = math.MaxInt64
		}
	}
	var steps int64
	model := porcupine.Model{
		Init: func() any { return initial },
		// This is [runner.certain], without the look at the context that Ask makes anyway. A step may take only nanoseconds.
		StepContext: func(_ context.Context, state, input, output any) (bool, any) {
			e := input.(*entry)
			after, possible := r.take(state, e.input, output)
			if !possible {
				e.lastStep = 0
				return e.unknown && r.stopped == nil, state
			}
			steps++
			e.lastStep = steps
			return true, after
		},
		Equal: r.model.Equal, Hash: r.model.Hash,
	}
	explained, err := court.Ask(r.ctx, memory, model, operations, r.sizes.Estimate)
	switch err = cmp.Or(err, r.stopped); {
	case err != nil:
		return search.Answer{Err: err}, nil
	case explained:
		return search.Answer{Verdict: search.Valid}, orderOf(entries)
	}
	return search.Answer{Verdict: search.Invalid}, nil
}

// orderOf returns the complete order that Porcupine has found. It never tries an operation that is in its present order, so
// the last step of each is the one that has put it there. Porcupine can report its orders itself, but then passes over the
// whole order whenever it backtracks.
func orderOf(entries []entry) (order []int) {
	for i, e := range entries {
		if e.lastStep > 0 {
			order = append(order, i)
		}
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(entries[a].lastStep, entries[b].lastStep) })
	return order
}
