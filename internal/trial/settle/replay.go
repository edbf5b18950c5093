package settle

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// OneRound returns the run as if its last round of final operations had been the first and
// only one, except that it also has the dequeues with which earlier rounds took an element. A replay
// repeats that round by itself. The violations are moved to the new times, and a
// read of an earlier round in a witness becomes the same read of the remaining one.
func OneRound(run *history.Run, violations []anomaly.Violation) (*history.Run, []anomaly.Violation) {
	settling, final := run.PhaseBegins(history.Settling), run.PhaseBegins(history.Final)
	if settling > final || settling == history.Never {
		return run, violations
	}
	if final == history.Never { // the repetition was cut short, so the first round is the final one
		changed := *run
		changed.Events = slices.Clone(run.Events)
		i := slices.IndexFunc(run.Events, func(e history.Event) bool { return e.Phase == history.Settling })
		changed.Events[i] = history.Event{Type: history.PhaseBegins, Phase: history.Final, Time: settling}
		return &changed, violations
	}
	moved := func(at time.Duration) time.Duration { return at - min(max(at, settling), final) + settling }
	repeated := func(o history.Operation) bool {
		return settling <= o.Invoke && o.Invoke < final && (o.Kind != history.Dequeue || o.Output.IsNone())
	}
	move := func(operations []history.Operation) []history.Operation {
		for i := range operations {
			operations[i].Invoke, operations[i].Complete = moved(operations[i].Invoke), moved(operations[i].Complete)
		}
		return operations
	}
	changed := *run
	changed.History.Operations = move(slices.DeleteFunc(slices.Clone(run.History.Operations), repeated))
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
				violations[i].Omissions = slices.DeleteFunc(slices.Clone(violations[i].Omissions), func(gap anomaly.Omission) bool { return gap.Operation == j })
			}
		}
		violations[i].Witness, violations[i].Time = move(witness), moved(violations[i].Time)
	}
	return &changed, violations
}

// ShortTimeout returns a settle timeout that is enough for a system that behaves as it did in the
// run: the time for which it was seen to catch up, and a tenth of the run's own timeout.
func ShortTimeout(run *history.Run) time.Duration {
	timeout, final := cmp.Or(run.Manifest.Timeouts.Settle, DefaultTimeout), run.PhaseBegins(history.Final)
	i := slices.IndexFunc(run.Events, func(e history.Event) bool { return e.Phase == history.Settling })
	if i < 0 || final == history.Never {
		return timeout
	}
	catchingUp := final - run.Events[i].Time
	if run.Events[i].Detail != "" { // it did not settle, so the wait ended with a timeout without progress
		catchingUp = max(0, catchingUp-timeout)
	}
	return min(timeout, catchingUp+max(timeout/10, time.Millisecond))
}
