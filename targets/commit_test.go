package targets_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// Protocols of atomic commitment keep what they claim, in short trials. How they err is
// certain once a coordinator stops at the wrong moment, and tested in their own packages.
func TestCommitment(t *testing.T) {
	testtier.RealTime(t, "injects faults in real time")
	t.Parallel()
	for _, c := range []struct {
		target, faults string
		workload       harness.Workload
	}{
		{"2pc", "partition,kill,pause", workloads.AtomicCommit{}},
		{"2pc", "partition,kill,pause", workloads.Bank{}},
		{"3pc", "kill", workloads.AtomicCommit{}},
	} {
		t.Run(c.target+" "+c.workload.Name(), func(t *testing.T) {
			t.Parallel()
			system, err := targets.Parse(c.target)
			if err != nil {
				t.Fatal(err)
			}
			attack, err := nemesis.Parse(c.faults, time.Second)
			if err != nil {
				t.Fatal(err)
			}
			families := time.Duration(len(strings.Split(c.faults, ","))) // Each of them must get its turn.
			_, result := nodetest.Run(t, harness.Trial{
				Target: system, Workload: c.workload, Nemesis: attack, Quiet: 2 * time.Second, Duration: families * 3 * time.Second, Recovery: 2 * time.Second,
				// On a busy machine, more clients abort each other so often that too few operations succeed.
				Concurrency: 5, Rate: 100, Timeout: time.Second,
			})
			nodetest.WantAsClaimed(t, result)
		})
	}
}
