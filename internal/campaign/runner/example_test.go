package runner_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/campaign/runner"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/reports"
	"github.com/rashomon-io/rashomon/targets/raft"
)

// A program that tests one system for eight hours, and resumes if it is started again.
func Example() {
	catalog := spec.Catalog{Target: func(string) (harness.Target, error) {
		target := raft.Target(raft.Options{})
		target.World = sim.World()
		return target, nil
	}}
	runner.Main(catalog)

	ctx := context.Background()
	nightly, err := runner.New(ctx, catalog, runner.Options{
		Targets:   []string{"raft"},
		Workloads: []string{"register", "set"},
		Nemeses:   []string{"partition", "kill:all,pause"},
		Trial:     spec.Trial{Nodes: 3, Duration: 10 * time.Second},
		For:       8 * time.Hour,
		Shrink:    time.Minute,
		Progress:  os.Stderr,
	})
	if err != nil {
		log.Fatal(err)
	}
	result, err := nightly.Run(ctx)
	if err != nil {
		log.Fatal(err)
	}
	reports.Campaign(os.Stdout, result.Dir, result.Tallies)
	fmt.Println(result.AsClaimed)
}
