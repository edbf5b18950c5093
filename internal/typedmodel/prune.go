package typedmodel

import (
	"cmp"
	"context"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/xslices"
)

// pruned is the kind of an operation of unknown outcome that is taken to have had no effect.
const pruned history.Kind = "pruned"

// maxObservers is how many later operations are searched for one that saw an update.
const maxObservers = 1000

// prune moves operations of unknown outcome that no verdict depends on to a last partition, because each can double
// the time of a search. Those are the declared reads, and any others without which their partition is valid: an order
// without them is one in which they never took effect.
func (r *recorded) prune(ctx context.Context, parts [][]porcupine.Operation, options checker.Options) [][]porcupine.Operation {
	limit := cmp.Or(options.Budget.Time, checker.DefaultBudget.Time) / 4
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	options.Budget.Witness, options.Unknown = -1, isUnknown
	var moved []porcupine.Operation
	for i, part := range parts {
		var few, unseen []porcupine.Operation
		for _, o := range part {
			switch {
			case isUnknown(o.Output) && r.ReadOnly != nil && r.ReadOnly(r.input(o.Input)):
				moved = append(moved, o)
			case isUnknown(o.Output) && !r.seemsObserved(ctx, o, part):
				unseen = append(unseen, o)
			default:
				few = append(few, o)
			}
		}
		if len(parts) > 1 {
			options.Budget.Time = limit / 10 // so that one partition does not use up the time of all
		}
		if len(unseen) > 0 && checker.CheckOperations(ctx, r.sets(), few, options).Verdict == checker.Valid {
			moved, unseen = append(moved, unseen...), nil
		}
		parts[i] = append(few, unseen...)
	}
	for i := range moved {
		call := moved[i].Input.(checker.Call)
		call.Kind = pruned
		moved[i].Input = call
	}
	return xslices.Filter(append(parts, moved), func(part []porcupine.Operation) bool { return len(part) > 0 })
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
