package nemesis

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/targets/lww"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestALongRunIsPlanned(t *testing.T) {
	const duration = 5 * time.Hour
	faults, _, err := Kills().plan(cluster.Names(3), nil, duration, rand.New(rand.NewPCG(1, 0)))
	if err != nil || len(faults) != 12_000 || faults[len(faults)-1].begin < duration-time.Minute {
		t.Errorf("planned %d faults, %v", len(faults), err)
	}
}

func TestTooManyFaultsAreRefusedBeforeTheTrialStarts(t *testing.T) {
	for text, interval := range map[string]time.Duration{"kill": time.Millisecond, "kill:every=1ms": 0, "kill,pause:every=75ms": 0} {
		faults, err := Parse(text, interval)
		if err != nil {
			t.Fatal(err)
		}
		target := lww.Target()
		target.Program = func(cluster.Place) cluster.Program {
			t.Error("a node was started")
			return cluster.Program{}
		}
		trial := harness.Trial{Target: target, World: sim.World(), Workload: workloads.Register{}, Nemesis: faults, Duration: 5 * time.Hour, Dir: t.TempDir()}
		if _, _, err := harness.Run(t.Context(), trial); err == nil || !strings.Contains(err.Error(), "exceeds the limit of 250000 faults") {
			t.Errorf("%s: got %v", text, err)
		}
	}
}
