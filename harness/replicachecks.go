package harness

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// updatePoll is the pause between two tests for an acknowledged update.
const updatePoll = 100 * time.Millisecond

// replicaChecks compare the replicas with each other after the faults.
type replicaChecks struct {
	prober *probing.Prober
	load   *clientload.Load
	waiter *recovery.Waiter
	waits  *waits
	course *course

	awaited bool
	catchUp *history.CatchUp // nil if it cannot be observed
}

// awaitCatchUp waits for the replicas and compares their members. Later calls return the same result at once.
func (c *replicaChecks) awaitCatchUp(ctx context.Context) *history.CatchUp {
	if !c.awaited {
		c.awaited = true
		c.catchUp = c.prober.AwaitCatchUp(ctx)
		c.compareMembers(ctx, c.catchUp)
	}
	return c.catchUp
}

// seemToHang reports whether some nodes have not served or not caught up in time.
func (c *replicaChecks) seemToHang(ctx context.Context) bool {
	catchUp := c.awaitCatchUp(ctx)
	someLag := catchUp != nil && len(catchUp.Behind) > 0
	return someLag || c.waiter.Failed()
}

// compareMembers checks that the replicas that have caught up list the same members, and keeps the
// first disagreement. It applies only to trials that change the members of a system whose catch-up
// can be observed.
func (c *replicaChecks) compareMembers(ctx context.Context, catchUp *history.CatchUp) {
	if c.load.Members.Fixed() || catchUp == nil || c.prober.Disagreed() {
		return
	}
	if !c.load.UpdatedSince(c.course.healed) {
		return // Without a leader, the lists may differ.
	}
	c.prober.CompareMembers(ctx, catchUp, c.waits.probe())
}

// compareMembersBeforeRetry is compareMembers for changes that were requested only once. Requesting
// them again would overwrite what a failed attempt has left on a node.
func (c *replicaChecks) compareMembersBeforeRetry(ctx context.Context) {
	if !c.load.Members.HasAbandoned() {
		return
	}
	deadline := c.course.healed + c.waits.recovery()
	for !c.load.UpdatedSince(c.course.healed) {
		if c.course.now() >= deadline || !concurrently.Sleep(ctx, updatePoll) {
			return
		}
	}
	c.compareMembers(ctx, c.prober.AwaitCatchUp(ctx))
}
