package main

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// The system keeps its claim in real time and in the simulation.
func TestBothWorlds(t *testing.T) {
	store, err := target("")
	if err != nil {
		t.Fatal(err)
	}
	server() // the simulation cannot build it
	for _, world := range []cluster.World{process.World(), sim.World()} {
		t.Run(world.Name(), func(t *testing.T) {
			rashomontest.Hunt(t, harness.Trial{
				Target: store, World: world, Workload: appends, Nemesis: nemesis.Kills("n3"),
				Nodes: 3, Concurrency: 3, Rate: 40, Duration: 4 * time.Second, Timeout: 2 * time.Second, Seed: 1,
			}, rashomontest.HuntOptions{Seeds: 1})
		})
	}
}
