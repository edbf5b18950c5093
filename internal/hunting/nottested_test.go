package hunting

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
)

func TestUntestedStandsUnlessASeedMakesUpForIt(t *testing.T) {
	unreached := func(family string) counts.Untested { return counts.Untested{Text: "unreached", Family: family} }
	always, once := counts.Untested{Text: "always"}, counts.Untested{Text: "once"}
	var tally untestedTally
	for _, seed := range []struct {
		faults   map[string]int
		untested counts.NotTested
	}{
		{map[string]int{"clock": 1, "slowdisk": 1}, counts.NotTested{counts.Skipped("powerloss"), counts.Skipped("kill"), unreached("clock"), unreached("slowdisk"), always, once}},
		{map[string]int{"kill": 2, "slowdisk": 1}, counts.NotTested{always}},
	} {
		result := checker.Result{NotTested: seed.untested}
		result.Statistics.Faults = seed.faults
		tally.add(result)
	}
	if got, want := tally.standing().String(), "some fault families were skipped (powerloss); unreached (clock); always"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestListedFamiliesAreAccountedFor(t *testing.T) {
	result := Result{Trials: 5, Faults: map[string]int{"kill": 9, "clock": 2}, NotTested: counts.NotTested{counts.Unreached("clock")}}
	result.listUninjected([]string{"kill", "pause", "clock", "powerloss"}, []string{"powerloss"})
	const want = "some fault families could not reach the system (clock); no seed injected some fault families (pause); some fault families were skipped (powerloss)"
	if got := result.NotTested.String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyItsOwnWorkloadMakesUpForAnUnusedOperation(t *testing.T) {
	var tally untestedTally
	tally.add(checker.Result{Model: "register", NotTested: counts.NotTested{{Text: "unused", Feature: "delete"}}})
	tally.add(checker.Result{Model: "set", NotTested: counts.NotTested{{Text: "unused", Feature: "remove"}}})
	tally.add(checker.Result{Model: "set"})
	if got, want := tally.standing().String(), "unused (delete)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
