package mix

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// drawAfterFailovers returns the seeds of a hunt, and the trials with faults that it ran besides.
func drawAfterFailovers(t *testing.T, c Config, verdict checker.Conformance) (seeds, measured []spec.Trial) {
	c.Run = func(trial spec.Trial) (checker.Result, error) {
		if trial.Nemesis != "none" {
			measured = append(measured, trial)
		}
		changes := []statistics.LeaderChange{{Took: ms}, {Took: 9 * time.Second}, {Took: 3300 * ms}, {Took: -1}, {Took: -1}}
		return checker.Result{AsClaimed: verdict, Statistics: statistics.Statistics{LeaderChanges: changes}}, nil
	}
	seeds = drawAll(t, c, 100, 4, nil)
	return seeds, measured
}

func TestTheTempoFollowsTheMedianFailoverTime(t *testing.T) {
	seeds, measured := drawAfterFailovers(t, packageConfig(), checker.AsClaimed)
	wantDrawn(t, seeds, []string{"--timeout 2.5s", "--duration 40s"}, []string{"--duration 4s", "--duration 16s"})
	if len(measured) != 1 || measured[0].Interval != 0 || measured[0].Duration != 0 {
		t.Errorf("want one trial that may wait for failovers, got:\n%s", flagsOf(measured))
	}
}

func TestAViolationWhileMeasuringFailoversBecomesTheFirstSeed(t *testing.T) {
	seeds, measured := drawAfterFailovers(t, packageConfig(), checker.NotAsClaimed)
	if flagsOf(seeds[:1]) != flagsOf(measured) {
		t.Errorf("the first seed is %s, but this trial failed: %s", flagsOf(seeds[:1]), flagsOf(measured))
	}
	wantPossible(t, packageConfig(), seeds)
}

func TestFailoversAreMeasuredOnlyWithRequestedFaults(t *testing.T) {
	for requested, want := range map[string][]string{"kill,clock": {"kill:leader"}, "latency": nil, "kill:follower": nil} {
		c := packageConfig()
		c.Fixed.Nemesis = requested
		_, measured := drawAfterFailovers(t, c, checker.AsClaimed)
		if !slices.EqualFunc(measured, want, func(trial spec.Trial, faults string) bool { return trial.Nemesis == faults }) {
			t.Errorf("with %s, want %q, got:\n%s", requested, want, flagsOf(measured))
		}
	}
}
