package harness

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/leading"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// minWatchTimeout is the least time that a node has to say whether it leads.
const minWatchTimeout = time.Second

// listsLeaders reports whether the target can name more than one leader.
func (t Target) listsLeaders() bool { return t.Leaderships != nil }

// validateOneLeader refuses a claim about leaders that the trial could not check.
func (t *trialPlan) validateOneLeader() error {
	if t.policy.Needs(guarantee.Leaders) && !t.Target.listsLeaders() && t.Target.Probe.Read == nil {
		return fmt.Errorf(`trial: %s claims "one leader", which needs a leader query or a probe that asks each node`, t.Target)
	}
	return nil
}

// A leaderWatch records who leads during a trial.
type leaderWatch struct {
	watcher *leading.Watcher // nil if the trial does not need that
	stop    func()           // may be called again
	load    *clientload.Load
	waits   *waits
}

// watchLeaders starts a watch if the claim needs it, or if nothing else shows that the system works.
func (d *deployment) watchLeaders(ctx context.Context, load *clientload.Load) *leaderWatch {
	t := d.trial
	w := &leaderWatch{stop: func() {}, load: load, waits: d.waits}
	onlySignOfLife := t.isUnloaded() && t.Target.listsLeaders()
	if !t.policy.Needs(guarantee.Leaders) && !onlySignOfLife {
		return w
	}
	w.watcher = &leading.Watcher{
		Ask: d.askOneNode, Timeout: d.watchTimeout(), Running: d.members.Running, Restarted: load.Situation.Restarted,
		Topology: t.layout.Topology, Recorder: load.Recorder, Bound: t.policy.Bound(guarantee.Leaders),
	}
	w.stop = w.watcher.Start(ctx, slices.Concat(d.members.Tested(), d.members.Spares()))
	return w
}

// watchTimeout returns the usual limit for the question whether a node leads.
func (d *deployment) watchTimeout() time.Duration {
	switch {
	case !d.trial.Target.listsLeaders():
		return d.waits.probe()
	case d.leaders != nil:
		return max(minWatchTimeout, d.trial.Timeouts.Leader, d.leaders.slow)
	}
	return max(minWatchTimeout, d.trial.Timeouts.Leader)
}

// askOneNode returns the node's claims. Asking each node by itself gives each answer a time of its own.
func (d *deployment) askOneNode(ctx context.Context, node cluster.Node) ([]pacing.Leadership, error) {
	if !d.trial.Target.listsLeaders() {
		return d.sampler.Leaderships(ctx, node)
	}
	query := targetLeaders{&d.trial.Target, someNodes{d.members, []cluster.Node{node}}, d.guard}
	return guard.Call(ctx, d.guard, "the target's Leaderships", query.listClaims)
}

// A someNodes is a cluster that lists only some of its nodes.
type someNodes struct {
	cluster.Cluster
	nodes []cluster.Node
}

func (c someNodes) Nodes() []cluster.Node   { return slices.Clone(c.nodes) }
func (c someNodes) Unwrap() cluster.Cluster { return c.Cluster }

// awaitFirst returns an error if leaders are watched and there is none.
func (w *leaderWatch) awaitFirst(ctx context.Context) error {
	if w.watcher == nil {
		return nil
	}
	return w.watcher.AwaitFirst(ctx, w.waits.recovery())
}

// end waits for a single leader after the faults that were healed at the given time, unless the system has not
// recovered. A deposed leader may say that it leads for as long as the bound, so only a later answer counts.
func (w *leaderWatch) end(ctx context.Context, healed time.Duration, recovered bool) {
	defer w.stop()
	if w.watcher == nil || !recovered {
		return
	}
	waits := w.waits.limits()
	since := w.load.Recorder.Now()
	bound := waits.Outlasted(guarantee.Leaders)
	if lastHealed := w.load.Situation.LastHealed(); lastHealed > 0 && waits.Affords(bound) {
		since = max(since, lastHealed+bound)
	}
	w.watcher.AwaitOne(ctx, healed, since, w.waits.recovery())
}
