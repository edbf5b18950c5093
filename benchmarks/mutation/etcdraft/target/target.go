// Package target is a key-value store and a set on go.etcd.io/raft/v3. It uses only the public
// APIs of that library and of Rashomon.
//
// Updates go through the log and reads use ReadIndex. Any node accepts both. PreVote and
// CheckQuorum are enabled, and members join and leave one at a time.
package target

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

const (
	// statusTimeout limits the search for the leader.
	statusTimeout = 200 * time.Millisecond
	// changeTimeout limits one attempt to change the members. The library drops a change
	// without an error while another one is pending.
	changeTimeout = time.Second
)

// Target returns the store as a target. Its World is nil.
func Target() harness.Target {
	return harness.Target{
		Name:     "etcd-raft",
		Claim:    history.Claim{CAP: "CP", Available: history.WithPartialPartitions},
		Settings: declaredSettings(),
		Program:  func(cluster.Place) cluster.Program { return cluster.Program{Run: run} },
		Ready:    ready,
		Open: func(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
			return &client{cluster: c, node: node}, nil
		},
		Leader: func(ctx context.Context, c cluster.Cluster) (cluster.Node, error) {
			return leader(ctx, c, c.Nodes())
		},
		Join: func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
			if err := c.Start(ctx, node); err != nil {
				return err
			}
			return change(ctx, c, opJoin, node)
		},
		Leave: func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
			return change(ctx, c, opLeave, node)
		},
		Members:       members,
		Elected:       regexp.MustCompile(`became leader at term (\d+)`),
		ReplicatedLog: harness.ReplicatedLog{Files: []string{traceFile}, Read: readTrace},
		Probe:         harness.Probe{Read: probe, DurableTerm: true},
		Sometimes: map[string]*regexp.Regexp{
			"snapshot installed":           regexp.MustCompile(`restored snapshot`),
			"conflicting entries replaced": regexp.MustCompile(`found conflict at index`),
			"leader lost its quorum":       regexp.MustCompile(`stepped down to follower`),
		},
	}
}

// nodeID returns 3 for n3. Worlds name all nodes in this way.
func nodeID(node cluster.Node) uint64 {
	id, _ := strconv.ParseUint(strings.TrimPrefix(node, "n"), 10, 64)
	return id
}

func nodeName(id uint64) cluster.Node { return "n" + strconv.FormatUint(id, 10) }

// ask sends one request over a new connection.
func ask(ctx context.Context, c cluster.Cluster, node cluster.Node, req request) ([]int64, error) {
	client := &client{cluster: c, node: node}
	defer client.Close()
	return client.call(ctx, req)
}

// ready succeeds once every node serves a read.
func ready(ctx context.Context, c cluster.Cluster) error {
	for _, node := range c.Nodes() {
		if _, err := ask(ctx, c, node, request{op: opRead}); err != nil {
			return fmt.Errorf("read from %s: %w", node, err)
		}
	}
	return nil
}

func probe(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.NodeState, error) {
	status, err := ask(ctx, c, node, request{op: opStatus})
	if err != nil {
		return harness.NodeState{}, err
	}
	if len(status) != 4 {
		return harness.NodeState{}, errMalformed
	}
	return harness.NodeState{
		Term: uint64(status[0]), Leader: uint64(status[1]) == nodeID(node),
		Applied: uint64(status[2]), Hash: strconv.FormatInt(status[3], 16),
	}, nil
}

// leader returns the node that claims to lead in the highest term.
func leader(ctx context.Context, c cluster.Cluster, nodes []cluster.Node) (cluster.Node, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	terms := make([]uint64, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() {
			if state, err := probe(ctx, c, node); err == nil && state.Leader {
				terms[i] = state.Term
			}
		})
	}
	asking.Wait()
	best, highest := "", uint64(0)
	for i, term := range terms {
		if term > highest {
			best, highest = nodes[i], term
		}
	}
	if best == "" {
		return "", errors.New("no node claims to be the leader")
	}
	return best, nil
}

// change asks the leader to add or remove a node. After an earlier attempt, a joining node may itself lead.
func change(ctx context.Context, c cluster.Cluster, op operation, node cluster.Node) error {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	nodes := c.Nodes()
	if op == opJoin {
		nodes = append(nodes, node)
	}
	leader, err := leader(ctx, c, nodes)
	if err != nil {
		return err
	}
	_, err = ask(ctx, c, leader, request{op: op, value: int64(nodeID(node))})
	return err
}

func members(ctx context.Context, c cluster.Cluster, node cluster.Node) (nodes []cluster.Node, err error) {
	ids, err := ask(ctx, c, node, request{op: opMembers})
	for _, id := range ids {
		nodes = append(nodes, nodeName(uint64(id)))
	}
	return nodes, err
}
