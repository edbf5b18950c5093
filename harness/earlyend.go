package harness

import (
	"context"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/course"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// An earlyEnd ends the quiet and faults phases before their time: when most nodes have
// crashed, or at the first violation of a trial that fails fast.
type earlyEnd struct {
	clean  context.Context // ends for one of those reasons, or with the trial
	stream *checker.Stream // nil unless the history is checked while it is recorded
	stops  []func()
}

// watchForEarlyEnd must be called before the load starts.
func (d *deployment) watchForEarlyEnd(ctx context.Context, recorder *recording.Recorder) *earlyEnd {
	t := d.trial
	clean, end := context.WithCancelCause(ctx)
	e := &earlyEnd{clean: clean, stops: []func(){func() { end(nil) }}}
	if !t.isVirtual() {
		e.stops = append(e.stops, concurrently.Start(ctx, func(ctx context.Context) {
			if course.AwaitCollapse(ctx, d.watch.Crashes(), d.members, t.partialCheck()) {
				end(course.ErrCollapsed)
			}
		}))
	}
	if t.watched {
		var reporting sync.WaitGroup
		e.stops = append(e.stops, reporting.Wait)
		e.stream = t.Workload.(Streamer).Stream()
		recorder.Observe(&watching{e.stream, func(first violated) {
			if t.FailFast {
				end(first)
			} else { // The recorder must not wait for a blocked terminal.
				reporting.Go(func() { t.tell("%s", first.progressLine(t.policy)) })
			}
		}})
	}
	return e
}

// stop returns when all that watches has ended.
func (e *earlyEnd) stop() {
	for _, stop := range slices.Backward(e.stops) {
		stop()
	}
}

// A watching looks for violations in the history of a trial while that is made, and tells of the
// first one.
type watching struct {
	*checker.Stream
	tell func(violated) // nil once it has been
}

// A violated is why a load is stopped, if that fails fast.
type violated struct{ *checker.Alarm }

func (v violated) Error() string { return "first violation: " + v.Alarm.String() }

// progressLine says whether the claim allows the anomaly, because the line would otherwise announce a failure.
func (v violated) progressLine(claim policy.Policy) string {
	if claim.Allows(v.Anomaly) {
		return v.Error() + "; the claim allows such anomalies"
	}
	return v.Error()
}

// Complete implements runfiles.Observer.
func (w *watching) Complete(op *history.Operation) {
	w.Stream.Complete(op)
	if alarm := w.Alarm(); alarm != nil && w.tell != nil {
		w.tell(violated{alarm})
		w.tell = nil
	}
}
