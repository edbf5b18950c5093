package harness

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/live"
)

// A progressClock says by real time when a simulated trial should show its progress. It shares only a flag with
// the simulation, because a lock or a channel would let real time reorder the simulation's goroutines.
type progressClock struct{ due atomic.Bool }

// start must be called outside the simulation.
func (c *progressClock) start() (stop func()) {
	const refresh = 500 * time.Millisecond
	return concurrently.Start(context.Background(), func(ctx context.Context) {
		for wait := limits.Silence; concurrently.Sleep(ctx, wait); wait = refresh {
			c.due.Store(true)
		}
	})
}

// showProgress describes the load until stop is called. The lines are made in the trial's own time, whether or not
// they are shown.
func (s *site) showProgress(load *clientload.Load) (stop func()) {
	describe := load.Progress(s.trial.Target, len(s.trial.needs()) > 0)
	shown := ""
	return live.To(s.trial.Progress).Show(func() string {
		line := describe()
		if !s.trial.isVirtual() || s.progress.due.Swap(false) {
			shown = line
		}
		return shown
	})
}
