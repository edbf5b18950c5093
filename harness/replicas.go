package harness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A ReplicatedLog says how to read the nodes' own copies of a replicated log. They are read
// when the clients have left, and checker/replicas holds them against Raft's properties.
type ReplicatedLog struct {
	// Files are what Read needs, as patterns of path.Match within Place.Data.
	Files []string
	// Read returns what the files of one node say, which are in dir as they were in
	// Place.Data. An error says why steps are missing after those. Nil if there is no such log.
	Read func(dir string) ([]history.Step, error)
	// Forgets says that the files do not have any more what the node has truncated. They are
	// then read before each restart of a node as well, and the difference is told.
	Forgets bool
}

// A logbook has what the nodes' logs have said until now.
type logbook struct {
	mu  sync.Mutex
	now map[cluster.Node][]history.Step // when they were read last
	all map[cluster.Node][]history.Step // and what they do not have any more
}

func newLogbook() *logbook {
	return &logbook{now: map[cluster.Node][]history.Step{}, all: map[cluster.Node][]history.Step{}}
}

// add enters what the node's log says now, and returns all that it has said. What a log that
// is not whole lacks was not truncated.
func (b *logbook) add(node cluster.Node, now []history.Step, whole bool) []history.Step {
	b.mu.Lock()
	defer b.mu.Unlock()
	before, same := b.now[node], 0
	for same < min(len(before), len(now)) && before[same] == now[same] {
		same++
	}
	if same < len(before) && whole {
		b.all[node] = append(b.all[node], history.Step{Type: history.Truncated, Index: before[same].Index})
	}
	b.all[node] = append(b.all[node], now[same:]...)
	b.now[node] = now
	return b.all[node]
}

// forget releases what the node's log has said.
func (b *logbook) forget(node cluster.Node) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.now, node)
	delete(b.all, node)
}

// readLog returns what a node's own log says.
func (r *run) readLog(ctx context.Context, node cluster.Node) (steps []history.Step, err error) {
	defer r.guard("the target's ReplicatedLog", &err)
	dir, err := os.MkdirTemp(r.files, history.StepsDir+"-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	incomplete := r.cluster.Collect(ctx, node, dir, r.Target.ReplicatedLog.Files...)
	steps, err = r.Target.ReplicatedLog.Read(dir)
	return steps, errors.Join(incomplete, err)
}

// won returns the terms that the node has won, as far as only its output tells.
func (r *run) won(node cluster.Node, told []history.Step) (steps []history.Step, err error) {
	if r.Target.Elected == nil || r.Target.Elected.SubexpIndex(shardGroup) > 0 || slices.ContainsFunc(told, func(s history.Step) bool { return s.Type == history.Led }) {
		return nil, nil
	}
	err = logsIn(r.files).Scan(node, func(line []byte) {
		if found := r.Target.Elected.FindSubmatch(line); len(found) > 1 {
			if term, err := strconv.ParseUint(string(found[1]), 0, 64); err == nil {
				steps = append(steps, history.Step{Type: history.Led, Term: term})
			}
		}
	})
	return steps, err
}

// keepLogs writes what the nodes' own logs say into the run directory. Nodes that run are
// paused for good: the cluster is not to be used any more.
func (r *run) keepLogs(ctx context.Context) {
	if r.Target.ReplicatedLog.Read == nil || r.isShared() {
		return
	}
	r.pauseAll(ctx, nil)
	r.onEach(ctx, r.members.all(), func(ctx context.Context, node cluster.Node) error {
		steps, err := r.readLog(ctx, node)
		all := r.logbook.add(node, steps, err == nil)
		r.logbook.forget(node)
		won, unread := r.won(node, all)
		all = append(all, won...)
		if err != nil {
			err = fmt.Errorf("the replicated log of %s is incomplete: %w", node, err)
			all = append(all, history.Step{Type: history.Cut, Text: history.CommandText(err.Error())})
		}
		return errors.Join(err, unread, history.WriteSteps(r.files, node, all))
	}, nil)
}

// A rereader reads a node's log before it starts the node again.
type rereader struct {
	cluster.Injector
	run *run
}

func (r rereader) Start(ctx context.Context, node cluster.Node) error {
	if steps, err := r.run.readLog(ctx, node); err == nil { // else it is read later
		r.run.logbook.add(node, steps, true)
	}
	return r.Injector.Start(ctx, node)
}
