package recovery

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/listening"
)

// HealthTimeout limits one health check.
const HealthTimeout = 30 * time.Second

var errClosed = errors.New(service.ClosedPorts)

// Nodes knows whether the nodes are up. A node with a health check is up when that passes. Any other is up when it
// listens or, if it never had a port, when it runs.
type Nodes struct {
	Load     *clientload.Load
	Topology topology.Topology
	Ports    []string // the named ones
	// Health returns the health check of a node, or nil.
	Health func(cluster.Node) func(context.Context) error

	mu     sync.Mutex
	before map[cluster.Node]bool          // whether a node that was surveyed listened, or was healthy
	up     map[cluster.Node]time.Duration // when it was first seen after its last restart
}

// Survey finds out which of the nodes listen or are healthy before the faults. It tries each again until end is called, which
// returns once each has been tried. Nodes that are not surveyed are assumed to have ports.
func (n *Nodes) Survey(ctx context.Context, nodes []cluster.Node) (end, stop func()) {
	n.before = map[cluster.Node]bool{}
	n.up = map[cluster.Node]time.Duration{}
	ctx, cancel := context.WithCancel(ctx)
	var surveying, first sync.WaitGroup
	warm := make(chan struct{})
	for _, node := range xslices.Filter(nodes, n.runs) {
		first.Add(1)
		tried := sync.OnceFunc(first.Done)
		surveying.Go(func() {
			for passed := false; !passed; {
				passed = n.check(ctx, node) == nil
				n.mu.Lock()
				n.before[node] = passed
				n.mu.Unlock()
				tried()
				select {
				case <-warm:
					return
				case <-ctx.Done():
					return
				case <-time.After(listening.Probe):
				}
			}
		})
	}
	end = func() {
		close(warm)
		first.Wait()
	}
	return end, func() {
		cancel()
		surveying.Wait()
	}
}

// check runs the node's health check, or else tries its ports.
func (n *Nodes) check(ctx context.Context, node cluster.Node) error {
	ctx, cancel := context.WithTimeout(ctx, HealthTimeout)
	defer cancel()
	if health := n.Health(node); health != nil {
		return health(ctx)
	}
	if !listening.OnAny(ctx, n.Load.Members, node, n.Ports) {
		return errClosed
	}
	return nil
}

// probe returns why some of the nodes are not up. It records a Listens event for each that has come up.
func (n *Nodes) probe(ctx context.Context, nodes []cluster.Node) map[cluster.Node]error {
	down := map[cluster.Node]error{}
	concurrently.Do(nodes, func(node cluster.Node) {
		began := n.Load.Recorder.Now()
		starting := n.isStarting(node)
		err := n.check(ctx, node)
		n.mu.Lock()
		defer n.mu.Unlock()
		listened, surveyed := n.before[node]
		portless := errors.Is(err, errClosed) && surveyed && !listened
		if err != nil && !portless {
			down[node] = err
		} else if starting && ctx.Err() == nil && n.Load.Situation.Restarted(node) <= began {
			n.up[node] = began
			n.Load.Recorder.Event(history.Event{Type: history.Listens, Nodes: []cluster.Node{node}})
		}
	})
	return down
}

// down returns the running nodes that should be up and are not, and those of them that are still starting. Unserved are
// the nodes whose requests fail, and given up those that need no further wait.
func (n *Nodes) down(ctx context.Context, unserved, givenUp []cluster.Node) (down map[cluster.Node]error, starting []cluster.Node) {
	nodes := xslices.Filter(n.Load.Members.Nodes(), func(node cluster.Node) bool {
		checked := n.Health(node) != nil && n.mustServe(node)
		awaited := n.isStarting(node) && (slices.Contains(unserved, node) || n.owesHealth(node))
		return (checked || awaited) && !slices.Contains(givenUp, node)
	})
	down = n.probe(ctx, nodes)
	return down, xslices.Filter(nodes, func(node cluster.Node) bool { return down[node] != nil && n.isStarting(node) })
}

// isStarting reports whether a running node has not been seen to be up since it was restarted.
func (n *Nodes) isStarting(node cluster.Node) bool {
	restarted := n.Load.Situation.Restarted(node)
	n.mu.Lock()
	defer n.mu.Unlock()
	return restarted > n.up[node] && n.runs(node) && !n.Load.Ledger.Served(service.Scope{Node: node, Group: service.Any}, restarted)
}

// owesHealth reports whether the node must pass its check again. Where a standby opens no port, any node of its group may become one.
func (n *Nodes) owesHealth(node cluster.Node) bool {
	group := n.Topology.GroupOf(node, n.Load.Members.Nodes()).Nodes
	n.mu.Lock()
	defer n.mu.Unlock()
	hasStandby := n.Health(node) == nil && slices.ContainsFunc(group, func(peer cluster.Node) bool { return !n.before[peer] })
	return n.before[node] && !hasStandby && n.mustServe(node)
}

func (n *Nodes) runs(node cluster.Node) bool { return n.Load.Members.State(node) == cluster.Running }

// mustServe reports whether a node runs, and has no reason to refuse.
func (n *Nodes) mustServe(node cluster.Node) bool {
	return n.runs(node) && !n.Load.Situation.Damaged(node) && !n.Load.Members.MayExit(node)
}

// stopped returns the members that should run, and do not.
func (n *Nodes) stopped() []cluster.Node {
	return slices.DeleteFunc(slices.Clone(n.Load.Members.Nodes()), func(node cluster.Node) bool {
		return n.runs(node) || n.Topology.IsDriver(node)
	})
}
