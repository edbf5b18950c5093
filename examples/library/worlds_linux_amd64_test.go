package library

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// The library keeps its claim in real time and in the simulation.
func TestBothWorlds(t *testing.T) {
	for _, world := range []cluster.World{process.World(), sim.World()} {
		t.Run(world.Name(), func(t *testing.T) {
			s := system()
			s.World, s.Faults, s.Duration, s.Rate = world, "kill:n3", 6*time.Second, 40
			rashomontest.Run(t, s)
		})
	}
}
