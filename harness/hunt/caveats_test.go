package hunt

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/counts"
)

func TestCaveatsStandUnlessASeedMakesUpForThem(t *testing.T) {
	unreached := func(family string) counts.Caveat { return counts.Caveat{Text: "unreached", Family: family} }
	always, once := counts.Caveat{Text: "always"}, counts.Caveat{Text: "once"}
	var tally caveatTally
	for _, seed := range []struct {
		faults  map[string]int
		caveats counts.Caveats
	}{
		{map[string]int{"clock": 1, "slowdisk": 1}, counts.Caveats{counts.Skipped("powerloss"), counts.Skipped("kill"), unreached("clock"), unreached("slowdisk"), always, once}},
		{map[string]int{"kill": 2, "slowdisk": 1}, counts.Caveats{always}},
	} {
		result := checker.Result{Caveats: seed.caveats}
		result.Statistics.Faults = seed.faults
		tally.add(result)
	}
	if got, want := tally.standing().String(), "some fault families were skipped (powerloss); unreached (clock); always"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
