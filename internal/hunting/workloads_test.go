package hunting

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
)

func TestEvidenceCountsForItsOwnWorkload(t *testing.T) {
	trial := func(converges, enough checker.PromiseStatus) checker.Promises {
		return checker.Promises{{Name: "converges", Named: true, Status: converges, Unexercised: converges == checker.NotChecked}, {Name: claims.TestedEnough, Required: true, Status: enough}}
	}
	tally := workloadTally{}
	tally.add("register", 1, trial(checker.NotChecked, checker.Held))
	tally.add("register", 2, trial(checker.Held, checker.Held))
	tally.add("counter", 3, trial(checker.NotChecked, checker.Held))
	tally.add("set", 4, trial(checker.Held, checker.NotChecked))
	got := tally.refine(nil).String()
	if want := `"converges" was not checked for some workloads (counter); no trial of some workloads tested enough (set)`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWorkloadThatNeverTestsEnoughIsAnOpenPromise(t *testing.T) {
	enough := func(status checker.PromiseStatus) checker.Promises {
		return checker.Promises{{Name: claims.TestedEnough, Required: true, Status: status}}
	}
	tally := workloadTally{}
	tally.add("register", 1, enough(checker.Held))
	for trials, want := range []int{0, 0, 1} {
		tally.add("set", 2, enough(checker.NotChecked))
		if got := tally.neverTested(); len(got) != want {
			t.Errorf("after %d trials: got %+v", trials+1, got)
		}
	}
	tally.add("set", 3, enough(checker.Held))
	if got := tally.neverTested(); len(got) > 0 {
		t.Errorf("after a trial that tested enough: got %+v", got)
	}
}
