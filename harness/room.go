package harness

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/observer"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

const (
	// spareConnections are left to leader queries, probes, drivers and peers that reconnect.
	spareConnections = 2
	// roomTries and roomTimeout limit the reads of one client. A single one may fail by chance.
	roomTries   = 3
	roomTimeout = time.Second
	// roomBudget is the time after which a slow system is assumed to have room.
	roomBudget = 2 * time.Second
)

var errNoRoom = errors.New("the node serves no more clients")

// fitObservers leaves those of the default observers idle for which the nodes have no connections. It decides that once,
// before the load, because after a restart any client may be the one that finds no room. It returns the workers' sessions.
func (c *clients) fitObservers(ctx context.Context, sessions []*session.Session) []*session.Session {
	t, nodes := c.trial, len(c.trial.layout.serving)
	if t.observerCount() == 0 || t.Concurrency != t.defaultConcurrency() {
		return sessions
	}
	spare, kept := c.spare(), t.Concurrency
	sessions = append(sessions, make([]*session.Session, spare*nodes)...)
	if limit, found := c.connectionLimit(ctx, sessions); found {
		active := observer.Within(limit - clientsPerNode - spare)
		c.idleObservers = (observer.PerNode - active) * nodes
		kept = clientsPerNode * nodes
		t.tell("a node served only %d clients at once; using %d of the %d observers per node", limit, active, observer.PerNode)
	}
	for i := kept; i < len(sessions); i++ {
		dropSession(&sessions[i])
	}
	return sessions[:t.Concurrency]
}

// spare returns how many connections a node needs beside those of its own workers.
func (c *clients) spare() int {
	target := &c.trial.Target
	queried := target.Leader != nil || target.Leaderships != nil || target.Probe.Read != nil || target.Drivers != nil
	switch {
	case c.connects: // More of these would take too long to start.
		return 0
	case target.LeaderOnly:
		return spareConnections + clientsPerNode*(len(c.trial.layout.serving)-1)
	case queried || c.trial.Nodes > 1:
		return spareConnections
	}
	return 0
}

// connectionLimit adds one client after another at each node, until one fails while the node's first is still served.
// The nodes advance together, because they may share the limit of a dependency.
func (c *clients) connectionLimit(ctx context.Context, sessions []*session.Session) (perNode int, found bool) {
	nodes, began := c.trial.layout.serving, time.Now()
	silent := make([]bool, len(nodes))
	for ; perNode*len(nodes) < len(sessions) && time.Since(began) < roomBudget; perNode++ {
		err := concurrently.Each(nodes, func(node cluster.Node) error {
			slot := slices.Index(nodes, node)
			read := c.trial.heartbeat().Read(slot, node)
			silent[slot] = silent[slot] || c.trial.keyPrefix != "" && read.Key == "" // It would touch others' data.
			read.Node, read.Key = node, c.trial.keyPrefix+read.Key
			if silent[slot] || c.served(ctx, &sessions[perNode*len(nodes)+slot], read) {
				return nil
			}
			if perNode > 0 && c.served(ctx, &sessions[slot], read) {
				return errNoRoom
			}
			silent[slot] = true
			return nil
		})
		if err != nil {
			return perNode, true
		}
	}
	return 0, false
}

// served reports whether a read succeeds. Like a worker, it opens a missing session and drops one after an unknown outcome.
func (c *clients) served(ctx context.Context, client **session.Session, read history.Operation) bool {
	ctx, cancel := context.WithTimeout(ctx, roomTimeout)
	defer cancel()
	open := func(ctx context.Context) (*session.Session, error) { return c.session(ctx, read.Node, false) }
	for try := 0; try < roomTries && ctx.Err() == nil; try++ {
		if *client == nil {
			opened, err := guard.Call(ctx, c.guard, "the target's Open", open)
			if err != nil {
				continue
			}
			*client = opened
		}
		invoke := (*client).Invoke
		_, err := guard.Call(ctx, c.guard, clientload.DescribeCall(&read), func(ctx context.Context) (history.Value, error) { return invoke(ctx, read) })
		if err == nil {
			return true
		}
		if !IsDefinite(err) {
			dropSession(client)
		}
	}
	return false
}

// dropSession closes a session, if there is one, without waiting.
func dropSession(client **session.Session) {
	if *client != nil {
		go (*client).Close()
		*client = nil
	}
}
