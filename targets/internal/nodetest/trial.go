package nodetest

import (
	"cmp"
	"os"
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

// Run runs the trial once, by default with seed 1. An error fails the test.
func Run(t testing.TB, trial harness.Trial) (*history.Run, checker.Result) {
	t.Helper()
	if trial.Dir == "" {
		trial.Dir = runDir(t)
	}
	trial.Progress, trial.Seed = t.Output(), cmp.Or(trial.Seed, 1)
	run, result, err := harness.Run(t.Context(), trial)
	if err != nil {
		t.Fatal(err)
	}
	return run, result
}

func runDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp(t.ArtifactDir(), "run-")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// WantAsClaimed fails the test unless the target kept its claim. An undecided or vacuous
// result is a failure.
func WantAsClaimed(t testing.TB, result checker.Result) {
	t.Helper()
	if result.AsClaimed != checker.AsClaimed {
		t.Errorf("%s (%s), want as claimed: %v", result.Judgement(), result.Why(), result.Violations)
	}
}

// Shows reports whether the result has one of the anomalies or, if none is named, any violation.
func Shows(result checker.Result, anomalies ...anomaly.Name) bool {
	return slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool {
		return len(anomalies) == 0 || slices.Contains(anomalies, v.Anomaly)
	})
}

// WantAnomaly fails the test unless the result [Shows] one of the anomalies.
func WantAnomaly(t testing.TB, result checker.Result, anomalies ...anomaly.Name) {
	t.Helper()
	if !Shows(result, anomalies...) {
		t.Errorf("%s (%s), want a violation of %q: %v", result.Judgement(), result.Why(), anomalies, result.Violations)
	}
}
