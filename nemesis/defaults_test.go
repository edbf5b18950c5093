package nemesis

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
)

// describeFamilies lists those of a schedule, with a star after each named one.
func describeFamilies(s Schedule) string {
	return strings.Join(xslices.Map(s.Requested().Families(), func(f requested.Family) string {
		if f.Named {
			return f.Name + "*"
		}
		return f.Name
	}), " ")
}

func TestChosenFaultsFitTheWorldAndTheClaim(t *testing.T) {
	for _, test := range []struct {
		text     string
		survives history.Survival
		realTime bool
		want     string
		final    cluster.Harm
	}{
		{text: "default", want: "partition kill pause clock powerloss", final: cluster.POSIX},
		{text: "default", realTime: true, want: "partition kill pause clock"},
		{text: "default", survives: "Power Loss on ext4", want: "partition kill pause clock powerloss", final: cluster.Unsynced},
		{text: "default", survives: history.SurvivesKill, want: "partition kill pause clock"},
		{text: "default", survives: history.SurvivesNothing, want: "partition pause clock"},
		{text: "default,kill", survives: history.SurvivesNothing, want: "partition kill* pause clock"},
		{text: "kill,default", survives: history.SurvivesNothing, want: "kill* partition pause clock"},
		{text: "default,powerloss:one", want: "partition kill pause powerloss* clock"},
		{text: "no-clock,no-powerloss", want: "partition kill pause"},
		{text: "default,cases:for=4s:rest=2s", want: "partition kill pause"},
		{text: "partition,kill,pause", want: "partition* kill* pause*"},
		{text: "powerloss", survives: history.SurvivesKill, want: "powerloss*"},
		{text: "all", survives: history.SurvivesNothing, want: "partition pause latency loss flaky slow clock slowdisk"},
	} {
		fit := func(text string) Schedule {
			target := harness.Target{Claim: history.Claim{Survives: test.survives}}
			return parse(t, text, 0).Fit(target, !test.realTime).(Schedule)
		}
		s := fit(test.text)
		if got, final := describeFamilies(s), s.Requested().FinalPowerLoss; got != test.want || final != test.final {
			t.Errorf("%+v: got %q and the final power loss %q", test, got, final)
		}
		sorted := func(s Schedule) []string { return slices.Sorted(strings.FieldsSeq(describeFamilies(s))) }
		if again := fit(s.Name()); !slices.Equal(sorted(again), sorted(s)) {
			t.Errorf("%+v: its name %q stands for %q", test, s.Name(), describeFamilies(again))
		}
	}
}

func TestDefaultFaultsDoNotDecideTheWorld(t *testing.T) {
	needs := parse(t, requested.Default, 0).Needs()
	if slices.Contains(needs, cluster.DiskFault) || slices.Contains(needs, cluster.ClockFault) {
		t.Errorf("they need %v before they are fitted to a world", needs)
	}
}

func TestDefaultClocksLeaveHalfOfTheTimeFree(t *testing.T) {
	const phase = 20 * time.Second
	for name, test := range map[string]struct {
		target  harness.Target
		limit   time.Duration // of the error
		mayJump bool
	}{
		"linearizable":     {limit: history.Never, mayJump: true},
		"a lease":          {target: harness.Target{Claim: history.Claim{Guarantees: []string{"lock lease of 2s"}}}, limit: skewOfLeases, mayJump: true},
		"last writer wins": {target: harness.Target{Claim: history.Claim{Guarantees: []string{"last writer wins"}}}, limit: skewOfTimestamps},
		"tombstones":       {target: harness.Target{TombstoneLifetime: time.Minute}, limit: history.Never},
	} {
		s := parse(t, requested.Default, 0).Fit(test.target, true).(Schedule)
		for seed := range uint64(20) {
			faults, _, err := s.plan(cluster.Names(5), nil, phase, rand.New(rand.NewPCG(seed, 0)))
			s.limitClocks(faults, phase)
			clocks := xslices.Filter(faults, func(f fault) bool { return f.family == &clock })
			if err != nil || len(clocks) == 0 {
				t.Fatalf("%s: no clock fault with seed %d: %v", name, seed, err)
			}
			for _, f := range clocks {
				drifted := time.Duration(f.Clock.Drift * float64(phase))
				if f.begin < phase/2 || max(f.Clock.Offset.Abs(), drifted.Abs()) > test.limit || f.Clock.Offset != 0 && !test.mayJump {
					t.Errorf("%s: seed %d has %s", name, seed, lines([]fault{f}))
				}
			}
		}
	}
}
