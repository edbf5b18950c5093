package probing

import (
	"math"

	"github.com/rashomon-io/rashomon/harness/history"
)

// StoredPosition returns how far a node's replicated log or snapshot extends, and requires of
// other nodes what the log records as committed. An incomplete log counts as caught up,
// because the check of the logs already reports it.
func StoredPosition(steps []history.Step, complete bool) Position {
	var last, snapshot, committed uint64
	for _, step := range steps {
		switch step.Type {
		case history.Started, history.Appended:
			last = step.Index
		case history.Truncated:
			last = min(last, max(step.Index, 1)-1)
		case history.Compacted:
			snapshot = max(snapshot, step.Index)
		case history.Committed:
			committed = max(committed, step.Index)
		case history.Cut:
			complete = false
		case history.Voted, history.Led:
		}
	}
	if !complete {
		return Position{Index: math.MaxUint64}
	}
	stored := max(last, snapshot)
	return Position{Index: stored, Required: min(stored, committed)}
}
