package raft

import (
	"context"
	"errors"
	"strings"

	hraft "github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/internal/consensus"
	"github.com/rashomon-io/rashomon/targets/internal/line"
)

// heartbeats is how a node handles the leader's heartbeats.
type heartbeats string

const (
	// fast heartbeats bypass the library's main loop, as they do with its own network transport.
	// They expose its issue 695.
	fast heartbeats = "fast"
	// queued heartbeats wait in the main loop like other messages.
	queued heartbeats = "queued"
)

const (
	// lossyStop drops the end of the log during a graceful shutdown.
	//
	// Visible when a majority is stopped under load. A killed node never runs that code.
	lossyStop Bug = "lossy-stop"

	// lossyTransfer acknowledges the updates that a leader refuses while it hands over, as if its
	// successor would apply them.
	//
	// Visible when the leadership is transferred under load.
	lossyTransfer Bug = "lossy-transfer"
)

// fastHeartbeats reports whether nodes use the fast path. Lease reads never do: a follower could then start
// an election just after it has promised not to.
func (o Options) fastHeartbeats() bool { return o.heartbeats != queued && o.Reads != Lease }

// maintenance returns Target.Maintenance. With lease reads there is no transfer, because it would elect a
// successor while the lease is still valid.
func maintenance(options Options) harness.Maintenance {
	m := harness.Maintenance{
		Snapshot: func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
			return administer(ctx, c, node, "snapshot")
		},
	}
	if options.Reads != Lease {
		m.Transfer = func(ctx context.Context, c cluster.Cluster, leader, successor cluster.Node) error {
			return administer(ctx, c, leader, "hand-over", successor)
		}
	}
	return m
}

// administer sends a request to a node, and returns any reply other than ok as an error.
func administer(ctx context.Context, c cluster.Cluster, node cluster.Node, request ...string) error {
	reply, err := line.Ask(ctx, c, node, request...)
	if err == nil && reply[0] != "ok" {
		err = errors.New(strings.TrimPrefix(strings.Join(reply, " "), "failed "))
	}
	return err
}

// dropTail implements LossyStop. It fails in a node that was killed, whose disk is gone.
func dropTail(disk *consensus.Disk) error {
	const dropped = 10 // entries
	last, err := disk.Log.LastIndex()
	if err != nil || last <= dropped {
		return err
	}
	return disk.Log.DeleteRange(last-dropped+1, last)
}

// ackDuringTransfer implements LossyTransfer.
func (s *server) ackDuringTransfer(verb string, command []byte) string {
	future := s.raft.Apply(command, enqueueTimeout)
	if errors.Is(future.Error(), hraft.ErrLeadershipTransferInProgress) && (verb == "set" || verb == "add") {
		return "ok"
	}
	return await(future)
}
