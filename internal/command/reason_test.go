package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/reports"
)

func TestVerdictNamesEveryUnexpectedAnomaly(t *testing.T) {
	run := &history.Run{Manifest: history.Manifest{Target: "store", Claim: history.Claim{Expect: []string{"stale read"}}}}
	result := checker.Result{Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed}
	for _, name := range []anomaly.Name{anomaly.StaleRead, anomaly.CorruptRead, anomaly.LostCommit, anomaly.LostCommit, anomaly.NoRecovery, anomaly.PhantomRead} {
		result.Violations = append(result.Violations, anomaly.Violation{Anomaly: name})
	}
	const names = "corrupt read, lost commit, no recovery, phantom read"
	const want = "store has unexpected violations (" + names + ")"
	if got := runsReason([]reports.Entry{{Run: run, Result: result}}); got != want {
		t.Errorf("run: got %q, want %q", got, want)
	}
	if heading, _, _ := strings.Cut(harness.Summary(run, result), "\n"); heading != "FAIL: "+want {
		t.Errorf("go test: got %q", heading)
	}
	if got := campaignReason(recorded(t, result, run.Manifest), 0); !strings.HasSuffix(got, want) {
		t.Errorf("campaign: got %q, want %q", got, want)
	}
}

// recorded adds a run to the campaign database of an earlier release, and returns its tally.
func recorded(t *testing.T, result checker.Result, manifest history.Manifest) []campaign.Tally {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/releases/c37197a/campaign")); err != nil {
		t.Fatal(err)
	}
	database, err := campaign.Create(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer database.Close()
	run := campaign.NewRun(result, manifest)
	run.Campaign, run.Cell.Target, run.Started = "nightly-1", manifest.Target, time.Now()
	if err := database.Record(run); err != nil {
		t.Fatal(err)
	}
	runs, err := database.Runs(campaign.Filter{Target: manifest.Target})
	if err != nil {
		t.Fatal(err)
	}
	return campaign.Sum(runs, nil)
}

func TestReportNamesFamiliesWithoutFaults(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/releases/a701c15/compare/1-raft")); err != nil {
		t.Fatal(err)
	}
	run, err := history.ReadRun(dir)
	if err != nil {
		t.Fatal(err)
	}
	run.Manifest.Nemesis = "partition,kill,pause,latency,loss,flaky,slow,clock,powerloss,slowdisk" // all
	for _, family := range []string{"powerloss", "slowdisk"} {
		run.Events = append(run.Events, history.Event{Type: history.Skip, Family: family, Reason: "user namespaces are forbidden"})
	}
	if err := runfiles.WriteRun(dir, run); err != nil {
		t.Fatal(err)
	}
	const want = "Not tested: some fault families were skipped (powerloss, slowdisk); the run ended before some fault families were due ("
	checked := t.TempDir()
	code, stdout, stderr := Execute("check", "-v", dir, "--dir", checked)
	if code != 0 || !strings.Contains(stdout, want) {
		t.Errorf("exit code %d, want 0 and %q:\n%s%s", code, want, stdout, stderr)
	}
	if page, err := os.ReadFile(filepath.Join(checked, history.ReportFile)); err != nil || !strings.Contains(string(page), want) {
		t.Errorf("the report lacks %q: %v", want, err)
	}
}
