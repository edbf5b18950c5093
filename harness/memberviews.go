package harness

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// updatePoll is the pause between two tests for an acknowledged update.
const updatePoll = 100 * time.Millisecond

// compareMembers checks that the replicas that have caught up list the same members, and keeps the
// first disagreement. It applies only to trials that change the members of a system whose catch-up
// can be observed. Without a leader the lists may differ, so an update must have been acknowledged
// since healing.
func (r *run) compareMembers(ctx context.Context, catchUp *history.CatchUp) {
	if r.members.Fixed() || catchUp == nil || r.prober.Disagreed() || !r.load.UpdatedSince(r.healed) {
		return
	}
	if !r.limits().Fits(r.recoveryTimeout(), limits.ForFinalReads) {
		return // a shorter wait would prove nothing
	}
	r.prober.CompareMembers(ctx, catchUp, r.probeTimeout())
}

// compareMembersBeforeRetry is compareMembers for changes that were requested only once. Requesting
// them again would overwrite what a failed attempt has left on a node.
func (r *run) compareMembersBeforeRetry(ctx context.Context) {
	if !r.members.HasAbandoned() {
		return
	}
	deadline := r.healed + r.limits().AtMost(r.recoveryTimeout(), r.Recovery+limits.ForFinalReads)
	for !r.load.UpdatedSince(r.healed) {
		if r.recorder.Now() >= deadline || !concurrently.Sleep(ctx, updatePoll) {
			return
		}
	}
	r.compareMembers(ctx, r.prober.AwaitCatchUp(ctx))
}
