package hunting

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
)

func TestFindingsShareOneBudgetAndSayWhatItSkipped(t *testing.T) {
	var findings []Finding
	for _, name := range []anomaly.Name{anomaly.StaleRead, anomaly.LostCommit} {
		dir := t.TempDir()
		if err := runfiles.WriteRun(dir, &history.Run{Manifest: history.Manifest{Version: history.Version, Virtual: true}}); err != nil {
			t.Fatal(err)
		}
		findings = append(findings, Finding{Example: Example{Violation: anomaly.Violation{Anomaly: name}, Dir: dir, Checked: true}})
	}
	var printed strings.Builder
	s := &search{
		options: Options{KeepGoing: true, Shrink: 1, Progress: &printed}, urgent: &printed,
		workers: &trialloop.Workers{Binary: pool.Binary{Path: "must not run", Repeats: true}, Virtual: true},
	}
	s.examineWithin(t.Context(), findings, -2, nil) // which cancels out the time for shrinking

	if got, want := printed.String(), "examining 2 findings for at most 0s\n"; got != want {
		t.Errorf("printed %q, want %q", got, want)
	}
	for _, finding := range findings {
		brief := summary.Summary{Verbose: true}
		finding.show(&brief)
		const want = "not finished the search for the cause and shrinking, because the 0s after the hunt were used up"
		if text := strings.Join(strings.Fields(brief.String()), " "); !strings.Contains(text, want) {
			t.Errorf("the summary lacks %q:\n%s", want, brief)
		}
	}
}
