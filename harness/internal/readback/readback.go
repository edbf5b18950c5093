// Package readback checks that a settled system keeps its data: that which an aged cluster had before the trial, and
// that which must survive a restart of all nodes.
package readback

import (
	"cmp"
	"context"
	"os"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/coverage"
	"github.com/rashomon-io/rashomon/harness/internal/final"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/harness/internal/settle"
	"github.com/rashomon-io/rashomon/harness/internal/supervise"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/record/topology"
	"github.com/rashomon-io/rashomon/internal/world/aging"
)

// inMemory is the reason for not checking a system that has lost everything, and may do so by design.
const inMemory = "the system seems to keep its data only in memory"

// A Check reads back the data of one trial.
type Check struct {
	final.Reads
	Recovery   *recovery.Waiter
	Cluster    cluster.Cluster // for killing and starting nodes
	Supervisor *supervise.Cluster
	Topology   topology.Topology
	Meter      *coverage.Meter
	Dir        string   // the run directory
	LogFiles   []string // the patterns of the nodes' files that are not data
	Attached   bool     // whether the cluster is not the trial's own
	Aged       *Aged    // nil unless the cluster has started from old disks

	// Restarts says whether the system must keep its data when all nodes are killed.
	Restarts bool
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
	stores, syncs, counted := c.diskUse(ctx)
	kept := c.Aged != nil && c.checkAgedData(ctx, syncs)
	lostOldData := c.Aged != nil && !kept
	if !c.Restarts || !settled || lostOldData || !c.MayRestart(ctx) {
		return round
	}
	repeatable = repeatable && c.Load.Settling.Freeze()
	// A node may erase its files when it starts, so one is examined beforehand. Copying all would take too long.
	nodes := c.Topology.Tested(c.Load.Members.Nodes())
	durable := kept || syncs || !counted && repeatable && c.wroteLatestUpdates(ctx, nodes[:1])
	event := history.Event{Type: history.Restart}
	switch timeout := c.Recovery.Timeout() + c.Limits.Settle(); {
	case !repeatable && !kept:
		return round
	case !stores:
		event.Reason = inMemory
	case c.Load.Members.Changing():
		event.Reason = "a membership change had not finished"
	case !c.Limits.Fits(timeout, limits.ForFinalReads):
		event.Reason = limits.ErrOutOfTime.Error()
	default:
		event = c.restart(ctx, repeatable)
	}
	if event.Reason+event.Detail == "" && repeatable {
		round = c.AwaitSame(ctx)
	}
	if round.Empty && round.Changed && !durable && (counted || !c.wroteLatestUpdates(ctx, nodes[1:])) {
		event.Reason, round = inMemory, settle.Result{}
	}
	if ctx.Err() != nil {
		return round
	}
	if event.Detail != "" {
		c.Recovery.Fail()
	}
	c.Load.Recorder.Event(event)
	if kept && event.Reason == "" {
		c.checkAgedData(ctx, true)
	}
	return round
}

// diskUse reports whether the nodes may have written data to their disks, and whether they were seen to sync
// it as often as a durable system does. A system that keeps its data in memory may still sync its votes.
// Counted is false if the world cannot observe disks.
func (c Check) diskUse(ctx context.Context) (stores, syncs, counted bool) {
	const operationsPerSync = 100
	activity := c.Meter.Finish(ctx, nil, c.LogFiles).Activity
	writes, counted := activity.Counts[history.DiskWrites]
	stores = !counted || writes > 0 && !activity.NoData
	return stores, stores && operationsPerSync*activity.Counts[history.DiskSyncs] > c.Load.Counts().Answered, counted
}

// wroteLatestUpdates reports whether the files of one of the nodes hold the latest acknowledged updates.
func (c Check) wroteLatestUpdates(ctx context.Context, nodes []cluster.Node) bool {
	const copyTimeout = 10 * time.Second
	return !c.Limits.Virtual && slices.ContainsFunc(nodes, func(node cluster.Node) bool {
		dir, err := os.MkdirTemp(c.Dir, history.DataDir+"-")
		if err != nil {
			c.Logf("cannot examine the files of %s: %v", node, err)
			return false
		}
		defer os.RemoveAll(dir)
		ctx, cancel := context.WithTimeout(ctx, copyTimeout)
		defer cancel()
		_ = c.Load.Members.Collect(ctx, node, dir) // a partial copy may still have the updates
		return c.Load.LatestUpdates.StoredIn(dir, c.LogFiles)
	})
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
		limit = c.Limits.AtMost(max(limit, c.Limits.Start), limits.ForFinalReads)
	}
	acting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	began := c.Load.Recorder.Now()
	defer c.Supervisor.Boot(nodes)()
	killed := concurrently.Each(nodes, func(node cluster.Node) error { return c.Cluster.Kill(acting, node) })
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
