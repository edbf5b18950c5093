package workloads_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/workloads"
)

// A gateway creates a key by a read and a write, under a lock that other gateways may not share.
type gateway struct {
	*mapStore
	creating chan struct{}
	// onlyDeleted, if set, has the keys that were deleted. Creates of all others are atomic.
	onlyDeleted *sync.Map
}

var _ workloads.RegisterCreator = gateway{}

func (g gateway) CreateRegisterIfAbsent(_ context.Context, key string, value int64) (bool, error) {
	g.creating <- struct{}{}
	defer func() { <-g.creating }()
	g.mu.Lock()
	defer g.mu.Unlock()
	if _, found := g.values[key]; found {
		return false, nil
	}
	if g.hasGap(key) {
		g.mu.Unlock()
		time.Sleep(time.Microsecond)
		g.mu.Lock()
	}
	g.values[key] = value
	return true, nil
}

func (g gateway) hasGap(key string) bool {
	if g.onlyDeleted == nil {
		return true
	}
	_, deleted := g.onlyDeleted.Load(key)
	return deleted
}

// An atomicGateway has no gap, because it remembers no deletes. A tombstoneGateway does.
type atomicGateway struct{ gateway }

func (g atomicGateway) Delete(_ context.Context, key string) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.values, key)
	return nil
}

type tombstoneGateway struct{ gateway }

func (g tombstoneGateway) Delete(ctx context.Context, key string) error {
	g.onlyDeleted.Store(key, true)
	return atomicGateway(g).Delete(ctx, key)
}

func TestCreatesRaceAcrossNodes(t *testing.T) {
	testtier.Full(t, "simulates trials")
	perNode := func(g gateway) harness.Client {
		g.onlyDeleted = nil
		return g
	}
	atomic := func(g gateway) harness.Client { return atomicGateway{g} }
	for name, c := range map[string]struct {
		client  func(gateway) harness.Client
		rate    float64
		deletes int
		want    checker.Conformance
	}{
		"atomic":                  {atomic, 40, 0, checker.AsClaimed},
		"atomic, at a low rate":   {atomic, 4, 0, checker.AsClaimed},
		"atomic, with deletes":    {atomic, 200, 30, checker.AsClaimed},
		"atomic within each node": {perNode, 40, 0, checker.NotAsClaimed},
		"atomic until a delete":   {func(g gateway) harness.Client { return tombstoneGateway{g} }, 200, 30, checker.NotAsClaimed},
	} {
		t.Run(name, func(t *testing.T) {
			store := &mapStore{values: map[string]int64{}, onMissing: func(context.Context) (bool, error) { return false, nil }}
			var locks, deleted sync.Map
			trial := harness.Trial{Rate: c.rate, Deletes: c.deletes, Duration: 20 * time.Second}
			run, result := runRegisters(t, trial, func(node cluster.Node) harness.Client {
				lock, _ := locks.LoadOrStore(node, make(chan struct{}, 1))
				return c.client(gateway{store, lock.(chan struct{}), &deleted})
			})
			doubled := slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool { return v.Anomaly == anomaly.DoubleSwap })
			if result.AsClaimed != c.want || doubled != (c.want == checker.NotAsClaimed) {
				t.Errorf("got %s (%s), want %s", result.AsClaimed, result.Why(), c.want)
			}
			creates, all := 0, 0
			for o := range run.History.Each() {
				all++
				if o.Kind == history.CreateIfAbsent {
					creates++
				}
			}
			if creates == 0 || creates > all/4 {
				t.Errorf("%d of %d operations are creates", creates, all)
			}
		})
	}
}

// The first node's creates are atomic and faster than the others', so it wins every race that it enters.
func TestCreatesAlsoRaceWithoutTheFastestNode(t *testing.T) {
	store := &mapStore{values: map[string]int64{}, onMissing: func(context.Context) (bool, error) { return false, nil }}
	_, result := runRegisters(t, harness.Trial{Rate: 40, Duration: 20 * time.Second}, func(node cluster.Node) harness.Client {
		if node == "n1" {
			return gateway{store, make(chan struct{}, 1), new(sync.Map)}
		}
		return distantGateway{gateway{store, make(chan struct{}, 1), nil}}
	})
	if result.AsClaimed != checker.NotAsClaimed {
		t.Errorf("got %s (%s)", result.AsClaimed, result.Why())
	}
}

type distantGateway struct{ gateway }

func (g distantGateway) CreateRegisterIfAbsent(ctx context.Context, key string, value int64) (bool, error) {
	time.Sleep(time.Millisecond)
	return g.gateway.CreateRegisterIfAbsent(ctx, key, value)
}

// A prefixer changes the keys of an embedded client, but not those of its creates.
type prefixer struct{ gateway }

func (p prefixer) Read(ctx context.Context, key string) (int64, bool, error) {
	return p.gateway.Read(ctx, "test/"+key)
}

func (p prefixer) Write(ctx context.Context, key string, value int64) error {
	return p.gateway.Write(ctx, "test/"+key, value)
}

// declares is the method by which an AnyClient declares optional operations.
type declares func(history.Kind) bool

func (d declares) Implements(kind history.Kind) bool { return d(kind) }

func TestNoClientCreatesByAccident(t *testing.T) {
	for name, c := range map[string]struct {
		client any
		want   bool
	}{
		"the method":          {gateway{}, true},
		"a wrapper":           {atomicGateway{}, true},
		"no method":           {&mapStore{}, false},
		"inherited":           {prefixer{}, false},
		"declared":            {declares(func(kind history.Kind) bool { return kind == history.CreateIfAbsent }), true},
		"declares everything": {declares(func(history.Kind) bool { return true }), false},
	} {
		if got := slices.Contains(capability.Optional(c.client, "register", nil), history.CreateIfAbsent); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
