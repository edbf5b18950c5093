package nats_test

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
)

const (
	routes = "routes" // the port at which servers reach each other
	bucket = "registers"
	stream = "elements"
)

// target is a cluster of servers that keep streams on disk.
func target(t *testing.T) harness.Target {
	t.Helper()
	var stderr strings.Builder
	build := exec.Command("go", "tool", "-n", "nats-server") // builds it, and prints where it is
	build.Stderr = &stderr
	path, err := build.Output()
	if err != nil {
		t.Fatalf("nats-server cannot be built: %v: %s", err, stderr.String())
	}
	return harness.Target{
		Name:  "nats",
		World: process.World(),
		Ports: []string{routes},
		Program: func(p cluster.Place) cluster.Program {
			var others []string
			for node, ports := range p.Public {
				if node != p.Node {
					others = append(others, "nats://"+ports[routes])
				}
			}
			slices.Sort(others)
			host, port, _ := strings.Cut(p.Listen, ":")
			return cluster.Program{Path: strings.TrimSpace(string(path)), Args: []string{
				"--name", p.Node, "--addr", host, "--port", port, "--jetstream", "--store_dir", p.Data,
				"--cluster_name", "trial", "--cluster", "nats://" + p.Ports[routes].Listen,
				"--cluster_advertise", p.Ports[routes].Public, "--no_advertise", "--routes", strings.Join(others, ","),
			}}
		},
		Ready:   ready,
		Prepare: prepare,
		Open:    open,
		Leader:  leader,
	}
}

// ready wants JetStream to answer through every server, and every server to hear
// all of them: replies are lost until all routes are there.
func ready(ctx context.Context, c cluster.Cluster) error {
	conns := map[cluster.Node]*nats.Conn{}
	for _, node := range c.Nodes() {
		conn, js, err := connect(ctx, c, node)
		if err != nil {
			return fmt.Errorf("%s: %w", node, err)
		}
		defer conn.Close()
		if _, err := js.AccountInfo(ctx); err != nil {
			return fmt.Errorf("%s: %w", node, err)
		}
		conns[node] = conn
	}
	for _, to := range c.Nodes() {
		for _, from := range c.Nodes() {
			if err := deliver(ctx, conns[from], conns[to], "ready."+from+"."+to); err != nil {
				return fmt.Errorf("%s does not hear %s: %w", to, from, err)
			}
		}
	}
	return nil
}

// deliver publishes through one connection until the other has received a message. A server drops a message if it has
// not yet learned of the subscription.
func deliver(ctx context.Context, from, to *nats.Conn, subject string) error {
	subscription, err := to.SubscribeSync(subject)
	if err != nil {
		return err
	}
	for {
		if err := from.Publish(subject, nil); err != nil {
			return err
		}
		attempt, cancel := context.WithTimeout(ctx, 50*time.Millisecond)
		_, err := subscription.NextMsgWithContext(attempt)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return err
		}
	}
}

// prepare creates what the clients use, the stream last.
func prepare(ctx context.Context, c cluster.Cluster) error {
	conn, js, err := connect(ctx, c, c.Nodes()[0])
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := create(ctx, js.CreateKeyValue, jetstream.KeyValueConfig{Bucket: bucket, Replicas: 3}); err != nil {
		return fmt.Errorf("create the bucket: %w", err)
	}
	if err := create(ctx, js.CreateStream, jetstream.StreamConfig{Name: stream, Replicas: 3}); err != nil {
		return fmt.Errorf("create the stream: %w", err)
	}
	return nil
}

// create sends a request until it is answered and the servers have room for its replicas. NATS delivers a request and
// its reply at most once, and the servers know of no room until they have exchanged the sizes of their disks.
// Creating the same configuration again succeeds.
func create[Config, Created any](ctx context.Context, request func(context.Context, Config) (Created, error), config Config) error {
	const noPlace = 10005 // "no suitable peers for placement"
	for {
		attempt, cancel := context.WithTimeout(ctx, 5*time.Second)
		_, err := request(attempt, config)
		cancel()
		refused, _ := errors.AsType[*jetstream.APIError](err)
		again := errors.Is(err, context.DeadlineExceeded) || refused != nil && refused.ErrorCode == noPlace
		if !again || ctx.Err() != nil {
			return err
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// leader asks one server after the other who leads the bucket.
func leader(ctx context.Context, c cluster.Cluster) (node cluster.Node, err error) {
	for _, asked := range c.Nodes() {
		if node, err = leaderAsToldBy(ctx, c, asked); err == nil {
			break
		}
	}
	return node, err
}

func leaderAsToldBy(ctx context.Context, c cluster.Cluster, asked cluster.Node) (cluster.Node, error) {
	ctx, cancel := context.WithTimeout(ctx, 150*time.Millisecond)
	defer cancel()
	conn, js, err := connect(ctx, c, asked)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	registers, err := js.Stream(ctx, "KV_"+bucket)
	if err != nil {
		return "", err
	}
	return registers.CachedInfo().Cluster.Leader, nil
}
