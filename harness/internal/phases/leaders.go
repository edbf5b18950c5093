package phases

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/leading"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// A LeaderWatch records who leads during a trial.
type LeaderWatch struct {
	Watcher *leading.Watcher // nil if the trial does not need that
	Stop    func()           // may be called again
	Load    *clientload.Load
	Waits   *limits.Waits
}

// awaitFirst returns an error if leaders are watched and there is none.
func (w *LeaderWatch) awaitFirst(ctx context.Context) error {
	if w.Watcher == nil {
		return nil
	}
	return w.Watcher.AwaitFirst(ctx, w.Waits.Recovery())
}

// end waits for a single leader after the faults that were healed at the given time, unless the system has not
// recovered. A deposed leader may say that it leads for as long as the bound, so only a later answer counts.
func (w *LeaderWatch) end(ctx context.Context, healed time.Duration, recovered bool) {
	defer w.Stop()
	if w.Watcher == nil || !recovered {
		return
	}
	waits := w.Waits.Limits()
	since := w.Load.Recorder.Now()
	bound := waits.Outlasted(guarantee.Leaders)
	if lastHealed := w.Load.Situation.LastHealed(); lastHealed > 0 && waits.Affords(bound) {
		since = max(since, lastHealed+bound)
	}
	w.Watcher.AwaitOne(ctx, healed, since, w.Waits.Recovery())
}
