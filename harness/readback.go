package harness

import (
	"cmp"
	"context"
	"os"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/load"
	"github.com/rashomon-io/rashomon/harness/internal/settle"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/world/aging"
)

// inMemory is the reason for not checking a system that has lost everything, and may do so by design.
const inMemory = "the system seems to keep its data only in memory"

// restartsAtEnd reports whether the system must keep its data when all nodes are killed: the claim lets
// no data vanish, and the nemesis may kill them all or the cluster has started from old disks.
func (t *Trial) restartsAtEnd() bool {
	schedule, ok := t.Nemesis.(interface{ KillsAll(nodes int) bool })
	keepsData := !t.allowsLoss() || t.policy().LimitsLoss()
	return (t.Age > 0 || t.replaysRestart || ok && schedule.KillsAll(t.Nodes)) && keepsData && t.inspection.KeepsRestart()
}

// readBack checks the aged data, restarts all nodes, and reads everything again. It returns the last round of
// reads, which is not in the history. A restart would cure a node that hangs or lags, so it comes after all
// other checks, and only if the system has passed those.
func (r *run) readBack(ctx context.Context, f finalReads, settled, repeatable bool) (round settle.Result) {
	if r.Age == 0 && !r.restartsAtEnd() {
		return round
	}
	if r.isShared() {
		r.recorder.Event(history.Event{Type: history.Restart, Reason: "the cluster is attached"})
		return round
	}
	stores, syncs, counted := r.diskUse(ctx)
	kept := r.Age > 0 && r.checkAgedData(ctx, syncs)
	if !r.restartsAtEnd() || !settled || r.Age > 0 && !kept || r.watch.sawCrash() || r.World.Supports(ctx, cluster.KillFault) != nil || r.seemsToHang(r.catchUp()) {
		return round
	}
	repeatable = repeatable && r.load.FreezeAnswers()
	// A node may erase its files when it starts, so one is examined beforehand. Copying all would take too long.
	nodes := r.layout.Tested(r.members.Nodes())
	durable := kept || syncs || !counted && repeatable && r.wroteLatestUpdates(ctx, nodes[:1])
	event := history.Event{Type: history.Restart}
	switch timeout := r.recoveryTimeout() + r.settleTimeout(); {
	case !repeatable && !kept:
		return round
	case !stores:
		event.Reason = inMemory
	case r.members.Changing():
		event.Reason = "a membership change had not finished"
	case r.atMost(timeout, finalReserve+checkReserve+closeReserve) < timeout:
		event.Reason = errOutOfTime.Error()
	default:
		event = r.restart(ctx, f, repeatable)
	}
	if event.Reason+event.Detail == "" && repeatable {
		round = f.awaitSame(ctx)
	}
	if round.Empty && round.Changed && !durable && (counted || !r.wroteLatestUpdates(ctx, nodes[1:])) {
		event.Reason, round = inMemory, settle.Result{}
	}
	if ctx.Err() != nil {
		return round
	}
	if event.Detail != "" {
		r.availability.unserved.Store(true)
	}
	r.recorder.Event(event)
	if kept && event.Reason == "" {
		r.checkAgedData(ctx, true)
	}
	return round
}

// diskUse reports whether the nodes may have written data to their disks, and whether they were seen to sync
// it as often as a durable system does. A system that keeps its data in memory may still sync its votes.
// Counted is false if the world cannot observe disks.
func (r *run) diskUse(ctx context.Context) (stores, syncs, counted bool) {
	const operationsPerSync = 100
	activity := r.meter.Finish(ctx, nil, r.Target.LogFiles).Activity
	writes, counted := activity.Counts[history.DiskWrites]
	stores = !counted || writes > 0 && !activity.NoData
	return stores, stores && operationsPerSync*activity.Counts[history.DiskSyncs] > r.load.Counts().Answered, counted
}

// wroteLatestUpdates reports whether the files of one of the nodes hold the latest acknowledged updates.
func (r *run) wroteLatestUpdates(ctx context.Context, nodes []cluster.Node) bool {
	const copyTimeout = 10 * time.Second
	return !r.isVirtual() && slices.ContainsFunc(nodes, func(node cluster.Node) bool {
		dir, err := os.MkdirTemp(r.files, history.DataDir+"-")
		if err != nil {
			r.tell("cannot examine the files of %s: %v", node, err)
			return false
		}
		defer os.RemoveAll(dir)
		ctx, cancel := context.WithTimeout(ctx, copyTimeout)
		defer cancel()
		_ = r.members.Collect(ctx, node, dir) // a partial copy may still have the updates
		return r.load.LatestUpdates.StoredIn(dir, r.Target.LogFiles)
	})
}

// restart kills all nodes under test and starts them again. If the final reads are repeatable, it waits for each node
// to answer one.
func (r *run) restart(ctx context.Context, f finalReads, repeatable bool) history.Event {
	if r.Age > 0 { // the nemesis may have no kills, so the nodes get as long to save their data as in aging
		concurrently.Sleep(ctx, aging.Pause)
	}
	nodes, event := r.layout.Tested(r.members.Nodes()), history.Event{Type: history.Restart}
	limit := r.recoveryTimeout()
	if r.Timeouts.Recovery == 0 && !r.isVirtual() { // a real node may need long to start
		limit = r.atMost(max(limit, r.startTimeout()), finalReserve+checkReserve+closeReserve)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	began := r.recorder.Now()
	killed := concurrently.Each(nodes, func(node cluster.Node) error { return r.gated.Kill(ctx, node) })
	if err := cmp.Or(killed, concurrently.Each(nodes, func(node cluster.Node) error { return r.gated.Start(ctx, node) })); err != nil {
		r.tell("%v", err)
		event.Reason = "the nodes could not be restarted"
	} else if repeatable {
		event.Detail, event.Reason = f.awaitService(ctx, began)
	}
	event.Time = r.recorder.Now()
	event.Took = event.Time - began
	return event
}

// awaitService repeats each worker's first final read until all restarted nodes answer. It returns
// what still fails when ctx ends, or why waiting is of no use.
func (f finalReads) awaitService(ctx context.Context, restarted time.Duration) (failure, excuse string) {
	firstRead := func(worker int) load.Generator {
		next, turns := f.generator(worker), 0
		return func(round *load.Round, now time.Duration, previous *history.Operation) (load.Step, bool) {
			step, ok := next(round, now, previous)
			turns++
			return step, ok && turns == 1
		}
	}
	for {
		f.load.Reconnect()
		f.load.FinalRound(ctx, firstRead, false, 0)
		switch reached := f.load.Recovery(restarted); {
		case len(reached.Down) > 0: // the crash is recorded
			return "", "a node did not start again"
		case len(reached.Unserved)+len(reached.Lacks) == 0:
			return "", ""
		case !concurrently.Sleep(ctx, minSettlePause):
			return cmp.Or(unservedText(history.Event{Nodes: reached.Unserved}), "no read was acknowledged") + "; example error: " + f.load.Counts().Example, ""
		}
	}
}

// awaitSame gives restarted nodes some time to apply their logs, and returns the last round of reads.
func (f finalReads) awaitSame(ctx context.Context) settle.Result {
	for pause := minSettlePause; ; pause *= 2 {
		round, _ := f.round(ctx, false)
		if unsettled(round) == "" || pause > f.trial.settleTimeout()/4 || !concurrently.Sleep(ctx, pause) {
			return round
		}
	}
}
