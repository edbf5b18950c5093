// Package periods cuts out the parts of a run in which the system was healthy. Each part is a run of
// its own, whose violations are also violations of the whole.
package periods

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// BeforeFaults returns the run up to its first fault, and whether it has one.
func BeforeFaults(run *history.Run) (part *history.Run, faulty bool) {
	end := nextFault(run, 0)
	if run.Manifest.Age > 0 { // the nodes that were absent while it aged start after the warm-up
		end = min(end, run.Manifest.Quiet)
	}
	return until(run, run.History.Operations, end), end != history.Never
}

// AfterRecovery returns what the run did to fresh keys from its healthy phase on. If there is no
// such part, it returns the reason. The model must understand all operations.
func AfterRecovery(run *history.Run, model string) (part *history.Run, missing string) {
	fresh := freshOperations[modeltable.Of(model).Fresh]
	begin := run.PhaseBegins(history.Healthy)
	switch {
	case fresh == nil:
		return nil, "this workload has no fresh keys"
	case begin == history.Never:
		return nil, "the run has no healthy phase"
	}
	return until(run, fresh(run.History.Operations, begin), nextFault(run, begin)), ""
}

// disturbances are the events after which a system need not be healthy.
var disturbances = []history.EventType{history.Inject, history.Trouble, history.Crash, history.Members, history.Unrecognized}

// nextFault returns when the first fault after a time began, or history.Never.
func nextFault(run *history.Run, after time.Duration) time.Duration {
	next := history.Never
	for _, e := range run.Events {
		restarted := e.Type == history.Restart && e.Took > 0
		if e.Time < after || !restarted && !slices.Contains(disturbances, e.Type) {
			continue
		}
		next = min(next, e.Time-e.Took)
		if e.Moment != nil {
			next = min(next, e.Time-e.Moment.Delay)
		}
	}
	return next
}

// until returns a run of the operations as if the recording had stopped at a time. It is no trial,
// so only its operations are checked.
func until(run *history.Run, operations []history.Operation, end time.Duration) *history.Run {
	part := &history.Run{Manifest: run.Manifest, History: run.History}
	part.Manifest.Version, part.Manifest.Drivers, part.History.Operations = 0, "", nil
	for _, o := range operations {
		if o.Invoke >= end {
			continue
		}
		if o.Complete >= end {
			o.Complete, o.Outcome, o.Output, o.Error = end, history.Info, history.Value{}, "still open when a fault began"
		}
		part.History.Operations = append(part.History.Operations, o)
	}
	part.Events = xslices.Filter(run.Events, func(e history.Event) bool { return e.Type == history.PhaseBegins && e.Time < end })
	if end != history.Never && part.PhaseBegins(history.Final) == history.Never {
		// Without a final phase after it, the models do not take what is still unread for lost.
		part.Events = append(part.Events, history.Event{Type: history.PhaseBegins, Phase: history.Settling, Time: end})
	}
	return part
}
