package target

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestUnmutatedStoreIsCorrect(t *testing.T) {
	small := map[string]string{"message_bytes": "0", "inflight": "4", "snapshot_entries": "50", "trailing_entries": "0"}
	for _, test := range []struct {
		faults   string
		workload harness.Workload
		settings map[string]string
	}{
		{"partition,kill", workloads.Register{}, nil},
		{"powerloss,partition", workloads.Set{}, small},
		{"members,kill", workloads.Register{}, small},
	} {
		t.Run(test.faults, func(t *testing.T) {
			faults, err := nemesis.Parse(test.faults, time.Second)
			if err != nil {
				t.Fatal(err)
			}
			harness.Check(t, harness.Trial{
				Target: Target(), World: sim.World(), Workload: test.workload, Nemesis: faults,
				Settings: test.settings, Nodes: 3, Rate: 100, Duration: 10 * time.Second, Seed: 1,
			})
		})
	}
}

func TestInvalidSettings(t *testing.T) {
	for _, values := range []map[string]string{{"inflight": "0"}, {"election_ticks": "1"}, {"message_bytes": "many"}} {
		if _, err := parseSettings(values); err == nil {
			t.Errorf("parseSettings(%v) succeeded", values)
		}
	}
}
