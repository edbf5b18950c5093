//go:build race

package harness_test

import (
	"context"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/workloads"
)

// A data race of nodes in virtual time fails the test that called, and the trial still ends.
func TestDataRaceInVirtualTime(t *testing.T) {
	const planted = "RASHOMON_TEST_RACE"
	if os.Getenv(planted) == "" {
		again := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestDataRaceInVirtualTime$", "-test.timeout=1m")
		again.Env = append(os.Environ(), planted+"=1")
		said, err := again.CombinedOutput()
		if err == nil || !strings.Contains(string(said), "the trial ended: valid, <nil>") || !strings.Contains(string(said), "race detected during execution of test") {
			t.Errorf("%v: %s", err, said)
		}
		return
	}
	target := vanishingTarget(shared)
	target.Program = func(cluster.Place) cluster.Program {
		return cluster.Program{Run: func(ctx context.Context, e cluster.Env) error {
			var racing sync.WaitGroup
			count := 0
			racing.Go(func() { count++ })
			racing.Go(func() { count++ })
			racing.Wait()
			return vanishingNode(shared)(ctx, e)
		}}
	}
	_, result, err := harness.Run(t.Context(), harness.Trial{
		Target: target, World: sim.World(), Workload: workloads.Register{}, Nodes: 3, Rate: 100, Seed: 1, Duration: time.Second, Dir: t.TempDir(),
	})
	t.Logf("the trial ended: %s, %v", result.Verdict, err)
}

// Timers that are due at once do not crash the race detector, even on several threads.
func TestDueTimersInVirtualTime(t *testing.T) {
	const threads = 4
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(threads))
	fireTimers := func(context.Context, string, func(func())) {
		var goroutines sync.WaitGroup
		for range 8 {
			goroutines.Go(func() {
				for range 20_000 {
					<-time.After(0)
				}
			})
		}
		goroutines.Wait()
	}
	var simulations sync.WaitGroup
	for range 2 {
		simulations.Go(func() {
			if err := sim.World().Live(t.Context(), 1, "", fireTimers); err != nil {
				t.Error(err)
			}
		})
	}
	simulations.Wait()
}
