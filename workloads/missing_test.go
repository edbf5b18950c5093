package workloads_test

import (
	"context"
	"errors"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

// A mapStore is one map for all nodes. It is linearizable, unless onMissing swaps.
type mapStore struct {
	onMissing func(context.Context) (bool, error) // answers a compare-and-set of a missing key

	mu     sync.Mutex
	values map[string]int64
}

func (s *mapStore) Read(_ context.Context, key string) (int64, bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	value, found := s.values[key]
	return value, found, nil
}

func (s *mapStore) Write(_ context.Context, key string, value int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values[key] = value
	return nil
}

func (s *mapStore) CompareAndSet(ctx context.Context, key string, old, value int64) (bool, error) {
	s.mu.Lock()
	held, found := s.values[key]
	if found && held == old {
		s.values[key] = value
	}
	s.mu.Unlock()
	if !found {
		return s.onMissing(ctx)
	}
	return held == old, nil
}

func (*mapStore) Close() error { return nil }

// runRegisters runs the register workload without faults, on three nodes that do nothing themselves.
func runRegisters(t *testing.T, trial harness.Trial, open func(cluster.Node) harness.Client) (*history.Run, checker.Result) {
	t.Helper()
	trial.World, trial.Workload, trial.Nodes = sim.World(), workloads.Register{}, 3
	trial.Seed, trial.Dir = 1, filepath.Join(t.TempDir(), "run")
	trial.Target.Name, trial.Target.NoFailover = "map", true
	trial.Target.Program = func(cluster.Place) cluster.Program {
		return cluster.Program{Run: func(ctx context.Context, _ cluster.Env) error { <-ctx.Done(); return nil }}
	}
	trial.Target.Open = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
		return open(node), nil
	}
	run, result, err := harness.Run(t.Context(), trial)
	if err != nil {
		t.Fatal(err)
	}
	return run, result
}

func TestCompareAndSetOnAMissingKey(t *testing.T) {
	testtier.Full(t, "simulates trials")
	answer := func(swapped bool, err error) func(context.Context) (bool, error) {
		return func(context.Context) (bool, error) { return swapped, err }
	}
	hang := func(ctx context.Context) (bool, error) {
		<-ctx.Done()
		return false, ctx.Err()
	}
	const duration, generations = 40 * time.Second, 30 // with a margin for the warm-up
	for name, c := range map[string]struct {
		onMissing func(context.Context) (bool, error)
		want      checker.Conformance
		maxProbes int
	}{
		"swaps":          {answer(true, nil), checker.NotAsClaimed, generations},
		"false":          {answer(false, nil), checker.AsClaimed, generations},
		"mismatch":       {answer(false, &workloads.Mismatch{}), checker.AsClaimed, generations},
		"saw zero":       {answer(false, &workloads.Mismatch{Found: true}), checker.AsClaimed, generations},
		"definite error": {answer(false, harness.Definite(errors.New("no node"))), checker.AsClaimed, generations},
		"server error":   {answer(false, errors.New("HTTP status 500")), checker.AsClaimed, 1},
		"no integer":     {answer(false, harness.Corrupt("none")), checker.AsClaimed, 1},
		"timeout":        {hang, checker.AsClaimed, 1},
	} {
		t.Run(name, func(t *testing.T) {
			store := &mapStore{onMissing: c.onMissing, values: map[string]int64{}}
			trial := harness.Trial{Rate: 20, Duration: duration}
			trial.Target.Claim.Available = history.OnEveryNode
			run, result := runRegisters(t, trial, func(cluster.Node) harness.Client { return store })
			if result.AsClaimed != c.want {
				t.Errorf("got %s (%s), want %s", result.AsClaimed, result.Why(), c.want)
			}
			probes, written := 0, map[int64]bool{}
			for o := range run.History.Each() {
				if o.Kind == history.CompareAndSet && !written[o.Input.At(0)] {
					probes++
				}
				if o.Kind != history.Read {
					written[o.Input.At(o.Input.Len()-1)] = true
				}
			}
			if probes < 1 || probes > c.maxProbes {
				t.Errorf("%d compare-and-sets expected an unwritten value, want 1 to %d", probes, c.maxProbes)
			}
		})
	}
}
