package harness_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

// described returns a result's summary on one line, and the details that only its report has.
func described(run *history.Run, result checker.Result) string {
	summary := strings.Join(strings.Fields(harness.Summary(run, result)), " ")
	return fmt.Sprintln(summary, result.Why(), run.Timing(), result.Notes, result.Statistics.Skipped)
}

// Swaps whose precondition does not hold are answers, for progress as for the
// summary.
func TestProgressAndSummaryCountAlike(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var progress strings.Builder
		_, result := run(t, &store{}, func(trial *harness.Trial) { trial.Progress = &progress })
		if result.Statistics.Kinds[history.CompareAndSet].OK == 0 || result.Statistics.Failed > 0 {
			t.Fatalf("the store refused something: %+v", result.Statistics)
		}
		told := strings.Count(progress.String(), " failed, ")
		if told == 0 || strings.Count(progress.String(), " 0 failed, 0 unknown") != told {
			t.Errorf("nothing failed, and the progress was:\n%s", &progress)
		}
	})
}
