package harness

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/guard"
	"github.com/rashomon-io/rashomon/internal/base/claimed"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/execution/caller"
	"github.com/rashomon-io/rashomon/internal/execution/drivers"
	"github.com/rashomon-io/rashomon/internal/record/driverrun"
	"github.com/rashomon-io/rashomon/internal/record/service"
	"github.com/rashomon-io/rashomon/internal/record/workloadtable"
	"github.com/rashomon-io/rashomon/internal/world/gobuild"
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

// tryWritesAfterSteps sets r.writable in the first attempt at a scenario that has had faults, and whose workers were idle.
func (r *run) tryWritesAfterSteps(ctx context.Context) {
	if r.ownWrites.untested != "" {
		r.recorder.Event(history.Event{Type: history.Trouble, Reason: r.ownWrites.untested})
		return
	}
	hasRegisters := r.idlesDuringSteps() && workloadtable.Of(r.Workload.Name()).HasRegisters()
	hadFaults := r.load.Situation.LastHealed() > 0
	if !hasRegisters || !hadFaults || r.isShared() || r.ownWrites.when != drivers.WritesAfterSteps {
		return
	}
	unproven := xslices.Filter(r.members.Serving(), func(node cluster.Node) bool {
		return !r.load.Ledger.Served(service.Scope{Node: node, Group: service.Updates}, r.healed)
	})
	r.writable = r.tryWrites(ctx, unproven)
	if r.load.LeaderOnly && r.writable.accepting > 0 {
		r.writable = nil
	} else if r.stepsMayHaveMadeReplicas() {
		reason := fmt.Sprintf("whether %s should accept writes, because the scenario's own clients may have set up replication",
			plural.And(r.writable.refusing))
		r.recorder.Event(history.Event{Type: history.Trouble, Reason: reason})
		r.writable = nil
	}
}

// stepsMayHaveMadeReplicas reports whether some nodes accept writes, and unrecorded requests can have made the others their
// replicas. A fresh cluster then says nothing about the roles. Servers in front of a dependency have none.
func (r *run) stepsMayHaveMadeReplicas() bool {
	hasPrimary := r.writable.accepting > 0 && len(r.writable.refusing) > 0
	return hasPrimary && len(r.layout.Dependencies) == 0 && r.Nemesis.(scenario).HasOwnClients()
}

// tryWrites writes at some of the serving nodes, of which the others are known to accept writes. It tries again for a while,
// unless exactly one node accepts them, as a primary does.
func (r *run) tryWrites(ctx context.Context, nodes []cluster.Node) *writable {
	for began := time.Now(); ; {
		accepted := concurrently.Map(nodes, func(node cluster.Node) bool { return r.acceptsWrite(ctx, node) })
		w := &writable{}
		for i, node := range nodes {
			if !accepted[i] {
				w.refusing = append(w.refusing, node)
			}
		}
		w.accepting, nodes = len(r.members.Serving())-len(w.refusing), w.refusing
		if len(nodes) == 0 || w.accepting == 1 || time.Since(began) >= writePatience || !concurrently.Sleep(ctx, writePause) {
			return w
		}
	}
}

// acceptsWrite writes a key that nothing reads, so the write stays out of the history. A client that panics has no writes.
func (r *run) acceptsWrite(ctx context.Context, node cluster.Node) bool {
	ctx, cancel := context.WithTimeout(ctx, max(r.Timeout, writePatience))
	defer cancel()
	own := &clients{trial: r.Trial, cluster: r.members, guard: r.newGuard()}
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
func (t Trial) tryWritesAtStart(ctx context.Context) (fresh *writable, left error) {
	dir, err := claimed.Temp("", "rashomon-look-")
	if err == nil {
		defer dir.Remove()
		t.Dir = dir.Path
		err = t.makeDir()
	}
	if err == nil {
		quiet := t
		quiet.Progress, quiet.inspection = io.Discard, nil
		r := newRun(&quiet)
		left, err = r.visit(ctx, func(ctx context.Context) error {
			fresh = r.tryWrites(ctx, r.members.Serving())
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
func (t *Trial) acceptingFile() (path string, ok bool) {
	call := caller.ArgsOf(t).Call
	if call.Name == "" {
		return "", false
	}
	dir, err := gobuild.SharedDir()
	key := sha256.Sum256(fmt.Append(nil, call, t.World.Name(), t.Nodes, t.Settings))
	return filepath.Join(dir, fmt.Sprintf("accepting-%.8x.json", key)), err == nil
}

// recallAcceptingAtStart returns what tryWritesAtStart has counted for an earlier seed.
func (t *Trial) recallAcceptingAtStart() (accepting int, known bool) {
	path, ok := t.acceptingFile()
	known = ok && textfile.ReadJSON(path, &accepting) == nil
	return accepting, known
}
