package consensus

import (
	"context"
	"fmt"
	"slices"

	hraft "github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// What a leader can be asked to do with a node.
const (
	Joins  = "join"
	Leaves = "leave"
)

// Change has a node join or leave, and returns nil when that is committed. Only a leader can. What
// is so already is committed again.
func (m *Member) Change(verb string, node cluster.Node) error {
	if _, known := m.env.Place.Peers[node]; !known {
		return fmt.Errorf("invalid node name %.100q", node)
	}
	if verb == Joins {
		return m.AddVoter(hraft.ServerID(node), hraft.ServerAddress(node), 0, EnqueueTimeout).Error()
	}
	return m.RemoveServer(hraft.ServerID(node), 0, EnqueueTimeout).Error()
}

// Members returns who makes up the cluster, as this member believes.
func (m *Member) Members() []cluster.Node { return membersOf(m.Raft) }

func membersOf(r *hraft.Raft) (names []cluster.Node) {
	return xslices.Map(r.GetConfiguration().Configuration().Servers, func(server hraft.Server) cluster.Node { return string(server.ID) })
}

// Changes returns a harness.Target's Join or Leave, by the verb: ask says who leads, and tell has
// that node carry out a change.
func Changes(verb string, ask Ask, tell func(ctx context.Context, c cluster.Cluster, leader cluster.Node, verb string, node cluster.Node) error) func(context.Context, cluster.Cluster, cluster.Node) error {
	return func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
		if verb == Joins {
			if err := c.Start(ctx, node); err != nil {
				return err
			}
		}
		leader, err := Leader(ctx, larger{c, node}, ask)
		if err != nil {
			return err
		}
		return tell(ctx, c, leader, verb, node)
	}
}

// A larger cluster has one more member: who joins may lead before others are told that it has.
type larger struct {
	cluster.Cluster
	node cluster.Node
}

func (l larger) Nodes() []cluster.Node {
	nodes := l.Cluster.Nodes()
	if !slices.Contains(nodes, l.node) {
		nodes = append(nodes, l.node)
	}
	return nodes
}
