package async

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
)

func TestMain(m *testing.M) { nodetest.Main(m, Node) }

// simulated starts three nodes in virtual time, where a busy machine cannot cause a failover.
func simulated(t *testing.T) *nodetest.Cluster {
	return nodetest.StartIn(t, sim.World(), Target(), 3)
}

func leaderOf(t *testing.T, c *nodetest.Cluster) cluster.Node {
	t.Helper()
	var node cluster.Node
	c.Eventually(func(ctx context.Context) (err error) {
		node, err = leader(ctx, c)
		return err
	})
	return node
}

// One node has nobody to lose its office to, and with it what it has acknowledged.
func TestConforms(t *testing.T) {
	t.Parallel()
	nodetest.Start(t, Target(), 1).Conforms(Target())
}

func TestNewPrimaryAfterKill(t *testing.T) { synctest.Test(t, testNewPrimaryAfterKill) }

func testNewPrimaryAfterKill(t *testing.T) {
	c := simulated(t)
	old := leaderOf(t, c)
	c.Eventually(func(ctx context.Context) error { return c.Client(old).Write(ctx, "x", 1) })
	caughtUp(t, c)
	start := time.Now()
	if err := c.Kill(t.Context(), old); err != nil {
		t.Fatal(err)
	}
	if err := c.Client(old).Write(t.Context(), "x", 2); !harness.IsDefinite(err) {
		t.Errorf("a write to a dead node: %v, which should be definite", err)
	}
	for _, node := range c.Nodes() {
		if node == old {
			continue
		}
		client := c.Client(node)
		c.Eventually(func(ctx context.Context) error { return client.Write(ctx, "y", 3) })
		if value, _, err := client.Read(t.Context(), "x"); value != 1 || err != nil {
			t.Errorf("%s: x is %d, %v: what was replicated is gone", node, value, err)
		}
	}
	t.Logf("failover took %v", time.Since(start))
	if err := c.Start(t.Context(), old); err != nil {
		t.Fatal(err)
	}
	c.Eventually(func(ctx context.Context) error { return ready(ctx, c) })
	if leaderOf(t, c) == old {
		t.Error("the old primary is back in office")
	}
}

// The planted proof that the target fails as it claims: a primary that is cut off
// goes on acknowledging, two compare-and-sets swap from one value, its reads are
// stale, and when the network is whole again what it acknowledged is gone.
func TestPartitionLosesAcknowledgedWrites(t *testing.T) {
	synctest.Test(t, testPartitionLosesAcknowledgedWrites)
}

func testPartitionLosesAcknowledgedWrites(t *testing.T) {
	c := simulated(t)
	old := leaderOf(t, c)
	there := c.Client(old)
	c.Eventually(func(ctx context.Context) error { return there.Write(ctx, "x", 1) })
	caughtUp(t, c)

	c.Isolate(old)
	start := time.Now()
	for i := range int64(10) {
		if err := there.Add(t.Context(), i); err != nil {
			t.Errorf("the old primary declines: %v", err)
		}
	}
	if swapped, err := there.CompareAndSet(t.Context(), "x", 1, 2); !swapped || err != nil {
		t.Errorf("swap on the minority's side: %t %v", swapped, err)
	}
	here := c.Client(another(c, old))
	c.Eventually(func(ctx context.Context) error {
		if node, err := leader(ctx, c); node == old || err != nil {
			return fmt.Errorf("%s leads, %v", node, err)
		}
		return nil
	})
	t.Logf("failover took %v", time.Since(start))
	var swapped bool
	c.Eventually(func(ctx context.Context) (err error) {
		swapped, err = here.CompareAndSet(ctx, "x", 1, 3)
		return err
	})
	if !swapped {
		t.Error("no swap on the majority's side")
	}
	if value, _, err := there.Read(t.Context(), "x"); value != 2 || err != nil {
		t.Errorf("the old primary reads %d, %v", value, err)
	}

	c.Heal()
	start = time.Now()
	c.Eventually(func(ctx context.Context) error { return ready(ctx, c) })
	t.Logf("recovery took %v", time.Since(start))
	for _, node := range c.Nodes() {
		client := c.Client(node)
		if value, _, err := client.Read(t.Context(), "x"); value != 3 || err != nil {
			t.Errorf("%s: x is %d, %v", node, value, err)
		}
		if elements, err := client.Elements(t.Context()); len(elements) != 0 || err != nil {
			t.Errorf("%s: %v survived, %v", node, elements, err)
		}
	}
	caughtUp(t, c)
}

// What all nodes have is there after all were killed.
func TestRestartKeepsData(t *testing.T) { synctest.Test(t, testRestartKeepsData) }

func testRestartKeepsData(t *testing.T) {
	c := simulated(t)
	client := c.Client("n1")
	for i := range int64(100) {
		c.Eventually(func(ctx context.Context) error { return errors.Join(client.Write(ctx, "x", i), client.Add(ctx, i)) })
	}
	holds := func(node cluster.Node) (value int64, elements []int64) {
		client := c.Client(node)
		c.Eventually(func(ctx context.Context) (err error) {
			if value, _, err = client.Read(ctx, "x"); err == nil {
				elements, err = client.Elements(ctx)
			}
			return err
		})
		slices.Sort(elements)
		return value, elements
	}
	caughtUp(t, c)
	value, elements := holds("n1")
	for _, node := range c.Nodes() {
		if err := c.Kill(t.Context(), node); err != nil {
			t.Fatal(err)
		}
	}
	for _, node := range c.Nodes() {
		if err := c.Start(t.Context(), node); err != nil {
			t.Fatal(err)
		}
	}
	c.Eventually(func(ctx context.Context) error { return ready(ctx, c) })
	valueAfter, elementsAfter := holds("n2")
	if value != 99 || valueAfter != value || !slices.Equal(elementsAfter, elements) {
		t.Errorf("x was %d and is %d; of the elements %v there are %v", value, valueAfter, elements, elementsAfter)
	}
}

// caughtUp waits until all nodes have the same history.
func caughtUp(t *testing.T, c *nodetest.Cluster) {
	t.Helper()
	c.Eventually(func(ctx context.Context) error {
		statuses, err := ask(ctx, c)
		first := statuses[c.Nodes()[0]]
		for node, s := range statuses {
			if s.branch != first.branch || s.offset != first.offset {
				err = errors.Join(err, fmt.Errorf("%s is at %d of epoch %d, %s at %d of epoch %d",
					c.Nodes()[0], first.offset, first.branch, node, s.offset, s.branch))
			}
		}
		return err
	})
}

func another(c *nodetest.Cluster, than cluster.Node) cluster.Node {
	return slices.DeleteFunc(c.Nodes(), func(node cluster.Node) bool { return node == than })[0]
}
