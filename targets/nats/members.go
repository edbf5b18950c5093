package nats

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

const (
	// administrator is the name, and the password, of who may change the cluster: the system account's user.
	administrator = "admin"
	// removalBudget is for one server to have another removed.
	removalBudget = time.Second
	// notMember is JetStream's error that a server to be removed is none of the cluster.
	notMember = 10044
)

// A group are the servers that replicate something, as its leader knows them.
type group struct {
	Leader   cluster.Node `json:"leader"`
	Replicas []replica    `json:"replicas"` // but for the leader
}

type replica struct {
	Peer    string `json:"peer"`    // see peerID
	Current bool   `json:"current"` // it has all that the leader has
}

// nodes are the group's.
func (g group) nodes() []cluster.Node {
	nodes := []cluster.Node{g.Leader}
	for _, node := range cluster.Names(cluster.MaxNodes) {
		if id := peerID(node); slices.ContainsFunc(g.Replicas, func(r replica) bool { return r.Peer == id }) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// peerID is by what servers know each other, also those that they have never heard: a hash of the name.
func peerID(node cluster.Node) string {
	const digits = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	sum := sha256.Sum256([]byte(node))
	id := sum[:8]
	for i, b := range id {
		id[i] = digits[int(b)%len(digits)]
	}
	return string(id)
}

// administer returns a client of a server that may change the cluster.
func administer(c cluster.Cluster, node cluster.Node) *client {
	return &client{address: administrator + ":" + administrator + "@" + c.Address(node)}
}

// servers returns those of the cluster, as their leader knows them, whom the client's server hears.
func (c *client) servers(ctx context.Context) (group, error) {
	reply, err := c.request(ctx, &nats.Msg{Subject: "$SYS.REQ.SERVER.PING.JSZ", Data: []byte(`{"leader_only": true}`)})
	if err != nil {
		return group{}, fmt.Errorf("list servers: %w", err)
	}
	var told struct {
		Data struct {
			Servers group `json:"meta_cluster"`
		} `json:"data"`
	}
	err = json.Unmarshal(reply.Data, &told)
	return told.Data.Servers, err
}

// join is Target.Join. Others add a server as soon as they hear it, and give it the streams that lack a
// replica.
func join(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	if err := c.Start(ctx, node); err != nil {
		return err
	}
	known, err := members(ctx, c, node)
	if err != nil {
		return err
	}
	if !slices.Contains(known, node) {
		return fmt.Errorf("%s is not in the server list yet: %v", node, known)
	}
	return replicated(ctx, c.Address(node), len(known))
}

// leave is Target.Leave. In each of its streams another server takes its place at once, and votes although
// it has nothing yet. So it stays until the others have all.
func leave(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	others := slices.DeleteFunc(c.Nodes(), func(other cluster.Node) bool { return other == node })
	err := errors.New("there is no other server")
	for _, other := range others {
		if err = remove(ctx, c, other, node); err == nil {
			return replicated(ctx, c.Address(other), len(others))
		}
	}
	return err
}

// remove has a server tell the leader of all that one is to be removed. One that runs would be added
// again, so it is killed first.
func remove(ctx context.Context, c cluster.Cluster, told, node cluster.Node) error {
	ctx, cancel := context.WithTimeout(ctx, removalBudget)
	defer cancel()
	all, err := describe(ctx, c.Address(told))
	if err != nil {
		return err
	}
	for stream, is := range all {
		if !is.Cluster.spares(node) {
			return fmt.Errorf("cannot remove %s yet: another replica of stream %s has not caught up", node, stream)
		}
	}
	if err := c.Kill(ctx, node); err != nil {
		return err
	}
	admin := administer(c, told)
	defer admin.Close()
	_, err = admin.ask(ctx, "SERVER.REMOVE", map[string]any{"peer_id": peerID(node)})
	if err != nil && !hasCode(err, notMember) {
		return fmt.Errorf("remove %s through %s: %w", node, told, err)
	}
	return nil
}

// spares reports whether all replicas but the node's have all that the leader has.
func (g group) spares(node cluster.Node) bool {
	return !slices.ContainsFunc(g.Replicas, func(r replica) bool { return !r.Current && r.Peer != peerID(node) })
}

// describe returns what the leaders of the streams say of these.
func describe(ctx context.Context, address string) (map[string]answer, error) {
	asked := &client{address: address}
	defer asked.Close()
	all := map[string]answer{}
	for _, stream := range streams {
		told, err := asked.ask(ctx, "STREAM.INFO."+stream, nil)
		if err != nil {
			return nil, fmt.Errorf("list replicas of %s: %w", stream, err)
		}
		all[stream] = told
	}
	return all, nil
}

// replicated returns nil if all streams have the replicas that they can have, of which none lacks anything.
func replicated(ctx context.Context, address string, servers int) error {
	all, err := describe(ctx, address)
	if err != nil {
		return err
	}
	for stream, is := range all {
		current := 1
		for _, replica := range is.Cluster.Replicas {
			if replica.Current {
				current++
			}
		}
		if want := min(is.Config.Replicas, servers); current < want {
			return fmt.Errorf("%d of %d replicas of stream %s are up to date", current, want, stream)
		}
	}
	return nil
}

// members is Target.Members: those whom the leader knows that the node hears.
func members(ctx context.Context, c cluster.Cluster, node cluster.Node) ([]cluster.Node, error) {
	asked := administer(c, node)
	defer asked.Close()
	known, err := asked.servers(ctx)
	return known.nodes(), err
}
