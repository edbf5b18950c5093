package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	natsclient "github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/targets/nats"
	"github.com/rashomon-io/rashomon/workloads"
)

// natsTarget is the built-in target on three servers that sync every write, with a probe and a
// leader query that ask each server for its own state.
func natsTarget(version string) harness.Target {
	target := nats.Target(nats.Options{AlwaysSync: true, Version: version})
	target.Defaults.Nodes = 3
	// NATS documents monotonic reads too, but a deposed leader also answers for a moment after a partition heals.
	target.Claim.Guarantees = []string{history.LinearizableWrites, history.MonotonicWrites}
	open := target.Open
	target.Open = func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
		client, err := open(ctx, c, node)
		if err != nil {
			return nil, err
		}
		return cautiousClient{client.(builtinClient)}, nil
	}
	target.Leader = natsLeader
	target.Probe = harness.Probe{Read: natsProbe}
	return target
}

type builtinClient interface {
	workloads.RegisterClient
	workloads.SetClient
	workloads.QueueClient
	workloads.LogClient
	workloads.WatchClient
	harness.PayloadClient
	DeleteKey(ctx context.Context, key string) (kv.Result, error)
	RunTxn(ctx context.Context, txn kv.Txn) (kv.Result, error)
}

// A cautiousClient draws no conclusions from answers that a deposed leader may have given.
type cautiousClient struct{ builtinClient }

func (c cautiousClient) CompareAndSet(ctx context.Context, key string, old, new int64) (bool, error) {
	swapped, err := c.builtinClient.CompareAndSet(ctx, key, old, new)
	if _, ok := errors.AsType[*workloads.Mismatch](err); ok {
		return false, harness.Definite(errors.New("read another value, which may be stale"))
	}
	return swapped, doubtRefusal(err)
}

func (c cautiousClient) RunTxn(ctx context.Context, txn kv.Txn) (kv.Result, error) {
	result, err := c.builtinClient.RunTxn(ctx, txn)
	return result, doubtRefusal(err)
}

// doubtRefusal makes a refusal indefinite. Every server that believes that it leads receives an
// update, so the real leader may apply one that a deposed leader has refused.
func doubtRefusal(err error) error {
	if refusal, ok := errors.AsType[*jetstream.APIError](err); ok {
		return refusal
	}
	return err
}

// A replica is one server's copy of a stream.
type replica struct {
	Name  string
	State struct {
		Last uint64 `json:"last_seq"`
	}
	Cluster struct{ Leader cluster.Node }
}

// natsLeader returns the leader of the stream that the clients use, which is the longest. The
// built-in query names the leader of an idle stream while that one has none, which looks like a failover.
func natsLeader(ctx context.Context, c cluster.Cluster) (leader cluster.Node, err error) {
	ctx, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	nodes := c.Nodes()
	answers := make([][]replica, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() { answers[i], _ = replicasOn(ctx, c.Address(node)) }) // a server that is down has no vote
	}
	asking.Wait()
	all := slices.Concat(answers...)
	var longest replica
	for _, r := range all {
		if r.State.Last > longest.State.Last {
			longest = r
		}
	}
	votes := map[cluster.Node]int{}
	for _, r := range all {
		if r.Name == longest.Name && r.Cluster.Leader != "" {
			votes[r.Cluster.Leader]++
		}
	}
	for _, node := range nodes {
		if votes[node] > votes[leader] {
			leader = node
		}
	}
	if leader == "" {
		return "", errors.New("no server reports a leader of the stream")
	}
	return leader, nil
}

// natsProbe reports the sum of the last sequences of a server's streams, of which a trial uses one.
// Servers are compared if they have the same streams. There is no hash, because a replica that is
// catching up skips messages that the leader has deleted since.
func natsProbe(ctx context.Context, c cluster.Cluster, node cluster.Node) (state harness.NodeState, err error) {
	replicas, err := replicasOn(ctx, c.Address(node))
	var names []string
	for _, r := range replicas {
		names = append(names, r.Name)
		state.Applied += r.State.Last
	}
	slices.Sort(names)
	state.Group = strings.Join(names, ",")
	return state, err
}

// replicasOn queries the monitoring endpoint of one server, which answers without asking others.
func replicasOn(ctx context.Context, address string) (replicas []replica, err error) {
	timeout := natsclient.DefaultTimeout
	if deadline, bounded := ctx.Deadline(); bounded {
		timeout = time.Until(deadline)
	}
	conn, err := natsclient.Connect("nats://"+address, natsclient.UserInfo("admin", "admin"), // the target's system account
		natsclient.NoReconnect(), natsclient.Timeout(timeout))
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	reply, err := conn.RequestWithContext(ctx, "$SYS.REQ.SERVER."+conn.ConnectedServerId()+".JSZ", []byte(`{"accounts": true, "streams": true}`))
	if err != nil {
		return nil, err
	}
	var report struct {
		Data struct {
			Accounts []struct {
				Streams []replica `json:"stream_detail"`
			} `json:"account_details"`
		}
	}
	if err := json.Unmarshal(reply.Data, &report); err != nil {
		return nil, fmt.Errorf("invalid JSZ reply %.100q: %w", reply.Data, err)
	}
	for _, account := range report.Data.Accounts {
		replicas = append(replicas, account.Streams...)
	}
	return replicas, nil
}
