package harness

import (
	"context"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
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
			if awaitCollapse(ctx, d.watch.recent, d.members, t.partialCheck()) {
				end(errCollapsed)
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
