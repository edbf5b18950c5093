package hunting

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/counts"
)

func TestCaveatsStandUnlessASeedMakesUpForThem(t *testing.T) {
	unreached := func(family string) counts.Untested { return counts.Untested{Text: "unreached", Family: family} }
	always, once := counts.Untested{Text: "always"}, counts.Untested{Text: "once"}
	var tally caveatTally
	for _, seed := range []struct {
		faults  map[string]int
		caveats counts.NotTested
	}{
		{map[string]int{"clock": 1, "slowdisk": 1}, counts.NotTested{counts.Skipped("powerloss"), counts.Skipped("kill"), unreached("clock"), unreached("slowdisk"), always, once}},
		{map[string]int{"kill": 2, "slowdisk": 1}, counts.NotTested{always}},
	} {
		result := checker.Result{NotTested: seed.caveats}
		result.Statistics.Faults = seed.faults
		tally.add(result)
	}
	if got, want := tally.standing().String(), "some fault families were skipped (powerloss); unreached (clock); always"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestListedFamiliesAreAccountedFor(t *testing.T) {
	for _, required := range [][]string{nil, {"clock"}} {
		result := Result{
			Trials: 5, Faults: map[string]int{"kill": 9, "clock": 2}, NotTested: counts.NotTested{counts.Unreached("clock")},
			Vacuous: map[string]int{"no node read its clock": 1}, Undecided: map[string]int{},
		}
		result.accountFor([]string{"kill", "pause", "clock", "powerloss"}, []string{"powerloss"}, required)
		const want = "some fault families could not reach the system (clock); no seed injected some fault families (pause); some fault families were skipped (powerloss)"
		if got := result.NotTested.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if passed := result.Conformance() == checker.AsClaimed; passed != (required == nil) {
			t.Errorf("with the required families %q, the hunt is %s", required, result.Conformance())
		}
	}
}

func TestOnlyItsOwnWorkloadMakesUpForAnUnusedOperation(t *testing.T) {
	var tally caveatTally
	tally.add(checker.Result{Model: "register", NotTested: counts.NotTested{{Text: "unused", Feature: "delete"}}})
	tally.add(checker.Result{Model: "set", NotTested: counts.NotTested{{Text: "unused", Feature: "remove"}}})
	tally.add(checker.Result{Model: "set"})
	if got, want := tally.standing().String(), "unused (delete)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
