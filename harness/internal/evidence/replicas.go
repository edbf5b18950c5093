package evidence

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
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// A Logbook accumulates the contents of the nodes' replicated logs over several reads.
type Logbook struct {
	mu  sync.Mutex
	now map[cluster.Node][]history.Step // as last read
	all map[cluster.Node][]history.Step // including entries that were truncated
}

// NewLogbook returns an empty Logbook.
func NewLogbook() *Logbook {
	return &Logbook{now: map[cluster.Node][]history.Step{}, all: map[cluster.Node][]history.Step{}}
}

// add records the current contents of a node's log, and returns all steps so far. Entries that are
// missing count as truncated only if the log is whole.
func (b *Logbook) add(node cluster.Node, now []history.Step, whole bool) []history.Step {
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

// forget releases a node's steps.
func (b *Logbook) forget(node cluster.Node) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.now, node)
	delete(b.all, node)
}

// ReadLog returns the steps in a node's replicated log.
func (c *Collector) ReadLog(ctx context.Context, node cluster.Node) (steps []history.Step, err error) {
	defer c.Guard.Recover("the target's ReplicatedLog", &err)
	dir, err := os.MkdirTemp(c.Files, history.StepsDir+"-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	incomplete := c.Members.Collect(ctx, node, dir, c.ReplicatedFiles...)
	steps, err = c.ReadReplicated(dir)
	return steps, errors.Join(incomplete, err)
}

// won returns the terms that the node's output says it won, unless the known steps already have them.
func (c *Collector) won(node cluster.Node, known []history.Step) (steps []history.Step, err error) {
	if c.Elected == nil || slices.ContainsFunc(known, func(s history.Step) bool { return s.Type == history.Led }) {
		return nil, nil
	}
	err = c.logs().Scan(node, func(line []byte) {
		if found := c.Elected.FindSubmatch(line); len(found) > 1 {
			if term, err := strconv.ParseUint(string(found[1]), 0, 64); err == nil {
				steps = append(steps, history.Step{Type: history.Led, Term: term})
			}
		}
	})
	return steps, err
}

// KeepLogs writes the nodes' replicated logs to the run directory. It leaves the nodes paused.
func (c *Collector) KeepLogs(ctx context.Context) {
	if c.ReadReplicated == nil || c.Shared {
		return
	}
	c.pauseAll(ctx, nil)
	c.onEach(ctx, c.Members.All(), func(ctx context.Context, node cluster.Node) error {
		steps, err := c.ReadLog(ctx, node)
		all := c.Logbook.add(node, steps, err == nil)
		c.Logbook.forget(node)
		won, unread := c.won(node, all)
		all = append(all, won...)
		if err != nil {
			err = fmt.Errorf("the replicated log of %s is incomplete: %w", node, err)
			all = append(all, history.Step{Type: history.Cut, Text: history.CommandText(err.Error())})
		}
		return errors.Join(err, unread, runfiles.WriteSteps(c.Files, node, all))
	}, nil)
}

// Reread returns an Injector that reads a node's replicated log before each restart.
func (c *Collector) Reread(inner cluster.Injector) cluster.Injector { return rereader{inner, c} }

type rereader struct {
	cluster.Injector
	collector *Collector
}

func (r rereader) Start(ctx context.Context, node cluster.Node) error {
	if steps, err := r.collector.ReadLog(ctx, node); err == nil { // otherwise it is read later
		r.collector.Logbook.add(node, steps, true)
	}
	return r.Injector.Start(ctx, node)
}
