package harness

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/guard"
	"github.com/rashomon-io/rashomon/harness/internal/leading"
	"github.com/rashomon-io/rashomon/internal/execution/pacing"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
)

// minWatchTimeout is the least time that a node has to say whether it leads.
const minWatchTimeout = time.Second

// listsLeaders reports whether the target can name more than one leader.
func (t Target) listsLeaders() bool { return t.Leaderships != nil || t.Leaders != nil }

// validateOneLeader refuses a claim about leaders that the trial could not check.
func (t *Trial) validateOneLeader() error {
	if t.policy().Needs(guarantee.Leaders) && !t.Target.listsLeaders() && t.Target.Probe.Read == nil {
		return fmt.Errorf(`trial: %s claims "one leader", which needs a leader query or a probe that asks each node`, t.Target)
	}
	return nil
}

// watchLeaders records who leads until r.stopLeaders is called, if the claim needs that, or if nothing else shows that
// the system works.
func (r *run) watchLeaders(ctx context.Context) {
	r.stopLeaders = func() {}
	if !r.policy().Needs(guarantee.Leaders) && (!r.isUnloaded() || !r.Target.listsLeaders()) {
		return
	}
	r.leading = &leading.Watcher{
		Ask: r.askOneNode, Timeout: r.watchTimeout(), Running: r.members.Running, Restarted: r.load.Situation.Restarted,
		Topology: r.layout.Topology, Recorder: r.recorder, Bound: r.policy().Bound(guarantee.Leaders),
	}
	r.stopLeaders = r.leading.Start(ctx, slices.Concat(r.members.Tested(), r.members.Spares()))
}

// watchTimeout returns the usual limit for the question whether a node leads.
func (r *run) watchTimeout() time.Duration {
	switch {
	case !r.Target.listsLeaders():
		return r.probeTimeout()
	case r.leaders != nil:
		return max(minWatchTimeout, r.Timeouts.Leader, r.leaders.slow)
	}
	return max(minWatchTimeout, r.Timeouts.Leader)
}

// askOneNode returns the node's claims. Asking each node by itself gives each answer a time of its own.
func (r *run) askOneNode(ctx context.Context, node cluster.Node) ([]pacing.Leadership, error) {
	if !r.Target.listsLeaders() {
		return r.sampler.Leaderships(ctx, node)
	}
	return guard.Call(ctx, r.guard, "the target's Leaders", targetLeaders{&r.Target, someNodes{r.members, []cluster.Node{node}}, r.guard}.listClaims)
}

// A someNodes is a cluster that lists only some of its nodes.
type someNodes struct {
	cluster.Cluster
	nodes []cluster.Node
}

func (c someNodes) Nodes() []cluster.Node   { return slices.Clone(c.nodes) }
func (c someNodes) Unwrap() cluster.Cluster { return c.Cluster }

// awaitFirstLeader returns an error if leaders are watched and there is none.
func (r *run) awaitFirstLeader(ctx context.Context) error {
	if r.leading == nil {
		return nil
	}
	return r.leading.AwaitFirst(ctx, r.recoveryTimeout())
}

// awaitOneLeader ends the watch. A deposed leader may say that it leads for as long as the bound, so only a later answer counts.
func (r *run) awaitOneLeader(ctx context.Context) {
	defer r.stopLeaders()
	if r.leading == nil || r.recovery.Failed() {
		return
	}
	since, bound := r.recorder.Now(), r.limits().Outlasted(guarantee.Leaders)
	if healed := r.load.Situation.LastHealed(); healed > 0 && r.limits().Affords(bound) {
		since = max(since, healed+bound)
	}
	r.leading.AwaitOne(ctx, r.healed, since, r.recoveryTimeout(), r.limits())
}
