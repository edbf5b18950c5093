package findings

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker"
)

func TestTallyLeavesOutPassingSeedsFirst(t *testing.T) {
	var tally Tally
	for seed := range uint64(2 * MaxSeeds) {
		tally.Add(Seed{Seed: seed, Verdict: checker.AsClaimed, Workload: "set", Faults: map[string]int{"kill": 3}})
	}
	tally.Add(Seed{Seed: 5000, Verdict: checker.Undecided})
	tally.Add(Seed{Seed: 5001, Verdict: checker.NotAsClaimed, Workload: "set", Faults: map[string]int{"kill": 1, "pause": 2}})
	if s := tally.Seeds; len(s) != MaxSeeds || s[0].Seed != 5001 || s[1].Seed != 5000 || s[2].Seed != 0 || s[MaxSeeds-1].Seed != MaxSeeds-3 {
		t.Errorf("got %d seeds, beginning with %+v", len(s), s[:3])
	}
	most := Count{2*MaxSeeds + 1, 1}
	if tally.All != (Count{2*MaxSeeds + 2, 1}) || tally.Faults["kill"] != most || tally.Faults["pause"] != (Count{1, 1}) || tally.Workloads["set"] != most || len(tally.Workloads) != 1 {
		t.Errorf("got %+v, faults %+v and workloads %+v", tally.All, tally.Faults, tally.Workloads)
	}
}
