package docker

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/lww"
	"github.com/rashomon-io/rashomon/workloads"
)

// A whole trial in containers finds the stale reads of a store that keeps answering during a
// partition. The fault phase ends after a number of operations, however slow the machine is.
func TestTrial(t *testing.T) {
	needEngine(t)
	t.Parallel()
	world := World()
	if err := world.Supports(t.Context(), cluster.CutFault); err != nil {
		testtier.Missing(t, err)
	}
	partition := nemesis.Partitions("n1")
	partition.Interval = time.Hour
	_, result, err := harness.Run(t.Context(), harness.Trial{
		Target: lww.Target(), World: world, Workload: workloads.Register{Keys: 1}, Nemesis: partition, Nodes: 2, Seed: 1,
		Rate: 200, Operations: 500, Quiet: 200 * time.Millisecond, Duration: time.Minute, Recovery: 200 * time.Millisecond, Timeout: 5 * time.Second,
		Dir: t.ArtifactDir(), Progress: t.Output(),
	})
	must(t, err)
	if result.Verdict != checker.Invalid || result.StaleReads.Certain == 0 || result.Statistics.Faults["partition"] == 0 {
		t.Errorf("%s with %d stale reads after the faults %v, want stale reads from a partition", result.Judgement(), result.StaleReads.Certain, result.Statistics.Faults)
	}
}
