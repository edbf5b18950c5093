package workloads_test

import (
	"context"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

// A laggingStore has a copy of its registers on each node. An update reaches the other copies after a short lag, and a
// read refreshes its own. With trustsCopy, a compare-and-set fails if the node's copy has another value. That is legal
// as long as a client expects only what its own node has shown.
type laggingStore struct {
	trustsCopy bool

	mu     sync.Mutex
	values map[string]int64
	copies map[cluster.Node]map[string]int64
}

type laggingClient struct {
	*laggingStore
	node cluster.Node
}

func (c laggingClient) Read(_ context.Context, key string) (int64, bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	value, found := c.values[key]
	c.copies[c.node][key] = value
	return value, found, nil
}

func (c laggingClient) Write(_ context.Context, key string, value int64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.store(key, value)
	return nil
}

func (c laggingClient) store(key string, value int64) {
	c.values[key], c.copies[c.node][key] = value, value
	time.AfterFunc(50*time.Millisecond, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, values := range c.copies {
			values[key] = c.values[key]
		}
	})
}

func (c laggingClient) CompareAndSet(_ context.Context, key string, old, value int64) (bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	swaps := c.values[key] == old && (!c.trustsCopy || c.copies[c.node][key] == old)
	if swaps {
		c.store(key, value)
	}
	return swaps, nil
}

func (laggingClient) Close() error { return nil }

// slowReplies makes each reply take a moment, so that consecutive operations do not share an instant.
type slowReplies struct{ laggingClient }

func (c slowReplies) Write(ctx context.Context, key string, value int64) error {
	defer time.Sleep(10 * time.Microsecond)
	return c.laggingClient.Write(ctx, key, value)
}

func TestSharedKnowledgeExposesAStaleFailure(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for trustsCopy, want := range map[bool]checker.Conformance{false: checker.AsClaimed, true: checker.NotAsClaimed} {
		store := &laggingStore{trustsCopy: trustsCopy, values: map[string]int64{}, copies: map[cluster.Node]map[string]int64{"n1": {}, "n2": {}, "n3": {}}}
		_, result, err := harness.Run(t.Context(), harness.Trial{
			World: sim.World(), Workload: workloads.Register{}, Nodes: 3, Rate: 600, Duration: 20 * time.Second, Seed: 1, Dir: filepath.Join(t.TempDir(), "run"),
			Target: harness.Target{
				Name: "lagging", NoFailover: true,
				Program: func(cluster.Place) cluster.Program {
					return cluster.Program{Run: func(ctx context.Context, _ cluster.Env) error { <-ctx.Done(); return nil }}
				},
				Open: func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
					return slowReplies{laggingClient{store, node}}, nil
				},
			},
		})
		if err != nil || result.AsClaimed != want {
			t.Errorf("trusting the copy: %t: got %s (%s), %v", trustsCopy, result.AsClaimed, result.Why(), err)
		}
	}
}
