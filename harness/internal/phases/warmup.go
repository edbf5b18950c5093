// Package phases has the phases of a trial that follow the load: the warm-up, the recovery and the final phase, with the
// checks that they make. The faults phase is in package harness, beside the Stage on which a nemesis plays.
package phases

import (
	"context"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// A WarmUp is the quiet phase. It measures the healthy system under the load.
type WarmUp struct {
	Length     time.Duration // unless it has to be extended
	Operations int           // as in Trial
	Clients    int           // without the observers; zero if there are only drivers
	LeaderOnly string        // names the setting for a system in which only the leader serves

	Load     *clientload.Load
	Leaders  *LeaderWatch
	Measured *limits.Measurements
	Logf     func(format string, arguments ...any)
}

// Run returns an error if the system has shown no sign of life, because faults would then show nothing.
func (w WarmUp) Run(ctx context.Context) error {
	w.Load.Wait(ctx, w.Length, w.Operations)
	if w.Clients > 0 {
		if err := w.extend(ctx); err != nil {
			return err
		}
		w.calibrate()
	}
	return w.Leaders.awaitFirst(ctx)
}

// extend lets the load go on until it has had enough answers. It returns an error if there is none.
func (w WarmUp) extend(ctx context.Context) error {
	const step = 10 * time.Millisecond
	calibration, clock := w.Load.Calibration, w.Load.Recorder
	planned := clock.Now()
	state := func(now time.Duration) pacing.WarmUp {
		counts := w.Load.Counts()
		return pacing.WarmUp{Now: now, Planned: planned, Completed: counts.All(), Answered: counts.Answered, Pending: w.Load.Pending()}
	}
	if first := state(planned); first.Silent() && ctx.Err() == nil {
		w.Logf("none of the first %d operations got an answer, for example %s; extending the warm-up …", first.Completed, w.Load.Counts().Example)
	}
	for now := planned; ctx.Err() == nil && calibration.Extends(state(now)); now = clock.Now() {
		usedUp := !w.Load.Wait(ctx, step, w.Operations) && w.Load.Counts().Answered > 0
		if usedUp || w.Load.Finished() {
			break
		}
		w.Measured.Quiet = max(w.Measured.Quiet, clock.Now().Round(time.Millisecond))
	}
	if state(clock.Now()).Silent() && ctx.Err() == nil {
		counts := w.Load.Counts()
		return fmt.Errorf("none of the %d operations in the warm-up got an answer: %d failed and %d have an unknown outcome, for example %s; "+
			"check the client, the setup of the cluster, and the timeout of %v",
			counts.All(), counts.Failed, counts.Unknown, counts.Example, calibration.Timeout())
	}
	return nil
}

// calibrate fixes the timeout and the rate.
func (w WarmUp) calibrate() {
	if only := w.Load.Ledger.OnlyServer(); only != "" {
		w.Logf("only %s answers requests; if only the leader serves, set %s", only, w.LeaderOnly)
	}
	calibration := w.Load.Calibration
	calibration.Finish(w.Clients)
	timeout, rate := calibration.Timeout(), calibration.Rate()
	if timeout != w.Measured.Timeout || rate != w.Measured.Rate {
		w.Logf("the system responds slowly; using a timeout of %v and a rate of %g operations/s", timeout, rate)
	}
	w.Measured.Timeout = timeout
	w.Measured.Rate = rate
}
