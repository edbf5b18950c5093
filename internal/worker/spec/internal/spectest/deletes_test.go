package spectest

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/targets/raft"
)

// A memoryClient has registers without CompareAndSet, and a set. It never contacts a node.
type memoryClient struct {
	deletes             bool // or else it only says so
	registers, elements sync.Map
}

func (c *memoryClient) Read(_ context.Context, key string) (int64, bool, error) {
	stored, _ := c.registers.Load(key)
	value, found := stored.(int64)
	return value, found, nil
}

func (c *memoryClient) Write(_ context.Context, key string, value int64) error {
	c.registers.Store(key, value)
	return nil
}

func (c *memoryClient) Delete(_ context.Context, key string) error {
	if c.deletes {
		c.registers.Delete(key)
	}
	return nil
}

func (c *memoryClient) Add(_ context.Context, element int64) error {
	c.elements.Store(element, true)
	return nil
}

func (c *memoryClient) RemoveFromSet(_ context.Context, element int64) error {
	if c.deletes {
		c.elements.Delete(element)
	}
	return nil
}

func (c *memoryClient) Elements(context.Context) (elements []int64, _ error) {
	for element := range c.elements.Range {
		elements = append(elements, element.(int64))
	}
	return elements, nil
}

func (*memoryClient) Close() error { return nil }

func runInMemory(t *testing.T, client *memoryClient, described spec.Trial, guarantee string) (result checker.Result) {
	target := harness.Target{
		Name: "memory", Program: raft.Target(raft.Options{}).Program, Claim: history.Claim{Guarantees: []string{guarantee}},
		Open: func(context.Context, cluster.Cluster, cluster.Node) (harness.Client, error) { return client, nil },
	}
	described = described.Or(spec.Trial{Nodes: 1, Seed: 1, Rate: 50, Duration: time.Second, Timeouts: harness.Timeouts{Settle: time.Second}})
	trial, err := spec.Catalog{}.Apply(t.Context(), described, harness.Trial{Target: target, World: sim.World(), Dir: t.TempDir()})
	if err == nil {
		_, result, err = harness.Run(t.Context(), trial)
	}
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestIdleDeletesAreFoundOrListed(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for _, c := range []struct {
		workload          string
		percent           int
		guarantee, unused string
	}{
		{"register", -1, history.Linearizable, "(delete)"},
		{"register", 0, history.Linearizable, ""},
		{"register", 25, history.Linearizable, ""},
		{"register", 25, history.LinearizableWhenHealthy, ""},
		{"set", -1, history.Linearizable, "(remove)"},
		{"set", 0, history.Linearizable, ""},
		{"set", 25, history.Linearizable, ""},
		{"set", 25, history.LinearizableWhenHealthy, ""},
		{"set", 0, history.AddWins, ""},
	} {
		for _, deletes := range []bool{true, false} {
			described := spec.Trial{Workload: c.workload, Deletes: c.percent}
			result := runInMemory(t, &memoryClient{deletes: deletes}, described, c.guarantee)
			want := checker.AsClaimed
			if !deletes && c.unused == "" {
				want = checker.NotAsClaimed
			}
			if result.AsClaimed != want || !strings.Contains(result.NotTested.String(), c.unused) {
				t.Errorf("%+v, deletes work: %v: got %s (%s), with the caveats %q", c, deletes, result.AsClaimed, result.Why(), result.NotTested)
			}
		}
	}
}

func TestImpossibleDeletesAreRefused(t *testing.T) {
	for workload, want := range map[string]string{"set": "declares no remove", "queue": "not to queue"} {
		_, err := spec.Catalog{}.Apply(t.Context(), spec.Trial{Workload: workload, Deletes: 10}, claiming(history.Claim{}))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", workload, err, want)
		}
	}
}
