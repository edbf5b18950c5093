package compare_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/compare"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/lww"
	"github.com/rashomon-io/rashomon/targets/paxos"
	"github.com/rashomon-io/rashomon/workloads"
)

// This example cuts one node off from the other two, in an AP and in a CP system.
func Example() {
	dir, err := os.MkdirTemp("", "compare")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	systems := compare.Targets(func() harness.Trial {
		return harness.Trial{
			World:    sim.World(),
			Nodes:    3,
			Workload: workloads.Register{},
			Nemesis:  nemesis.Rooms([]cluster.Node{"n1", "n2"}, []cluster.Node{"n3"}),
			Rate:     200,
			Duration: 5 * time.Second,
		}
	}, lww.Target(), paxos.Target(paxos.Options{}))

	result, err := compare.Run(context.Background(), systems, compare.Options{Seed: 1, Dir: dir})
	if err != nil {
		log.Fatal(err)
	}
	for _, system := range result.Comparison.Systems {
		fmt.Printf("%s has stale reads: %t\n", system.Name, system.StaleReads.Count > 0)
	}
	fmt.Println(result.AsClaimed)
	// Output:
	// paxos has stale reads: false
	// lww has stale reads: true
	// as claimed
}
