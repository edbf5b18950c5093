package final

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// OutlastBounds waits until the final reads can break the claim's bounds. The first updates must have been acknowledged
// by the given time. restarts says whether all nodes will be restarted after the reads.
func (f Reads) OutlastBounds(ctx context.Context, firstUpdates time.Duration, restarts bool) {
	untilOld := firstUpdates + f.Limits.Outlasted(guarantee.OldUpdates) - f.Load.Recorder.Now()
	wait := max(f.Limits.Outlasted(guarantee.CalmForBound), untilOld)
	if restarts { // which would otherwise excuse the loss of the last updates
		wait = max(wait, f.Limits.Outlasted(guarantee.FaultsApart))
	}
	f.idle(ctx, wait)
}

// AwaitRepeats gives the system time to repeat its work, if the claim forbids that.
func (f Reads) AwaitRepeats(ctx context.Context) {
	if f.Limits.Policy.Needs(guarantee.NoRepeats) {
		f.idle(ctx, f.Limits.Repeats())
	}
}

// idle waits without sending requests, if the trial has time for that.
func (f Reads) idle(ctx context.Context, wait time.Duration) {
	if wait <= 0 {
		return
	}
	if !f.Limits.Affords(wait) {
		f.Logf("not waiting %v to test the claimed bound; increase go test's -timeout", wait.Round(time.Second))
		return
	}
	if wait > limits.Silence && !f.Limits.Virtual {
		f.Logf("waiting %v, so that the final reads can test the claimed bound …", wait.Round(time.Second))
	}
	concurrently.Sleep(ctx, wait)
}

// boundsPassed returns the time from which a read that lacks an update breaks the claim's bounds, or 0 if the trial
// does not wait for that. Since is a time after the last update and the last fault.
func (f Reads) boundsPassed(since time.Duration, disagree bool) (passed time.Duration) {
	if bound := f.Limits.Outlasted(guarantee.OldUpdates); bound > 0 {
		passed = since + bound
	}
	if bound := f.Limits.Outlasted(guarantee.CalmForBound); bound > 0 && disagree {
		resumed, _ := f.Load.Situation.TCPResumed()
		passed = max(passed, max(since, resumed)+bound)
	}
	if !f.Limits.Affords(passed - f.Load.Recorder.Now()) {
		return 0
	}
	return passed
}
