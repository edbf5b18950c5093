package service_test

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// The simulation refuses a module, so it gets the same database as an image.
func TestBothWorlds(t *testing.T) {
	testtier.Nightly(t, "builds the server for the simulation")
	testtier.RealTime(t, "runs real servers")
	for _, simulated := range []bool{false, true} {
		t.Run(map[bool]string{false: "docker", true: "sim"}[simulated], func(t *testing.T) {
			system := service(t, false)
			system.Faults, system.Duration, system.Rate = "partition,kill,lostreply", 8*time.Second, 60
			if simulated {
				system.World, system.Roles[0] = sim.World(), rashomontest.Role{
					Name: "db", Nodes: 1, Dependency: true, Image: "postgres:15", Port: 5432,
					Env: func(rashomontest.Node) []string { return []string{"POSTGRES_PASSWORD=postgres"} },
				}
			}
			rashomontest.Run(t, system)
		})
	}
}
