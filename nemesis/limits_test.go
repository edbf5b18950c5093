package nemesis

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
)

func TestFamiliesAreLeftOut(t *testing.T) {
	families := func(s Schedule) []string {
		return xslices.Map(s.Requested().Words, func(w requested.Word) string { return w.Name })
	}
	all := parse(t, "all,no-clock", 0)
	if got := families(all); slices.Contains(got, "clock") || len(got) != len(families(parse(t, "all", 0)))-1 || !all.Requested().All {
		t.Errorf("all,no-clock has %q", got)
	}
	usual := parse(t, "no-kill,max-skew=2s", 0)
	if got := families(usual); !slices.Equal(got, []string{"partition", "pause"}) {
		t.Errorf("no-kill has %q", got)
	}
	for _, s := range []Schedule{all, usual} {
		if again := parse(t, s.Name(), 0); again.Name() != s.Name() || !slices.Equal(families(again), families(s)) {
			t.Errorf("%s became %s", s.Name(), again.Name())
		}
	}
	for text, want := range map[string]string{
		"kill:leader,no-kill":           "cannot be combined",
		"kill,no-kill":                  "cannot be combined",
		"no-kill,no-pause,no-partition": "no fault is left",
		"no-flood":                      "unknown fault",
		"none,no-kill":                  "cannot be combined",
		"max-skew=0s":                   "positive duration",
		"max-skew=1s,max-skew=2s":       "once",
		"clock:offset=-1h,max-skew=1s":  "exceeds",
	} {
		if _, err := Parse(text, 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestSkewIsLimited(t *testing.T) {
	const phase = time.Minute
	largest := func(text string, guarantees ...string) (skew time.Duration) {
		adapted, _ := parse(t, text, 0).ForClaim(history.Claim{Guarantees: guarantees})
		faults, _, err := adapted.(Schedule).planFor(newFake(3).stage(phase, 1), nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range faults {
			skew = max(skew, f.Clock.Offset.Abs()+time.Duration(math.Abs(f.Clock.Drift)*float64(phase)))
		}
		return skew
	}
	for _, test := range []struct{ got, want time.Duration }{
		{largest("clock,max-skew=2s"), 2 * time.Second},
		{largest("clock:jump", "at least once"), 5 * time.Second},
		{largest("clock:jump,max-skew=20s", "exactly once"), 20 * time.Second},
		{largest("clock:offset=1h", "exactly once"), time.Hour},
	} {
		if test.got.Round(time.Millisecond) != test.want {
			t.Errorf("the largest error is %v, want %v", test.got, test.want)
		}
	}
}

func TestLeaderFaultsOutlastTheBound(t *testing.T) {
	adapted, _ := parse(t, requested.Default, 0).ForClaim(history.Claim{Guarantees: []string{"one leader within 8s"}})
	opening, _ := adapted.(Schedule).opening()
	long := xslices.FilterMap(opening, func(f openingFault) (string, bool) {
		return f.picks[0].family.Name + ":" + f.picks[0].shapes[0].Name, f.end-f.begin > 8*time.Second
	})
	if !slices.Equal(long, []string{"pause:leader", "partition:leader"}) || opening[1].begin-opening[0].end <= 8*time.Second {
		t.Errorf("the long faults are %q, in %+v", long, opening)
	}
}
