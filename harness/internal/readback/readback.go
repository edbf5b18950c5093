// Package readback checks that a settled system keeps its data: that which an aged cluster had before the trial, and
// that which must survive a restart of all nodes.
//
// The restart would cure a node that hangs or lags, so it comes after every other check. Before the reads after it
// replace the earlier ones, the workload checks whether those would have decided the trial.
package readback

import (
	"cmp"
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/coverage"
	"github.com/rashomon-io/rashomon/harness/internal/final"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/harness/internal/supervise"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
)

// A Check reads back the data of one trial.
type Check struct {
	final.Reads
	Recovery   *recovery.Waiter
	Cluster    cluster.Cluster // for killing and starting nodes
	Supervisor *supervise.Cluster
	Topology   topology.Topology
	Meter      *coverage.Meter
	Attached   bool  // whether the cluster is not the trial's own
	Aged       *Aged // nil unless the cluster has started from old disks

	// Restarts says whether the system must keep its data when all nodes are killed.
	Restarts bool
	// PowerLoss is the mode in which they also lose power then, or "".
	PowerLoss cluster.Harm
	// MayRestart reports whether the world can kill nodes, and none has crashed or seems to hang. It may wait for replicas.
	MayRestart func(context.Context) bool
}

// Run is a [final.ReadBack]. It checks the aged data, restarts all nodes, and reads everything again. It returns the
// last round of reads, which is not in the history. A restart would cure a node that hangs or lags, so it comes after
// all other checks, and only if the system has passed those.
func (c Check) Run(ctx context.Context, settled, repeatable bool) (round settle.Result) {
	if c.Aged == nil && !c.Restarts {
		return round
	}
	if c.Attached {
		c.Load.Recorder.Event(history.Event{Type: history.Restart, Reason: "the cluster is attached"})
		return round
	}
	kept := c.Aged != nil && c.checkAgedData(ctx)
	lostOldData := c.Aged != nil && !kept
	if !c.Restarts || !settled || lostOldData || !c.MayRestart(ctx) {
		return round
	}
	repeatable = repeatable && c.Load.Settling.Freeze()
	event := history.Event{Type: history.Restart}
	switch {
	case !repeatable && !kept:
		return round
	case c.Load.Members.Changing():
		event.Reason = "a membership change had not finished"
	default:
		event = c.restart(ctx, repeatable)
	}
	if event.Reason+event.Detail == "" && repeatable {
		round = c.AwaitSame(ctx)
	}
	if ctx.Err() != nil {
		return round
	}
	if event.Detail != "" {
		c.Recovery.Fail()
	}
	c.Load.Recorder.Event(event)
	if kept && event.Reason == "" {
		c.checkAgedData(ctx)
	}
	return round
}

// restart kills all nodes under test and starts them again. If the final reads are repeatable, it waits for each node
// to answer one.
func (c Check) restart(ctx context.Context, repeatable bool) history.Event {
	if c.Aged != nil { // the nemesis may have no kills, so the nodes get as long to save their data as in aging
		concurrently.Sleep(ctx, aging.Pause)
	}
	nodes, event := c.Topology.Tested(c.Load.Members.Nodes()), history.Event{Type: history.Restart}
	limit := c.Recovery.Timeout()
	if c.Limits.Requested.Recovery == 0 && !c.Limits.Virtual { // a real node may need long to start
		limit = max(limit, c.Limits.Start)
	}
	acting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	began := c.Load.Recorder.Now()
	defer c.Supervisor.Boot(nodes)()
	killed := concurrently.Each(nodes, func(node cluster.Node) error { return c.Cluster.Kill(acting, node) })
	if killed == nil && c.PowerLoss != "" {
		event.Mode = string(c.PowerLoss)
		event.Activity, killed = c.Meter.PowerLoss(acting, nodes, func() error {
			return concurrently.Each(nodes, func(node cluster.Node) error { return c.Cluster.HarmDisk(acting, node, c.PowerLoss) })
		})
	}
	if err := cmp.Or(killed, concurrently.Each(nodes, func(node cluster.Node) error { return c.Cluster.Start(acting, node) })); err != nil {
		c.Logf("%v", err)
		event.Reason = "the nodes could not be restarted"
	} else if repeatable {
		c.Load.Situation.Note(history.Event{Type: history.Restart, Nodes: nodes}, began)
		event.Detail, event.Reason = c.Recovery.AwaitRestart(ctx, began, limit, func() { c.ReadOnce(ctx, limit) })
	}
	event.Time = c.Load.Recorder.Now()
	event.Took = event.Time - began
	return event
}
