package etcd

import (
	"context"
	"errors"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// maintenance is Target.Maintenance. It has no Snapshot, because etcd takes Raft snapshots only by itself.
var maintenance = harness.Maintenance{Transfer: moveLeader, Compact: compactHistory, Defrag: defragment, Admin: administer}

// onMember calls do with a client of the node.
func onMember(c cluster.Cluster, node cluster.Node, do func(*clientv3.Client) error) error {
	client, err := dial(c.Address(node))
	if err != nil {
		return err
	}
	return errors.Join(do(client), client.Close())
}

func moveLeader(ctx context.Context, c cluster.Cluster, leader, successor cluster.Node) error {
	asking, cancel := context.WithTimeout(ctx, 10*statusBudget) // Unlike a query for the leader, this one is not repeated.
	defer cancel()
	s := statusOf(asking, c.Address(successor))
	if s.err != nil {
		return fmt.Errorf("query %s for its member ID: %w", successor, s.err)
	}
	return onMember(c, leader, func(client *clientv3.Client) error {
		_, err := client.MoveLeader(ctx, s.member)
		return err
	})
}

// compactHistory discards all revisions before the node's latest one, on every member.
func compactHistory(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	return onMember(c, node, func(client *clientv3.Client) error {
		status, err := client.Status(ctx, c.Address(node))
		if err != nil {
			return err
		}
		_, err = client.Compact(ctx, status.Header.Revision, clientv3.WithCompactPhysical())
		return err
	})
}

func defragment(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	return onMember(c, node, func(client *clientv3.Client) error {
		_, err := client.Defragment(ctx, c.Address(node))
		return err
	})
}
