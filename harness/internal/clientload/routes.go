package clientload

import (
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

// minRefusals is the number of refusals in a row from which a node counts as a replica. Fewer may be conflicts.
const minRefusals = 5

// routes knows which nodes accept updates, for a primary whose replicas only serve reads.
type routes struct {
	mu    sync.Mutex
	nodes map[cluster.Node]*route
}

// A route has the latest replies of one node. Its times are those of invocations.
type route struct {
	read, accepted, asked time.Duration
	refusals              int // of updates, since the last other reply to one
}

func (r *routes) of(node cluster.Node) *route {
	if r.nodes == nil {
		r.nodes = map[cluster.Node]*route{}
	}
	if r.nodes[node] == nil {
		r.nodes[node] = &route{}
	}
	return r.nodes[node]
}

func (r *routes) observe(o *history.Operation, request opclass.Request) {
	class, measured := request.Measured()
	if !measured {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	node, reply := r.of(request.Node), request.Reply
	switch {
	case class == opclass.Reads && reply == opclass.Answered:
		node.read = max(node.read, o.Invoke)
	case class == opclass.Reads: // The node is down, so its refusals say nothing about its role.
		node.refusals = 0
	case reply == opclass.Answered:
		node.accepted, node.refusals = max(node.accepted, o.Invoke), 0
	case reply == opclass.Refused:
		node.asked = max(node.asked, o.Invoke)
		node.refusals++
	default:
		node.refusals = 0
	}
}

// isReplica reports whether the node has lately served reads and refused updates.
func (r *routes) isReplica(name cluster.Node, lately time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	node := r.of(name)
	return node.refusals >= minRefusals && min(node.read, node.asked) > lately
}

// isPrimary reports whether the node has lately accepted an update, and refused none since.
func (r *routes) isPrimary(name cluster.Node, lately time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	node := r.of(name)
	return node.refusals == 0 && node.accepted > max(lately, 0)
}

// route has a worker at a primary invoke the round's operation, if that is an update and the seat's node is a replica.
// It reports whether that has happened. A replica still gets an update now and then, which shows when it is promoted.
func (s *seat) route(r *Round) bool {
	l := s.load
	ownUpdate := r.delegate == nil && r.tries == 1 && !s.observes()
	if !l.RoutesUpdates || l.LeaderOnly || !ownUpdate || !l.Kinds().OfOperation(&r.operation).Updates {
		return false
	}
	lately := r.now() - 2*l.ObservationInterval()
	if !l.routes.isReplica(s.node, lately) {
		return false
	}
	return s.delegate(r, r.operation, func(node cluster.Node) bool {
		return l.routes.isPrimary(node, lately) && !l.Situation.separates(s.home, node)
	})
}
