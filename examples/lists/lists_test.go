package main

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// trial is one of the store with some options, of which the primary compacts its log
// while nodes are killed.
func trial(t *testing.T, options string) harness.Trial {
	t.Helper()
	store, err := target(options)
	if err != nil {
		t.Fatal(err)
	}
	faults := nemesis.Combine(nemesis.With(compaction), nemesis.Kills("all"))
	faults.Interval, faults.Overlap = time.Second, true
	return harness.Trial{
		Target: store, Workload: appends, Nemesis: faults, Nodes: 3, Duration: 8 * time.Second,
		Rate: 300, Concurrency: 6, // so many appends at most may be of unknown outcome after a kill
		Timeout: 10 * time.Second, // none is because a disk is busy: clients notice a kill at once
		Dir:     t.ArtifactDir(), Progress: t.Output(),
	}
}

func TestListsAreLinearizable(t *testing.T) { rashomontest.Run(t, trial(t, "")) }

// Backups lag behind, which the target's claim admits. What was acknowledged is there
// in the end, which the claim does not take back.
func TestOwnReadsAreStale(t *testing.T) {
	trial := trial(t, "reads=own")
	trial.Nemesis = nemesis.With(compaction)
	result := rashomontest.Run(t, trial)
	if !slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool { return v.Anomaly == anomaly.Disorder }) {
		t.Error("no stale read was found")
	}
}

// What is appended while the log is compacted is gone after the next kill. Without overlap, faults
// take turns, so that a kill follows a compaction before another one can repair the log.
func TestHastyCompactionLosesAppends(t *testing.T) {
	trial := trial(t, "compaction=hasty")
	faults := nemesis.Combine(nemesis.With(compaction), nemesis.Kills("all"))
	faults.Interval = 500 * time.Millisecond
	trial.Nemesis, trial.Rate, trial.Seed = faults, 600, 1
	run, result, err := harness.Run(t.Context(), trial)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool { return v.Anomaly == "lost append" }) {
		t.Errorf("no lost append was found: %s", harness.Summary(run, result))
	}
}
