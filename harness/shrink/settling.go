package shrink

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// withoutSettling returns the run as if its last round of final operations had been the first and
// only one. A replay repeats that round by itself. The violations are moved to the new times, and a
// read of an earlier round in a witness becomes the same read of the remaining one.
func withoutSettling(run *history.Run, violations []anomaly.Violation) (*history.Run, []anomaly.Violation) {
	settling, final := run.PhaseBegins(history.Settling), run.PhaseBegins(history.Final)
	if settling >= final || final == history.Never {
		return run, violations
	}
	moved := func(at time.Duration) time.Duration { return at - min(max(at, settling), final) + settling }
	repeated := func(o history.Operation) bool { return settling <= o.Invoke && o.Invoke < final }
	move := func(operations []history.Operation) []history.Operation {
		for i := range operations {
			operations[i].Invoke, operations[i].Complete = moved(operations[i].Invoke), moved(operations[i].Complete)
		}
		return operations
	}
	changed := withOperations(run, move(slices.DeleteFunc(slices.Clone(run.History.Operations), repeated)))
	changed.Events = slices.DeleteFunc(slices.Clone(run.Events), func(e history.Event) bool { return e.Phase == history.Settling })
	for i := range changed.Events {
		changed.Events[i].Time = moved(changed.Events[i].Time)
	}
	violations = slices.Clone(violations)
	for i := range violations {
		witness := slices.Clone(violations[i].Witness)
		for j, w := range witness {
			if !repeated(w) {
				continue
			}
			same := func(o history.Operation) bool {
				return o.Invoke >= final && o.Node == w.Node && o.Kind == w.Kind && o.Key == w.Key
			}
			if k := slices.IndexFunc(run.History.Operations, same); k >= 0 {
				witness[j] = run.History.Operations[k]
			}
		}
		violations[i].Witness, violations[i].Time = move(witness), moved(violations[i].Time)
	}
	return changed, violations
}
