package mix

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
)

func TestSeedsOfRolesSpareDependencies(t *testing.T) {
	target := harness.Target{
		Name: "service", Defaults: harness.Defaults{Nodes: 4},
		Roles: []harness.Role{{Name: "db", Count: func(int) int { return 1 }, Dependency: true}, {Name: "api"}},
		Program: func(cluster.Place) cluster.Program {
			return cluster.Program{Main: func(cluster.Place) error { return nil }}
		},
	}
	m := New(t.Context(), Config{Trial: harness.Trial{Target: target, World: sim.World()}, Fixed: spec.Trial{Workload: "counter"}, Repeats: true})
	lostReplies := 0
	for index := range uint64(200) {
		trial, err := m.Draw(t.Context(), index, index+1)
		if err != nil {
			t.Fatal(err)
		}
		m.Learn(index, "")
		if _, err := nemesis.Parse(trial.Nemesis, trial.Interval); err != nil || strings.Contains(trial.Nemesis, "n1") {
			t.Errorf("seed %d has the faults %s: %v", trial.Seed, trial.Nemesis, err)
		}
		if strings.Contains(trial.Nemesis, "lostreply") {
			lostReplies++
			if strings.Contains(trial.Nemesis, ",") {
				t.Errorf("seed %d has other faults beside lost replies: %s", trial.Seed, trial.Nemesis)
			}
		}
	}
	if lostReplies < 20 {
		t.Errorf("only %d seeds lose replies", lostReplies)
	}
}
