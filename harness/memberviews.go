package harness

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
)

// compareMembers checks that the replicas that have caught up list the same members, and keeps the
// first disagreement. It applies only to trials that change the members of a system whose catch-up
// can be observed. Without a leader the lists may differ, so an update must have been acknowledged
// since healing.
func (r *run) compareMembers(ctx context.Context, catchUp *history.CatchUp) {
	if r.members.found == nil || catchUp == nil || r.memberViews != nil || !r.updatedSince(r.healed) {
		return
	}
	if timeout := r.recoveryTimeout(); r.atMost(timeout, finalReserve+closeReserve+checkReserve) < timeout {
		return // a shorter wait would prove nothing
	}
	excluded := func(node cluster.Node) bool {
		behind := slices.ContainsFunc(catchUp.Behind, func(lag history.Lag) bool { return lag.Node == node })
		return behind || r.members.mayEnd(node) || !r.isRunningMember(node)
	}
	read := func(ctx context.Context, node cluster.Node) ([]cluster.Node, error) {
		ctx, cancel := context.WithTimeout(ctx, r.probeTimeout())
		defer cancel()
		return within(ctx, r, "the target's Members", func(ctx context.Context) ([]cluster.Node, error) {
			return r.Target.Members(ctx, r.members, node)
		})
	}
	r.memberViews = probing.Agreement{
		Nodes: slices.DeleteFunc(r.cluster.Nodes(), excluded), Read: read, Now: r.recorder.Now, Timeout: r.recoveryTimeout(),
	}.Run(ctx)
}

// compareMembersBeforeRetry is compareMembers for changes that were requested only once. Requesting
// them again would overwrite what a failed attempt has left on a node.
func (r *run) compareMembersBeforeRetry(ctx context.Context) {
	if !r.members.hasAbandoned() {
		return
	}
	deadline := r.healed + r.atMost(r.recoveryTimeout(), r.Recovery+finalReserve+closeReserve+checkReserve)
	for !r.updatedSince(r.healed) {
		if r.recorder.Now() >= deadline {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(changePause):
		}
	}
	r.compareMembers(ctx, r.awaitCatchUp(ctx))
}

// updatedSince reports whether an update that was invoked after the moment has been acknowledged.
func (r *run) updatedSince(moment time.Duration) bool {
	return slices.ContainsFunc(r.load.seats, func(s *seat) bool { return s.lately.updates.answeredSince(moment) })
}
