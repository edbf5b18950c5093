package zookeeper

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/go-zookeeper/zk"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// number is by which servers know one.
func number(place cluster.Place, node cluster.Node) int {
	return 1 + slices.Index(slices.Sorted(maps.Keys(place.Public)), node)
}

// entry is a server's in the configuration.
func entry(place cluster.Place, node cluster.Node) string {
	peer, election := place.Public[node][peerPort], place.Public[node][electionPort]
	if node == place.Node {
		peer, election = place.Ports[peerPort].Listen, place.Ports[electionPort].Listen
	}
	_, port, _ := net.SplitHostPort(election)
	text := fmt.Sprintf("server.%d=%s:%s", number(place, node), peer, port)
	if place.Members != nil { // one that is changed must say where clients go, too
		text += ":participant;" + place.Peers[node]
	}
	return text
}

// A registry maps the nodes' names to their entries.
type registry struct{ entries sync.Map }

// program is Target.Program, which learns of all entries.
func (r *registry) program(of func(cluster.Place) cluster.Program) func(cluster.Place) cluster.Program {
	return func(place cluster.Place) cluster.Program {
		r.entries.Store(place.Node, entry(place, place.Node))
		return of(place)
	}
}

// join is Target.Join. A server follows the leader before it has a vote.
func (r *registry) join(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	if err := c.Start(ctx, node); err != nil {
		return err
	}
	s, err := statusOf(ctx, c.Address(node))
	if err != nil {
		return fmt.Errorf("query %s for its mode: %w", node, err)
	}
	if s.mode != "follower" {
		return fmt.Errorf("%s is in mode %q, want follower", node, s.mode)
	}
	joining, _ := r.entries.Load(node)
	return r.change(ctx, c, node, true, []string{joining.(string)}, nil)
}

// leave is Target.Leave.
func (r *registry) leave(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	leaving, _ := r.entries.Load(node)
	id, _, _ := strings.Cut(strings.TrimPrefix(leaving.(string), "server."), "=")
	return r.change(ctx, c, node, false, nil, []string{id})
}

// change has the leader change the configuration, unless it is already so that the node is in there or not.
func (r *registry) change(ctx context.Context, c cluster.Cluster, node cluster.Node, in bool, joining, leaving []string) error {
	first, err := leader(ctx, c)
	if err != nil {
		return err
	}
	known, err := r.members(ctx, c, first)
	if err != nil || slices.Contains(known, node) == in {
		return err
	}
	s, err := begin(ctx, c.Address(first), defaultSession)
	if err != nil {
		return err
	}
	defer s.close()
	return s.do(ctx, func(conn *zk.Conn) error { _, err := conn.IncrementalReconfig(joining, leaving, -1); return err })
}

// members is Target.Members: those of the configuration that the node has.
func (r *registry) members(ctx context.Context, c cluster.Cluster, node cluster.Node) (nodes []cluster.Node, err error) {
	s, err := begin(ctx, c.Address(node), defaultSession)
	if err != nil {
		return nil, err
	}
	defer s.close()
	var configuration []byte
	err = s.do(ctx, func(conn *zk.Conn) (err error) { configuration, _, err = conn.Get("/zookeeper/config"); return err })
	if err != nil {
		return nil, fmt.Errorf("query %s for its configuration: %w", node, err)
	}
	r.entries.Range(func(node, entry any) bool {
		id, _, _ := strings.Cut(entry.(string), "=")
		if strings.Contains(string(configuration), id+"=") {
			nodes = append(nodes, node.(cluster.Node))
		}
		return true
	})
	return nodes, nil
}
