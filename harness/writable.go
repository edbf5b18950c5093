package harness

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/claimed"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

const (
	// writePatience is how long a node may go on refusing writes before that is worth a closer look.
	writePatience = 2 * time.Second
	writePause    = 100 * time.Millisecond
)

// writable says which serving nodes accept a write of one of Rashomon's own keys.
type writable struct {
	accepting int
	refusing  []cluster.Node
}

// A writeTest finds out which nodes accept writes after the steps of a scenario.
type writeTest struct {
	*deployment
	load *clientload.Load
}

// afterSteps returns nil except in the first attempt at a scenario that has had faults, and whose workers were idle.
func (w writeTest) afterSteps(ctx context.Context, healed time.Duration) *writable {
	t := w.trial
	if t.ownWrites.untested != "" {
		w.load.Recorder.Event(history.Event{Type: history.Trouble, Reason: t.ownWrites.untested})
		return nil
	}
	hasRegisters := t.idlesDuringSteps() && workloadtable.Of(t.Workload.Name()).HasRegisters()
	hadFaults := w.load.Situation.LastHealed() > 0
	mayStartOver := !t.isShared() && t.ownWrites.when == drivers.WritesAfterSteps
	if !hasRegisters || !hadFaults || !mayStartOver {
		return nil
	}
	unproven := xslices.Filter(w.members.Serving(), func(node cluster.Node) bool {
		return !w.load.Ledger.Served(service.Scope{Node: node, Group: service.Updates}, healed)
	})
	found := w.tryWrites(ctx, unproven)
	if w.load.LeaderOnly && found.accepting > 0 {
		return nil
	}
	if t.stepsMayHaveMadeReplicas(found) {
		reason := fmt.Sprintf("whether %s should accept writes, because the scenario's own clients may have set up replication",
			plural.And(found.refusing))
		w.load.Recorder.Event(history.Event{Type: history.Trouble, Reason: reason})
		return nil
	}
	return found
}

// stepsMayHaveMadeReplicas reports whether some nodes accept writes, and unrecorded requests can have made the others their
// replicas. A fresh cluster then says nothing about the roles. Servers in front of a dependency have none.
func (t *trialPlan) stepsMayHaveMadeReplicas(after *writable) bool {
	hasPrimary := after.accepting > 0 && len(after.refusing) > 0
	return hasPrimary && len(t.layout.Dependencies) == 0 && t.faults.scenario.HasOwnClients()
}

// tryWrites writes at some of the serving nodes, of which the others are known to accept writes. It tries again for a while,
// unless exactly one node accepts them, as a primary does.
func (d *deployment) tryWrites(ctx context.Context, nodes []cluster.Node) *writable {
	for began := time.Now(); ; {
		accepted := concurrently.Map(nodes, func(node cluster.Node) bool { return d.acceptsWrite(ctx, node) })
		w := &writable{}
		for i, node := range nodes {
			if !accepted[i] {
				w.refusing = append(w.refusing, node)
			}
		}
		w.accepting = len(d.members.Serving()) - len(w.refusing)
		if len(w.refusing) == 0 || w.accepting == 1 {
			return w
		}
		if time.Since(began) >= writePatience || !concurrently.Sleep(ctx, writePause) {
			return w
		}
		nodes = w.refusing
	}
}

// acceptsWrite writes a key that nothing reads, so the write stays out of the history. A client that panics has no writes.
func (d *deployment) acceptsWrite(ctx context.Context, node cluster.Node) bool {
	ctx, cancel := context.WithTimeout(ctx, max(d.measured.Timeout, writePatience))
	defer cancel()
	own := newClients(d.trial, d.members, d.trial.newGuard())
	key := driverrun.OwnKey + "." + node
	_, err := guard.Call(ctx, own.guard, "a client's write", func(ctx context.Context) (history.Value, error) {
		session, err := own.session(ctx, node, false)
		if err != nil {
			return history.Value{}, err
		}
		defer session.Close()
		return session.Invoke(ctx, history.Operation{Kind: history.Write, Key: key, Input: history.Ints(1)})
	})
	return err == nil
}

// tryWritesAtStart returns which nodes of a fresh cluster accept writes, or nil if it does not start.
func (t *trialPlan) tryWritesAtStart(ctx context.Context) (fresh *writable, left error) {
	var second *trialPlan
	dir, err := claimed.Temp("", "rashomon-look-")
	if err == nil {
		defer dir.Remove()
		second, err = t.forSecondCluster(dir.Path).makeDir()
	}
	if err == nil {
		left, err = newSite(second).visit(ctx, func(ctx context.Context, d *deployment) error {
			fresh = d.tryWrites(ctx, d.members.Serving())
			return nil
		})
	}
	if err != nil {
		t.tell("cannot try writes on a fresh cluster: %v", err)
		return nil, left
	}
	if path, ok := t.acceptingFile(); ok {
		_ = textfile.Replace(path, fmt.Append(nil, fresh.accepting), 0o600) // Without it, the next seed tries again.
	}
	return fresh, left
}

// acceptingFile returns the file through which the seeds of one call in a test share how many nodes of a fresh cluster accept writes.
func (t *trialPlan) acceptingFile() (path string, ok bool) {
	call := t.args.Call
	if call.Name == "" {
		return "", false
	}
	dir, err := gobuild.SharedDir()
	key := sha256.Sum256(fmt.Append(nil, call, t.World.Name(), t.Nodes, t.Settings))
	return filepath.Join(dir, fmt.Sprintf("accepting-%.8x.json", key)), err == nil
}

// recallAcceptingAtStart returns what tryWritesAtStart has counted for an earlier seed.
func (t *trialPlan) recallAcceptingAtStart() (accepting int, known bool) {
	path, ok := t.acceptingFile()
	known = ok && textfile.ReadJSON(path, &accepting) == nil
	return accepting, known
}
