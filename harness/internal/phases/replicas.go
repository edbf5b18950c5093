package phases

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/course"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// CaughtUp implements harness.Stage.CaughtUp. Without applied indices, a node gets as much time as one that lags at the end of the trial.
func (c *Replicas) CaughtUp(node cluster.Node, ago, calm time.Duration) bool {
	samples := c.Prober.Sampler.Samples()
	if !slices.ContainsFunc(samples, func(s history.Sample) bool { return s.Node == node && s.Applied > 0 }) {
		return calm >= c.Waits.Limits().CatchUp(true) && c.Load.Serves(node, ago)
	}
	margin := 2 * c.Prober.Sampler.Interval // until the samples show all that the node had stored
	return calm >= margin && probing.Overtook(samples, node, c.Load.Recorder.Now()-ago+margin)
}

// updatePoll is the pause between two tests for an acknowledged update.
const updatePoll = 100 * time.Millisecond

// Replicas compares the replicas with each other.
type Replicas struct {
	Prober *probing.Prober
	Load   *clientload.Load
	Waiter *recovery.Waiter
	Waits  *limits.Waits
	Course *course.Course

	awaited bool
	catchUp *history.CatchUp // nil if it cannot be observed
}

// AwaitCatchUp waits for the replicas and compares their members. Later calls return the same result at once.
func (c *Replicas) AwaitCatchUp(ctx context.Context) *history.CatchUp {
	if !c.awaited {
		c.awaited = true
		c.catchUp = c.Prober.AwaitCatchUp(ctx)
		c.compareMembers(ctx, c.catchUp)
	}
	return c.catchUp
}

// SeemToHang reports whether some nodes have not served or not caught up in time.
func (c *Replicas) SeemToHang(ctx context.Context) bool {
	catchUp := c.AwaitCatchUp(ctx)
	someLag := catchUp != nil && len(catchUp.Behind) > 0
	return someLag || c.Waiter.Failed()
}

// compareMembers checks that the replicas that have caught up list the same members, and keeps the
// first disagreement. It applies only to trials that change the members of a system whose catch-up
// can be observed.
func (c *Replicas) compareMembers(ctx context.Context, catchUp *history.CatchUp) {
	if c.Load.Members.Fixed() || catchUp == nil || c.Prober.Disagreed() {
		return
	}
	if !c.Load.UpdatedSince(c.Course.Healed) {
		return // Without a leader, the lists may differ.
	}
	c.Prober.CompareMembers(ctx, catchUp, c.Waits.Probe())
}

// compareMembersBeforeRetry is compareMembers for changes that were requested only once. Requesting
// them again would overwrite what a failed attempt has left on a node.
func (c *Replicas) compareMembersBeforeRetry(ctx context.Context) {
	if !c.Load.Members.HasAbandoned() {
		return
	}
	deadline := c.Course.Healed + c.Waits.Recovery()
	for !c.Load.UpdatedSince(c.Course.Healed) {
		if c.Course.Now() >= deadline || !concurrently.Sleep(ctx, updatePoll) {
			return
		}
	}
	c.compareMembers(ctx, c.Prober.AwaitCatchUp(ctx))
}
