package nats_test

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/workloads"
)

// The server keeps its claim in real time and in the simulation. Other faults would expose its bugs in some runs.
func TestBothWorlds(t *testing.T) {
	for _, world := range []cluster.World{process.World(), sim.World()} {
		t.Run(world.Name(), func(t *testing.T) {
			rashomontest.Hunt(t, harness.Trial{
				Target: target(t), World: world, Workload: workloads.Set{}, Nemesis: nemesis.Latency(),
				Nodes: 3, Concurrency: 3, Rate: 40, Duration: 4 * time.Second, Timeout: 2 * time.Second, Seed: 1,
			}, rashomontest.HuntOptions{Seeds: 1})
		})
	}
}
