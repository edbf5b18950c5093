package guests

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

const (
	// pollPause is the time between two reads of a poll, whatever the number of its nodes. A node that begins to serve too
	// early often does so only while it waits for a sync or a round trip.
	pollPause = 8 * time.Millisecond
	// mostPolls limits the reads of one poll, and mostOpenPolls those that wait at one node.
	mostPolls     = 400
	mostOpenPolls = 2
)

// A polledNode is the state of a poll at one node.
type polledNode struct {
	name     cluster.Node
	open     atomic.Int32
	answered atomic.Bool
}

// startPoll reads the latest update at the nodes in turn, until each has answered or endPoll is called.
func (g *Guests) startPoll(ctx context.Context, names []cluster.Node) {
	var nodes []*polledNode
	for _, name := range names {
		nodes = append(nodes, &polledNode{name: name})
	}
	if len(nodes) == 0 {
		return
	}
	polling, cancel := context.WithCancel(ctx)
	g.mu.Lock()
	g.cancelPoll = cancel
	g.mu.Unlock()
	g.asking.Go(func() {
		defer cancel()
		for i := 0; i < mostPolls && polling.Err() == nil; i++ {
			g.pollOnce(ctx, nodes[i%len(nodes)])
			concurrently.Sleep(polling, pollPause)
		}
	})
}

func (g *Guests) pollOnce(ctx context.Context, node *polledNode) {
	if node.answered.Load() || node.open.Load() >= mostOpenPolls {
		return
	}
	reads := g.reads(node.name, g.latest())
	if len(reads) == 0 {
		return
	}
	node.open.Add(1)
	g.asking.Go(func() {
		defer node.open.Add(-1)
		if _, err := g.Do(ctx, g.via(node.name), reads[0]); err == nil {
			node.answered.Store(true)
		}
	})
}

// endPoll ends the current poll, if there is one. Its open reads go on.
func (g *Guests) endPoll() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.cancelPoll != nil {
		g.cancelPoll()
	}
}
