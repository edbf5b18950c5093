package harness

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
)

// A trial outlasts a claimed bound only up to these limits.
const (
	maxOutlasted        = time.Minute
	maxOutlastedVirtual = time.Hour
)

// outlasted returns the claim's longest bound with the given need, or 0 if the trial does not wait for it.
func (t *Trial) outlasted(need guarantee.Needs) time.Duration {
	bound, limit := t.policy().Bound(need), maxOutlasted
	if t.isVirtual() {
		limit = maxOutlastedVirtual
	}
	if bound > limit || t.Timeouts.Settle != 0 {
		return 0
	}
	return bound
}

// hasTimeFor reports whether a wait leaves time for the final reads before the test's deadline.
func (t *Trial) hasTimeFor(wait time.Duration) bool {
	return t.isVirtual() || t.atMost(wait, finalReserve+checkReserve+closeReserve) >= wait
}

// outlastBounds waits until the final reads can break the claim's bounds, unless the user has fixed the timing. The
// load must have stopped, and the first updates must have been acknowledged by the given time.
func (f finalReads) outlastBounds(ctx context.Context, firstUpdates time.Duration) {
	t := f.trial
	wait := max(t.outlasted(guarantee.CalmForBound), firstUpdates+t.outlasted(guarantee.OldUpdates)-f.load.Recorder.Now())
	if t.restartsAtEnd() { // which would otherwise excuse the loss of the last updates
		wait = max(wait, t.outlasted(guarantee.FaultsApart))
	}
	if wait <= 0 || !t.automatic.duration || !t.hasTimeFor(wait) {
		return
	}
	if wait > progressEvery && !t.isVirtual() {
		t.tell("waiting %v, so that the final reads can test the claimed bound …", wait.Round(time.Second))
	}
	concurrently.Sleep(ctx, wait)
}

// boundsPassed returns the time from which a read that lacks an update breaks the claim's bounds, or 0 if the trial
// does not wait for that. Since is a time after the last update and the last fault.
func (f finalReads) boundsPassed(since time.Duration, disagree bool) (passed time.Duration) {
	if bound := f.trial.outlasted(guarantee.OldUpdates); bound > 0 {
		passed = since + bound
	}
	if bound := f.trial.outlasted(guarantee.CalmForBound); bound > 0 && disagree {
		resumed, _ := f.load.Situation.TCPResumed()
		passed = max(passed, max(since, resumed)+bound)
	}
	if !f.trial.hasTimeFor(passed - f.load.Recorder.Now()) {
		return 0
	}
	return passed
}
