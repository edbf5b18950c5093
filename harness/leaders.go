package harness

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/leading"
	"github.com/rashomon-io/rashomon/harness/internal/phases"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// A Leadership is a node's claim to lead a shard.
type Leadership struct {
	Node cluster.Node
	// Shard names the part of the system that the node leads, such as a Raft group. It is empty if
	// the system has one leader.
	Shard string
	// Term decides between claims to the same shard: the highest one wins. It is zero if unknown.
	Term uint64
}

// validateOneLeader refuses a claim about leaders that the trial could not check.
func (t *resolver) validateOneLeader() error {
	if t.policy.Needs(guarantee.Leaders) && t.Target.Leaderships == nil && t.Target.Probe.Read == nil {
		return fmt.Errorf(`trial: %s claims "one leader", which needs a leader query or a probe that asks each node`, t.Target)
	}
	return nil
}

// The functions below translate the ways in which a target says who leads into one leading.Query.

func (d *deployment) leaderConfig() leading.Config {
	return leading.Config{Together: d.trial.layout.Together, Limits: d.waits.Planned, Rand: random(d.trial.Seed, MaxConcurrency+1)}
}

// leaderFunctions returns the target's own functions.
func (d *deployment) leaderFunctions() leading.Functions {
	target := &d.trial.Target
	functions := leading.Functions{Leader: target.Leader, Cluster: d.members, Guard: d.guard}
	if target.Leaderships != nil {
		functions.Leaderships = func(ctx context.Context, c cluster.Cluster) ([]pacing.Leadership, error) {
			all, err := target.Leaderships(ctx, c)
			return xslices.Map(all, func(claim Leadership) pacing.Leadership { return pacing.Leadership(claim) }), err
		}
	}
	return functions
}

// leaderQuery returns a query that calls the target's functions, or else reads the nodes' logs or their probes. It returns
// nil if none of those names leaders. The caller must call release when the faults are over.
func (d *deployment) leaderQuery(ctx context.Context) (query *leading.Query, release func()) {
	t := d.trial
	switch {
	case d.leaders != nil:
		query = d.leaders
	case t.Target.Elected != nil && !t.isShared():
		return d.leaderConfig().Reading(t.Target.Elected, d.members.Nodes, logwatch.In(d.files))
	case d.sampler != nil && len(t.needs()) > 0:
		query = d.leaderConfig().Probing(ctx, d.members, d.sampler.Read)
	}
	return query, func() {}
}

// minWatchTimeout is the least time that a node has to say whether it leads.
const minWatchTimeout = time.Second

// watchLeaders starts a watch if the claim needs it, or if nothing else shows that the system works.
func (d *deployment) watchLeaders(ctx context.Context, load *clientload.Load) *phases.LeaderWatch {
	t := d.trial
	w := &phases.LeaderWatch{Stop: func() {}, Load: load, Waits: d.waits}
	lists := t.Target.Leaderships != nil
	onlySignOfLife := t.isUnloaded() && lists
	if !t.policy.Needs(guarantee.Leaders) && !onlySignOfLife {
		return w
	}
	w.Watcher = &leading.Watcher{
		Ask: d.sampler.Leaderships, Timeout: d.waits.Probe(), Running: d.members.Running, Restarted: load.Situation.Restarted,
		Topology: t.layout.Topology, Recorder: load.Recorder, Bound: t.policy.Bound(guarantee.Leaders),
	}
	if lists {
		w.Watcher.Ask = d.leaderFunctions().ClaimsOf
		w.Watcher.Timeout = max(minWatchTimeout, t.Timeouts.Leader, d.leaders.Slow)
	}
	w.Stop = w.Watcher.Start(ctx, slices.Concat(d.members.Tested(), d.members.Spares()))
	return w
}
