package harness

import (
	"cmp"
	"path/filepath"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/internal/gotest"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
)

// checkFix follows a replay that has passed. If the replayed files say how often other seeds failed, it runs those, and
// fails the test unless they confirm a fix.
func checkFix(t testing.TB, replay Trial) {
	t.Helper()
	dir, before := filepath.Dir(replay.ReplayOf), new(fixcheck.Record)
	if found, err := fixcheck.Read(dir, before); err != nil {
		t.Fatal(oneline.Lines(err.Error()))
	} else if !found {
		return
	}
	check := fixcheck.Check{Before: before.Replayed}
	for i := 1; i <= check.Before.TestRuns() && !check.Confirmed(); i++ {
		trial := replay
		trial.Seed, trial.Progress = before.SeedOf(i), nil
		var err error
		if trial.Dir, err = createCheckDir(t, trial); err != nil {
			t.Fatal(oneline.Lines(err.Error()))
		}
		run, result, err := Run(t.Context(), trial)
		if violations := result.Foremost(trial.Target.Claim); result.AsClaimed == checker.NotAsClaimed && len(violations) > 0 {
			check.Now.Add(true)
			check.Failure = violations[0].Anomaly
			t.Errorf("the replay has passed, but %s\n%s\nrun directory: %s", check, Summary(run, result), trial.Dir)
			return
		}
		if gotest.RemoveRun(t, trial.Dir); err != nil || result.Verdict == checker.Unknown {
			check.Undecided, check.Err = check.Undecided+1, cmp.Or(check.Err, err)
		} else {
			check.Now.Add(false)
		}
	}
	if check.Confirmed() {
		t.Log(check)
	} else {
		t.Errorf("the replay has passed, but %s; %s", oneline.Text(check.String()), fixcheck.Advice(dir))
	}
}
