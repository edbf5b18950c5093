package harness

import (
	"context"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// A warmUp is the quiet phase. It measures the healthy system under the load.
type warmUp struct {
	length     time.Duration // unless it has to be extended
	operations int           // as in Trial
	clients    int           // without the observers; zero if there are only drivers
	leaderOnly string        // names the setting for a system in which only the leader serves

	load     *clientload.Load
	leaders  *leaderWatch
	measured *measurements
	logf     func(format string, arguments ...any)
}

// run returns an error if the system has shown no sign of life, because faults would then show nothing.
func (w warmUp) run(ctx context.Context) error {
	w.load.Wait(ctx, w.length, w.operations)
	if w.clients > 0 {
		if err := w.extend(ctx); err != nil {
			return err
		}
		w.calibrate()
	}
	return w.leaders.awaitFirst(ctx)
}

// extend lets the load go on until it has had enough answers. It returns an error if there is none.
func (w warmUp) extend(ctx context.Context) error {
	const step = 10 * time.Millisecond
	calibration, clock := w.load.Calibration, w.load.Recorder
	planned := clock.Now()
	state := func(now time.Duration) pacing.WarmUp {
		counts := w.load.Counts()
		return pacing.WarmUp{Now: now, Planned: planned, Completed: counts.All(), Answered: counts.Answered, Pending: w.load.Pending()}
	}
	if first := state(planned); first.Silent() && ctx.Err() == nil {
		w.logf("none of the first %d operations got an answer, for example %s; extending the warm-up …", first.Completed, w.load.Counts().Example)
	}
	for now := planned; ctx.Err() == nil && calibration.Extends(state(now)); now = clock.Now() {
		usedUp := !w.load.Wait(ctx, step, w.operations) && w.load.Counts().Answered > 0
		if usedUp || w.load.Finished() {
			break
		}
		w.measured.quiet = max(w.measured.quiet, clock.Now().Round(time.Millisecond))
	}
	if state(clock.Now()).Silent() && ctx.Err() == nil {
		counts := w.load.Counts()
		return fmt.Errorf("none of the %d operations in the warm-up got an answer: %d failed and %d have an unknown outcome, for example %s; "+
			"check the client, the setup of the cluster, and the timeout of %v",
			counts.All(), counts.Failed, counts.Unknown, counts.Example, calibration.Timeout())
	}
	return nil
}

// calibrate fixes the timeout and the rate.
func (w warmUp) calibrate() {
	if only := w.load.Ledger.OnlyServer(); only != "" {
		w.logf("only %s answers requests; if only the leader serves, set %s", only, w.leaderOnly)
	}
	calibration := w.load.Calibration
	calibration.Finish(w.clients)
	timeout, rate := calibration.Timeout(), calibration.Rate()
	if timeout != w.measured.timeout || rate != w.measured.rate {
		w.logf("the system responds slowly; using a timeout of %v and a rate of %g operations/s", timeout, rate)
	}
	w.measured.timeout = timeout
	w.measured.rate = rate
}
