// Package membership tracks which nodes make up a trial's cluster, and adds and removes nodes.
package membership

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

// Config describes the initial members.
type Config struct {
	Nodes    int
	Topology topology.Topology
	Workers  int
	Spares   []cluster.Node // the nodes that may join; none if the members never change
	Role     string         // of the nodes that join and leave
	Logs     logwatch.Dir
	Env      *runenv.Env
}

// A Cluster is a world's cluster whose Nodes are only the current members. A node that has left
// stays down. Its methods may be called concurrently.
type Cluster struct {
	// Cluster has all nodes, including spares. The caller sets it once the world has built it.
	cluster.Cluster
	topology topology.Topology
	role     string
	env      *runenv.Env
	logs     logwatch.Dir

	mu      sync.Mutex
	members []cluster.Node
	left    []cluster.Node                  // former members
	spares  []cluster.Node                  // nodes that have never run
	found   map[cluster.Node][]cluster.Node // each node's Place.Members; nil if the members never change
	homes   []cluster.Node                  // the node of each worker's clients
	logged  logwatch.Spans                  // what each node logged while it was a member
	open    []change                        // changes whose outcome is unknown; nil if there are none
}

// New returns the initial members.
func New(c Config) *Cluster {
	m := &Cluster{topology: c.Topology, role: c.Role, env: c.Env, logs: c.Logs, members: cluster.Names(c.Nodes), spares: c.Spares}
	serving := m.Serving()
	for i := range c.Workers {
		m.homes = append(m.homes, serving[i%len(serving)])
	}
	if len(c.Spares) > 0 {
		m.found = map[cluster.Node][]cluster.Node{}
		for _, node := range m.members {
			m.found[node] = slices.Clone(m.members)
		}
	}
	return m
}

// Unwrap lets [cluster.As] find the world's optional interfaces.
func (m *Cluster) Unwrap() cluster.Cluster { return m.Cluster }

// RunEnv implements the interface that runenv.Of looks for.
func (m *Cluster) RunEnv() *runenv.Env { return m.env }

// Fixed reports whether the members never change.
func (m *Cluster) Fixed() bool { return m.found == nil }

// Spares returns the nodes that may still join. It must not be called during a change.
func (m *Cluster) Spares() []cluster.Node { return slices.Clone(m.spares) }

// Logged returns the parts of the logs that nodes wrote as members. It must not be called during a change.
func (m *Cluster) Logged() logwatch.Spans { return m.logged }

// Running reports whether the node is a member and is running.
func (m *Cluster) Running(node cluster.Node) bool {
	return slices.Contains(m.Nodes(), node) && m.State(node) == cluster.Running
}

// Changing reports whether the outcome of a change is unknown.
func (m *Cluster) Changing() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.open != nil
}

// Nodes returns the current members.
func (m *Cluster) Nodes() []cluster.Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.members)
}

// Serving returns the current members that clients may use.
func (m *Cluster) Serving() []cluster.Node { return xslices.Filter(m.Nodes(), m.topology.Serves) }

// Tested returns the current members that are not dependencies.
func (m *Cluster) Tested() []cluster.Node { return m.topology.Tested(m.Nodes()) }

// changeable returns those of the nodes whose role may join and leave.
func (m *Cluster) changeable(nodes []cluster.Node) []cluster.Node {
	return m.topology.With(m.role, nodes)
}

// All returns the current and former members.
func (m *Cluster) All() []cluster.Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Concat(m.members, m.left)
}

// Start starts a node unless it has left, so healing an earlier fault does not bring it back.
func (m *Cluster) Start(ctx context.Context, node cluster.Node) error {
	if m.hasLeft(node) {
		return nil
	}
	err := m.Cluster.Start(ctx, node)
	if m.hasLeft(node) { // meanwhile
		err = errors.Join(err, m.Cluster.Kill(ctx, node))
	}
	return err
}

func (m *Cluster) hasLeft(node cluster.Node) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Contains(m.left, node)
}

// Home returns the node to which a worker's clients are pinned.
func (m *Cluster) Home(worker int) cluster.Node {
	if m.Fixed() {
		return m.homes[worker]
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.homes[worker]
}

// FoundBy returns a node's Place.Members.
func (m *Cluster) FoundBy(node cluster.Node) []cluster.Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.found[node]
}

// MayExit reports whether the node is not a member or is being added or removed. Its exit is then not a crash.
func (m *Cluster) MayExit(node cluster.Node) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return !slices.Contains(m.members, node) || slices.ContainsFunc(m.open, func(c change) bool { return c.node == node })
}

// HasAbandoned reports whether the outcome of an attempt is still unknown.
func (m *Cluster) HasAbandoned() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.ContainsFunc(m.open, func(c change) bool { return c.once })
}

// rebalance spreads the workers evenly over the members, moving few of them. The caller holds mu.
func (m *Cluster) rebalance() {
	serving := xslices.Filter(m.members, m.topology.Serves)
	share, count := max(1, len(m.homes)/len(serving)), map[cluster.Node]int{}
	var moving []int
	for worker, node := range m.homes {
		if !slices.Contains(serving, node) || count[node] == share {
			moving = append(moving, worker)
			continue
		}
		count[node]++
	}
	for _, worker := range moving {
		least := slices.MinFunc(serving, func(a, b cluster.Node) int { return count[a] - count[b] })
		m.homes[worker] = least
		count[least]++
	}
}
