package compare_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/compare"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/reports"
	"github.com/rashomon-io/rashomon/targets/lww"
	"github.com/rashomon-io/rashomon/workloads"
)

func compareUnder(t *testing.T, faults string, targets ...harness.Target) (*compare.Result, string) {
	t.Helper()
	schedule, err := nemesis.Parse(faults, 0)
	if err != nil {
		t.Fatal(err)
	}
	trial := func() harness.Trial {
		return harness.Trial{World: sim.World(), Workload: workloads.Register{}, Nemesis: schedule, Rate: 100}
	}
	result, err := compare.Run(t.Context(), compare.Targets(trial, targets...), compare.Options{Seed: 1, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	reports.ComparisonSummary(&text, result.Comparison)
	return result, strings.Join(strings.Fields(text.String()), " ")
}

func smallLWW() harness.Target {
	target := lww.Target()
	target.Defaults.Nodes = 3
	return target
}

// Only a wrong clock makes this store lose a write to an earlier one.
func TestClockCaseCounts(t *testing.T) {
	testtier.Full(t, "simulates trials")
	strict := smallLWW()
	strict.Claim = history.Claim{Expect: []string{"stale read", "disorder"}, Guarantees: []string{history.Converges}, Forbid: []string{"lost commit"}}
	strict.Lacks = []history.Kind{history.CompareAndSet}

	result, text := compareUnder(t, spec.DefaultNemesis, strict)
	cases := result.Comparison.Systems[0].Cases
	i := slices.IndexFunc(cases, func(c reports.Case) bool { return c.Family == family.Clock.Name })
	if i < 0 || cases[i].Lost.Certain == 0 || result.AsClaimed != checker.NotAsClaimed || !strings.HasPrefix(text, "FAIL: ") {
		t.Errorf("by default, want a broken claim and a clock case with losses; got %s", text)
	}
	if clusters, _ := filepath.Glob(filepath.Join(result.Dir, "*", "*", history.ResultFile)); len(clusters) != 1 {
		t.Errorf("besides the compared trial, want only the measuring one; got %q", clusters)
	}
	if result, text = compareUnder(t, "partition,clock", strict); result.AsClaimed != checker.NotAsClaimed {
		t.Errorf("with clock faults, want a broken claim; got %s", text)
	}
	if _, text = compareUnder(t, "partition", strict); strings.Contains(text, "one clock wrong") || !strings.Contains(text, "a wrong clock") {
		t.Errorf("with other faults, want the clock among what was not tested; got %s", text)
	}
}

func TestSystemsShareTheirSize(t *testing.T) {
	testtier.Full(t, "simulates trials")
	open, large := lww.Target(), lww.Target()
	open.Name, open.Defaults.Nodes = "open", 0
	large.Name, large.Defaults.Nodes = "large", 4
	if result, text := compareUnder(t, "partition", open, smallLWW()); result.Comparison.Systems[0].Nodes != 3 || result.Comparison.Systems[1].Nodes != 3 {
		t.Errorf("want three nodes each; got %s", text)
	}
	if _, text := compareUnder(t, "partition", large, smallLWW()); !strings.Contains(text, "the clusters differ in size") {
		t.Errorf("want a warning; got %s", text)
	}
}

func TestNamedSystemsShareTheirSize(t *testing.T) {
	testtier.Full(t, "simulates trials")
	catalog := spec.Catalog{Target: func(name string) (harness.Target, error) {
		target := lww.Target()
		target.Name, target.Defaults.Nodes = name, map[string]int{"small": 3}[name]
		return target, nil
	}}
	for asked, want := range map[int]int{0: 3, 4: 4} {
		systems, err := compare.Specs(t.Context(), catalog, spec.Trial{World: "sim", Nemesis: "partition", Rate: 100, Nodes: asked}, nil, "open", "small")
		if err != nil {
			t.Fatal(err)
		}
		result, err := compare.Run(t.Context(), systems, compare.Options{Seed: 1, Dir: t.TempDir()})
		if err != nil {
			t.Fatal(err)
		}
		for _, system := range result.Comparison.Systems {
			if system.Nodes != want {
				t.Errorf("with %d nodes asked for, %s had %d, want %d", asked, system.Name, system.Nodes, want)
			}
		}
	}
}

func TestAllowedLossesOfTheClockCaseAreKept(t *testing.T) {
	testtier.Full(t, "simulates trials")
	result, text := compareUnder(t, spec.DefaultNemesis, smallLWW())
	if result.AsClaimed != checker.AsClaimed || len(result.Allowed) != 1 || result.Allowed[0].Result.LostCommits.Certain == 0 {
		t.Errorf("want a pass, and one measuring trial with losses; got %d of them and %s", len(result.Allowed), text)
	}
}
