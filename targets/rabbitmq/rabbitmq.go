// Package rabbitmq is the target rabbitmq: a RabbitMQ cluster with replicated queues, and its
// official client.
//
// # A node
//
// Each node is one server (node.go). Servers meet at a port of their own, that of Erlang's
// distribution. Each queue has a copy on every node: by default a classic queue with mirrors,
// or else a quorum queue.
//
// # What it claims
//
// RabbitMQ's documentation says of partitions (https://www.rabbitmq.com/docs/3.13/partitions):
// "Classic mirrored queues which are split across the partition will end up with one leader on
// each side of the partition, again with both sides acting independently." Afterwards one side is
// trusted, and "any changes which have occurred on other partitions will be lost".
//
// Of quorum queues (https://www.rabbitmq.com/docs/3.13/quorum-queues) it says that they are "a
// durable, replicated FIFO queue based on the Raft consensus algorithm". "A message that was
// successfully confirmed back to the publisher using the publisher confirms feature should not be
// lost as long as at least a majority of RabbitMQ nodes hosting the quorum queue are not
// permanently made unavailable." And with mirrors, "certain failure scenarios can result in
// mirrored queues confirming messages too early, potentially resulting in a data loss".
//
// So mirrored queues lose messages, and give some twice or out of order, however partitions are
// handled. Quorum queues are held to what a queue is.
//
// A lock is never more than a lease: who is cut off loses what he has taken, and does not know.
package rabbitmq

import (
	"context"
	"fmt"
	"math"

	amqp "github.com/rabbitmq/amqp091-go"
	"golang.org/x/sync/errgroup"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/targets/internal/options"
)

const (
	image = "rabbitmq:3.10"
	// distribution is the port at which servers meet.
	distribution = "distribution"
)

// Options are what a user can choose. The zero Options are RabbitMQ's defaults, with mirrors, but
// for its times.
type Options struct {
	// quorum has queues replicated by Raft.
	quorum bool
	// partitions is cluster_partition_handling: "ignore", "pause_minority" or "autoheal".
	partitions string
	// defaultTimes are RabbitMQ's own: a node is down after a minute. Otherwise they are tuned to
	// trials of seconds.
	defaultTimes bool
	// image is the container image, such as that of another version; empty for the usual one.
	image string
}

// Choices are examples of what ParseOptions reads, for lists.
var Choices = []string{"queues=quorum", "cluster_partition_handling=autoheal", "timeouts=default", "image=rabbitmq:3.13"}

// ParseOptions reads "key=value,key=value", such as "queues=quorum"; empty means the defaults.
//
//	queues=mirrored|quorum
//	cluster_partition_handling=ignore|pause_minority|autoheal
//	timeouts=tuned|default
//	image=REFERENCE
func ParseOptions(text string) (Options, error) {
	return options.Parse(text, (*Options).list, Choices)
}

// String is what ParseOptions reads, without the defaults.
func (o Options) String() string { return o.list().String() }

func (o *Options) list() options.List {
	return options.List{
		options.Switch("queues", &o.quorum, "mirrored", "quorum"),
		options.Word("cluster_partition_handling", &o.partitions, "ignore", "ignore", "pause_minority", "autoheal"),
		options.Switch("timeouts", &o.defaultTimes, "tuned", "default"),
		options.Image(&o.image),
	}
}

// Target returns the target. Its World is nil. It has no Leader, as each queue has its own.
func Target(options Options) harness.Target {
	return harness.Target{
		Name:    "rabbitmq",
		Options: options.String(),
		Claim:   options.claim(),
		Ports:   []string{distribution},
		Program: options.program,
		Ready:   options.ready,
		Open:    options.open,
	}
}

// claim is argued in the package comment.
func (o Options) claim() history.Claim {
	if o.quorum {
		return history.Claim{CAP: "CP", Expect: []string{string(anomaly.HeldTwice)}}
	}
	claim := history.Claim{CAP: "AP", Expect: []string{
		string(anomaly.LostCommit), string(anomaly.OutOfOrder), string(anomaly.DequeuedTwice), string(anomaly.HeldTwice),
	}}
	if o.partitions == "autoheal" { // the other policies can leave queues split or unavailable
		claim.Workloads = map[string]history.WorkloadClaim{"queue": {Expect: claim.Expect, Guarantees: []string{history.LinearizableWhenHealthy}}}
	}
	return claim
}

// ready is Target.Ready: a queue that is declared through the first node is known to all.
func (o Options) ready(ctx context.Context, c cluster.Cluster) error {
	declare := func(node cluster.Node, passive bool) error {
		s, err := connect(ctx, c, node)
		if err != nil {
			return fmt.Errorf("connect to %s: %w", node, err)
		}
		defer s.close()
		defer s.until(ctx)()
		how := s.channel.QueueDeclare
		if passive {
			how = s.channel.QueueDeclarePassive
		}
		if _, err := how(runenv.Key(c, "ready"), true, false, false, false, o.queueArguments(c)); err != nil {
			return fmt.Errorf("declare a queue through %s: %w", node, err)
		}
		return nil
	}
	nodes := c.Nodes()
	if err := declare(nodes[0], false); err != nil {
		return err
	}
	var others errgroup.Group
	for _, node := range nodes[1:] {
		others.Go(func() error { return declare(node, true) })
	}
	return others.Wait()
}

func (c *client) arguments() amqp.Table { return c.queueArguments(c.cluster) }

// queueArguments are those of all queues in the cluster.
func (o Options) queueArguments(c cluster.Cluster) amqp.Table {
	if o.quorum {
		return amqp.Table{
			amqp.QueueTypeArg: amqp.QueueTypeQuorum,
			// By default a queue is on three nodes, so a minority of a larger cluster can hold its majority.
			"x-quorum-initial-group-size": int32(len(c.Nodes())),
			// By default RabbitMQ 4 drops a message that was returned 20 times, as a lock's is.
			"x-delivery-limit": int32(math.MaxInt32),
		}
	}
	return amqp.Table{amqp.QueueTypeArg: amqp.QueueTypeClassic}
}
