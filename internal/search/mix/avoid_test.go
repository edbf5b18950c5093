package mix

import (
	"regexp"
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
)

func TestMostSeedsAvoidKnownFindings(t *testing.T) {
	testtier.Full(t, "plans many seeds")
	const seeds = 96
	outage := regexp.MustCompile(`kill|powerloss|stop|pause|partition`)
	for _, faults := range []string{"", "kill,partition", "kill:one,overlap"} {
		c := raftConfig()
		c.Fixed.Nemesis = faults
		c.Trial.Target.Claim.Known = map[string]string{
			"node crashed after restart in main.load": "a", "stale read after pause": "b", "disorder after partition": "c",
		}
		trials := drawAll(t, c, seeds, 2, nil)
		if n := xslices.Count(trials, func(trial spec.Trial) bool { return outage.MatchString(trial.Nemesis) }); n < seeds/8 || n > seeds/3 {
			t.Errorf("%q: %d of %d seeds have the faults of the findings", faults, n, seeds)
		}
		for _, trial := range trials {
			if _, err := nemesis.Parse(trial.Nemesis, trial.Interval); err != nil {
				t.Errorf("seed %d: %v", trial.Seed, err)
			}
		}
	}
}

func TestAvoidanceLearnsWhatFindingsNeed(t *testing.T) {
	a := newAvoidance(history.Claim{}, true)
	trial := func(finding string, kinds ...identity.Kind) {
		a.add(kinds, xslices.Filter([]sighting{{finding: finding, after: kinds}}, func(s sighting) bool { return s.finding != "" }))
	}
	want := func(kinds ...identity.Kind) {
		t.Helper()
		if got := a.kinds(); !slices.Equal(got, kinds) {
			t.Errorf("got %q, want %q", got, kinds)
		}
	}
	trial("", "partition", "restart")
	trial("crash", "latency", "partition", "powerloss", "restart")
	want("powerloss")
	trial("crash", "latency", "restart")
	want("restart")
	trial("stale read", "pause")
	want("restart", "pause")
	trial("stale read")
	want("restart")
}
