package redis_test

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/workloads"
)

// A kill loses commits in real time and in the simulation.
func TestBothWorlds(t *testing.T) {
	testtier.Nightly(t, "builds this test for the simulation")
	testtier.RealTime(t, "runs real servers")
	for _, world := range []cluster.World{process.World(), sim.World()} {
		t.Run(world.Name(), func(t *testing.T) {
			result := rashomontest.Hunt(t, harness.Trial{
				Target: target, World: world, Workload: workloads.Set{}, Nemesis: nemesis.Kills(),
				Nodes: 1, Concurrency: 3, Rate: 40, Duration: 4 * time.Second, Timeout: 2 * time.Second, Seed: 1,
			}, rashomontest.HuntOptions{Seeds: 1})
			if len(result.Violations) == 0 {
				t.Error("no loss was found")
			}
		})
	}
}
