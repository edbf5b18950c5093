package typedmodel

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
)

// maxObservers is how many later operations are searched for one that saw an update.
const maxObservers = 1000

// prune removes operations of unknown outcome that no verdict depends on, because each can double the time of a search.
// Those are the declared reads, and any others without which their partition is valid: an order without them is one
// in which they never took effect. If their effects are predictable, those that can have none go too.
func (r *recorded) prune(ctx context.Context, predictable bool, options checker.Options) {
	limit := cmp.Or(options.Budget.Time, checker.DefaultBudget.Time) / 4
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	options.Budget.Witness, options.Drawing = -1, ""
	options.Budget.Time = limit / time.Duration(min(2*max(len(r.parts), 1), 10)) // so that one attempt does not use up the time of all
	for i, part := range r.parts {
		var idle map[int]bool
		if predictable && r.ReadOnly == nil {
			idle = r.withoutEffect(ctx, part)
		}
		// A conditional operation, such as a dequeue, does nothing in the initial state, so seemsObserved misses it.
		var few, conditional, unseen []porcupine.Operation
		for j, o := range part {
			switch {
			case idle[j], isUnknown(o.Output) && isRead(o.Input):
			case !isUnknown(o.Output) || r.seemsObserved(ctx, o, part):
				few = append(few, o)
			case r.changesInitial(ctx, o):
				unseen = append(unseen, o)
			default:
				conditional = append(conditional, o)
			}
		}
		valid := func(operations []porcupine.Operation) bool {
			return checker.Check(ctx, &history.Run{}, r.adapted([][]porcupine.Operation{operations}), options).Verdict == checker.Valid
		}
		switch {
		case len(conditional) > 0 && valid(few):
			r.parts[i] = few
		case len(unseen) > 0 && valid(slices.Concat(few, conditional)):
			r.parts[i] = slices.Concat(few, conditional)
		default:
			r.parts[i] = slices.Concat(few, conditional, unseen)
		}
	}
}

func (r *recorded) changesInitial(ctx context.Context, o porcupine.Operation) (changes bool) {
	_ = try(func() { // the check reports a panic
		initial := r.states[0]
		changes = slices.ContainsFunc(r.step(ctx, initial, o.Input, o.Output), func(next any) bool { return !r.model.Equal(next, initial) })
	})
	return changes
}

// maxStates limits the states, and maxOperations the size of a partition, for which withoutEffect has an answer.
const maxStates, maxOperations = 100, 500

// withoutEffect returns the indices of the operations of unknown outcome that change none of the states to which the
// partition's operations can lead, in any order. It returns none if there are too many such states to try.
func (r *recorded) withoutEffect(ctx context.Context, part []porcupine.Operation) map[int]bool {
	idle := map[int]bool{}
	for i, o := range part {
		if isUnknown(o.Output) {
			idle[i] = true
		}
	}
	if len(idle) == 0 || len(part) > maxOperations {
		return nil
	}
	states := slices.Clone(r.model.Init())
	err := try(func() { // A model need not expect every order.
		for i := 0; i < len(states) && len(states) <= maxStates && ctx.Err() == nil; i++ {
			for j, o := range part {
				for _, next := range r.step(ctx, states[i], o.Input, o.Output) {
					if r.model.Equal(next, states[i]) {
						continue
					}
					delete(idle, j)
					if !r.model.has(states, next) {
						states = append(states, next)
					}
				}
			}
		}
	})
	if err != nil || len(states) > maxStates || ctx.Err() != nil {
		return nil
	}
	return idle
}

// seemsObserved reports whether an acknowledged operation is possible after the update, but not in the initial state.
func (r *recorded) seemsObserved(ctx context.Context, update porcupine.Operation, part []porcupine.Operation) (observed bool) {
	_ = try(func() { // the check reports a panic
		initial := r.states[0]
		after, observers := r.step(ctx, initial, update.Input, update.Output), 0
		for _, o := range part {
			if len(after) == 0 || observed || observers == maxObservers || ctx.Err() != nil {
				return
			}
			if o.Return >= update.Call && !isUnknown(o.Output) {
				possible := func(state any) bool { return len(r.step(ctx, state, o.Input, o.Output)) > 0 }
				observers, observed = observers+1, slices.ContainsFunc(after, possible) && !possible(initial)
			}
		}
	})
	return observed
}
