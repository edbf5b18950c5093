package mix

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
)

func TestANemesisRestrictsTheMixAndKeepsTheRest(t *testing.T) {
	testtier.Full(t, "plans many trials")
	const stretched, trigger = "--duration 48s", "@log:"
	others := []string{"powerloss", "latency", "members", "clock", "none"}
	for name, test := range map[string]struct {
		edit            func(*Config)
		present, absent []string
	}{
		"families":     {func(c *Config) { c.Fixed.Nemesis = "partition,kill,pause" }, []string{stretched, trigger, "partition:writer", "kill:all", "pause", "every="}, others},
		"go trial":     {func(c *Config) { c.KeepTrial, c.Trial.Nemesis = true, nemesis.Kills() }, []string{stretched, trigger, "every="}, append(others, "partition")},
		"default":      {func(c *Config) { c.Trial.Target.Defaults.Nemesis = "pause" }, []string{stretched, trigger}, append(others, "kill")},
		"all but two":  {func(c *Config) { c.Fixed.Nemesis = "no-clock,no-pause" }, []string{stretched, trigger, "powerloss", "latency", "members"}, []string{"clock", "pause", "no-"}},
		"all, but one": {func(c *Config) { c.Fixed.Nemesis = "all,no-kill" }, []string{stretched, trigger, "powerloss", "clock"}, []string{"kill"}},
		"small skew":   {func(c *Config) { c.KeepTrial = true; c.Trial.Nemesis, _ = nemesis.Parse("max-skew=1s", 0) }, []string{trigger, "clock", ",max-skew=1s"}, []string{"--nemesis max-skew"}},
		"no outage":    {func(c *Config) { c.Fixed.Nemesis = "clock" }, []string{stretched, "clock"}, []string{"none", "kill"}},
		"variants": {
			func(c *Config) { c.Fixed.Nemesis = "kill:minority,pause:n1,n2" },
			[]string{stretched, "--nemesis kill:minority,pause:n1,n2 ", "pause:n1,n2" + trigger, "--interval 14s"},
			append(others, "overlap", "every=", "kill:all"),
		},
		"length":   {func(c *Config) { c.Fixed.Nemesis = "kill:for=10ms" }, []string{"--nemesis kill:for=10ms "}, []string{stretched, trigger, "for=40ms"}},
		"interval": {func(c *Config) { c.Fixed.Nemesis, c.Fixed.Interval = "kill", time.Second }, []string{"--nemesis kill --interval 1s "}, []string{stretched, "kill:", "--interval 4s"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := raftConfig()
			c.Trial.Target.Program = func(cluster.Place) cluster.Program {
				return cluster.Program{Main: func(cluster.Place) error { select {} }}
			}
			test.edit(&c)
			trials := drawAll(t, c, 500, 1, nil)
			wantDrawn(t, trials, test.present, test.absent)
			for _, trial := range trials {
				if _, err := nemesis.Parse(trial.Nemesis, trial.Interval); err != nil && trial.Nemesis != "" {
					t.Errorf("%v: %v", trial.Flags(), err)
				}
			}
		})
	}
}

func TestUnsupportedFamiliesAreNotDroppedSilently(t *testing.T) {
	c := raftConfig()
	c.Trial.World, c.Repeats, c.Fixed.Nemesis = killingWorld{}, false, "all"
	if _, skipped := New(t.Context(), c).Requested(); !slices.Contains(skipped, "powerloss") || slices.Contains(skipped, "kill") {
		t.Errorf("all: skipped %q", skipped)
	}
	c.Fixed.Nemesis = "kill:if-supported,clock:if-supported"
	if _, skipped := New(t.Context(), c).Requested(); !slices.Equal(skipped, []string{"clock"}) {
		t.Errorf("if-supported: skipped %q", skipped)
	}
	c.Fixed.Nemesis = "kill,powerloss" // of which a trial reports that it cannot be injected
	wantDrawn(t, drawAll(t, c, 20, 1, nil), []string{"--nemesis kill,powerloss "}, []string{"kill:"})
}

func TestRequestedMembershipChangesHappenInRealTime(t *testing.T) {
	c := raftConfig()
	c.Trial.World, c.Repeats, c.Fixed.Nemesis, c.Fixed.Duration = killingWorld{}, false, "members,kill", 10*time.Second
	for _, trial := range drawAll(t, c, 10, 1, nil) {
		if !strings.Contains(trial.Nemesis, "members") {
			t.Errorf("%v changes no members", trial.Flags())
		}
	}
}

func TestEverySeedHasTheRequestedClockFaults(t *testing.T) {
	c := raftConfig()
	c.Fixed.Nemesis = "partition,clock"
	for _, trial := range drawAll(t, c, 200, 1, nil) {
		if _, err := nemesis.Parse(trial.Nemesis, trial.Interval); err != nil || !strings.Contains(trial.Nemesis, "clock") {
			t.Errorf("%v: %v", trial.Flags(), err)
		}
	}
}

func TestSeedsKeepTheWordsOfVariantsAsTheyAre(t *testing.T) {
	c := raftConfig()
	c.Fixed.Nemesis = "kill:if-supported,pause:one"
	trials := drawAll(t, c, 12, 1, nil)
	wantPossible(t, c, trials)
	wantDrawn(t, trials, []string{"--nemesis kill:if-supported,pause:one "}, nil)
}

// A node can refuse a fault that its world supports, as an emulated image does a wrong clock.
func TestSeedsKeepIfSupported(t *testing.T) {
	c := raftConfig()
	c.Fixed.Nemesis = "partition,clock:if-supported"
	for _, trial := range drawAll(t, c, 12, 1, nil) {
		if _, err := nemesis.Parse(trial.Nemesis, 0); err != nil || !strings.Contains(trial.Nemesis, ":if-supported") {
			t.Errorf("%s: %v", trial.Nemesis, err)
		}
	}
}

func TestExtraTrialsMayVaryOnlyWholeFamilies(t *testing.T) {
	for faults, want := range map[string]bool{"": true, "kill": true, "kill,pause:leader": true, "kill:minority": false, "kill:for=1s": false} {
		for _, interval := range []time.Duration{0, time.Second} {
			c := packageConfig()
			c.Fixed.Nemesis, c.Fixed.Interval = faults, interval
			if got := New(t.Context(), c).AllowsAny("kill"); got != want {
				t.Errorf("%q with the interval %v: got %t", faults, interval, got)
			}
		}
	}
}
