package mix

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

func TestOnlyNamedFaultsArePromises(t *testing.T) {
	for nemesis, want := range map[string][]string{
		"":                        nil,
		"all":                     nil,
		"kill,clock:if-supported": {"kill"},
		"kill:leader,pause":       {"kill:leader", "kill", "pause"},
	} {
		c := raftConfig()
		c.Fixed.Nemesis = nemesis
		got := xslices.Map(New(t.Context(), c).NamedFaults(), func(p checker.Promise) string { return p.Name })
		if !slices.Equal(got, xslices.Map(want, claims.Happens)) {
			t.Errorf("%q: got %q, want those of %q", nemesis, got, want)
		}
	}
}

func TestSeedAnswersOnlyForWhatTheUserChose(t *testing.T) {
	noKill := checker.Promise{Name: claims.Happens("kill"), Family: "kill", Status: checker.NotChecked, Required: true, Unexercised: true}
	tooShort := checker.Promise{Name: "stale by at most 30s", Named: true, Status: checker.NotChecked, Unexercised: true, FixedTiming: true}
	for name, test := range map[string]struct {
		fixed   spec.Trial
		promise checker.Promise
		want    checker.Conformance
	}{
		"a drawn fault":     {spec.Trial{}, noKill, checker.AsClaimed},
		"a named fault":     {spec.Trial{Nemesis: "kill,pause"}, noKill, checker.Undecided},
		"a timed fault":     {spec.Trial{Nemesis: "kill:every=1s"}, noKill, checker.Undecided},
		"a drawn timing":    {spec.Trial{}, tooShort, checker.Undecided},
		"the user's timing": {spec.Trial{Duration: time.Second}, tooShort, checker.AsClaimed},
	} {
		c := raftConfig()
		c.Fixed.Nemesis, c.Fixed.Duration = test.fixed.Nemesis, test.fixed.Duration
		result := checker.Result{Promises: checker.Promises{test.promise, {Name: claims.TestedEnough, Status: checker.Held, Required: true}}}
		result.AsClaimed = result.Promises.Conformance()
		if got := New(t.Context(), c).Attribute(result).AsClaimed; got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}
