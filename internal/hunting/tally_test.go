package hunting

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

var pass = checker.Result{Verdict: checker.Valid, AsClaimed: checker.AsClaimed}

// recorded returns a simulated seed with the result and one fault, at 1 s.
func recorded(t *testing.T, seed uint64, fault string, result checker.Result, err error) trialloop.Run {
	t.Helper()
	run := &history.Run{
		Manifest: history.Manifest{Version: history.Version, Target: "store", Virtual: true},
		Events:   []history.Event{{Type: history.Inject, Fault: 1, Family: fault, Time: time.Second}},
	}
	dir := t.TempDir()
	if err := runfiles.WriteRun(dir, run); err != nil {
		t.Fatal(err)
	}
	return trialloop.NewRun(spec.Trial{Seed: seed}, pool.Outcome{Dir: dir, Result: result, Err: err})
}

func violating(at time.Duration, names ...anomaly.Name) checker.Result {
	result := checker.Result{Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed}
	for _, name := range names {
		result.Violations = append(result.Violations, anomaly.Violation{Anomaly: name, Time: at})
	}
	return result
}

func resultOf(t *testing.T, runs ...trialloop.Run) Result {
	t.Helper()
	totals := newTally("store", 1, Options{Dir: t.TempDir()})
	for _, run := range runs {
		if _, err := totals.add(run); err != nil {
			t.Fatal(err)
		}
	}
	return totals.result()
}

func TestOneBugIsOneFinding(t *testing.T) {
	result := resultOf(t,
		recorded(t, 2, "kill", violating(3*time.Second, anomaly.StaleRead), nil),
		recorded(t, 3, "partition", violating(2*time.Second, anomaly.StaleRead), nil),
		recorded(t, 4, "pause", violating(time.Second, anomaly.NodeCrashed), nil),
		recorded(t, 1, "kill", violating(time.Millisecond, anomaly.LostCommit, anomaly.StaleRead), nil),
		recorded(t, 5, "kill", pass, nil),
	)
	if len(result.Findings) != 2 || result.Findings[1].Violation.Anomaly != anomaly.NodeCrashed {
		t.Fatalf("want the stale reads and the unrelated crash, got %+v", result.Findings)
	}
	f := result.Findings[0]
	if f.Title() != "stale read" || f.Seeds != 3 || f.FirstSeed != 1 || f.Trial.Seed != 3 || len(f.Others) != 1 || f.Others[0].Trial.Seed != 1 {
		t.Errorf("got %+v", f)
	}
	if want := map[string]int{"kill": 1, "partition": 1, "none": 1}; !maps.Equal(f.LastFaults, want) {
		t.Errorf("last faults: got %v, want %v", f.LastFaults, want)
	}
	for _, dir := range []string{f.Dir, f.Others[0].Dir} {
		if _, err := history.ReadManifest(dir); err != nil {
			t.Error(err)
		}
	}
}

func TestViolationWithoutASavedRunGetsItsSeed(t *testing.T) {
	both := violating(3*time.Second, anomaly.LostCommit, anomaly.StaleRead)
	for want, other := range map[string]checker.Result{
		"stale read (seed 7)": violating(time.Second, anomaly.LostCommit), // This run is kept, because it fails sooner.
		"":                    violating(5*time.Second, anomaly.LostCommit),
	} {
		result := resultOf(t, recorded(t, 7, "kill", both, nil), recorded(t, 8, "kill", other, nil))
		row := xslices.Find(Describe(result).Brief().Kept, func(row summary.Row) bool { return row.Label == "also seen" })
		if got := strings.TrimSuffix(row.Text, ", which no saved run shows"); got != want {
			t.Errorf("got %q, want %q", row.Text, want)
		}
	}
}

func TestAnExpectedAnomalyDoesNotHideAnUnexpectedOne(t *testing.T) {
	allowed := violating(time.Second, anomaly.StaleRead)
	allowed.AsClaimed = checker.AsClaimed
	result := resultOf(t,
		recorded(t, 1, "kill", allowed, nil), recorded(t, 2, "kill", allowed, nil),
		recorded(t, 3, "kill", violating(time.Second, anomaly.LostCommit, anomaly.StaleRead), nil),
	)
	if len(result.Findings) != 2 || result.Findings[0].Expected || result.Conformance() != checker.NotAsClaimed {
		t.Errorf("got %+v", result.Findings)
	}
}

func TestConformance(t *testing.T) {
	vacuous := checker.Result{Verdict: checker.Valid, AsClaimed: checker.Undecided, Vacuous: "No read succeeded."}
	unknown := checker.Result{Verdict: checker.Unknown, AsClaimed: checker.Undecided}
	cleanup := errors.New("a node's Run has not returned")
	seed := func(result checker.Result, err error) trialloop.Run { return recorded(t, 1, "kill", result, err) }
	for name, test := range map[string]struct {
		runs []trialloop.Run
		want checker.Conformance
	}{
		"no trial":                    {nil, checker.Undecided},
		"only vacuous":                {[]trialloop.Run{seed(vacuous, nil)}, checker.Undecided},
		"vacuous and passed":          {[]trialloop.Run{seed(vacuous, nil), seed(pass, nil)}, checker.AsClaimed},
		"unknown and passed":          {[]trialloop.Run{seed(unknown, nil), seed(pass, nil)}, checker.Undecided},
		"no result":                   {[]trialloop.Run{seed(checker.Result{}, nil)}, checker.Undecided},
		"passed, but cleanup failed":  {[]trialloop.Run{seed(pass, nil), seed(pass, cleanup)}, checker.Undecided},
		"violated and cleanup failed": {[]trialloop.Run{seed(violating(1, anomaly.StaleRead), cleanup)}, checker.NotAsClaimed},
		"a node panicked":             {[]trialloop.Run{seed(checker.Result{}, &pool.Death{OfNode: true})}, checker.NotAsClaimed},
		"the harness panicked":        {[]trialloop.Run{seed(checker.Result{}, &pool.Death{})}, checker.Undecided},
	} {
		if got := resultOf(t, test.runs...).Conformance(); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

func TestTheFirstInconclusiveTrialIsSaved(t *testing.T) {
	result := resultOf(t, recorded(t, 1, "kill", checker.Result{Verdict: checker.Unknown, AsClaimed: checker.Undecided}, nil))
	if _, err := os.Stat(result.UndecidedDir); err != nil {
		t.Error(err)
	}
}

func TestTheFirstTrialThatCouldNotRunIsSaved(t *testing.T) {
	result := resultOf(t, recorded(t, 1, "kill", checker.Result{}, &pool.Death{}))
	if _, err := os.Stat(result.NotRunDir); err != nil {
		t.Error(err)
	}
}

func TestSecondRuns(t *testing.T) {
	first := recorded(t, 1, "kill", pass, nil)
	first.Second = &pool.Outcome{Err: context.Canceled}
	if result := resultOf(t, first); result.RunTwice != 0 || result.Nondeterminism != "" {
		t.Errorf("an interrupted second run counts: %+v", result)
	}
	first.Second = new(recorded(t, 1, "pause", pass, nil).Outcome)
	if result := resultOf(t, first); !strings.Contains(result.Nondeterminism, "differ in "+history.NemesisFile) {
		t.Errorf("got %q", result.Nondeterminism)
	}
}

func TestSometimesAssertionsThatNeverHeld(t *testing.T) {
	with := func(snapshots int) checker.Result {
		result := pass
		result.Assertions = []counts.Assertion{
			{Kind: history.Sometimes, Name: "snapshot", Held: snapshots}, {Kind: history.Sometimes, Name: "truncate", Failed: 4}, {Kind: history.Always, Name: "sorted"},
		}
		return result
	}
	result := resultOf(t, recorded(t, 1, "kill", with(1), nil), recorded(t, 2, "kill", with(0), nil))
	if summary := result.Summary(); !strings.Contains(summary, "never held: truncate\n") {
		t.Error(summary)
	}
}

func TestProgressLine(t *testing.T) {
	for got, want := range map[string]string{
		progressLine(100*time.Second, 6000*time.Second, 1200, 2): "100 s  1,200 seeds (12.0/s), 6000 s of test time (60x), 2 with violations",
		progressLine(90*time.Second, 33*time.Second, 3, 0):       "90 s  3 seeds (30.0 s each), 33 s of test time, 0 with violations",
		progressLine(5*time.Second, 0, 0, 0):                     "5 s  0 seeds, 0 s of test time, 0 with violations",
	} {
		if strings.TrimSpace(got) != want {
			t.Errorf(" got %s\nwant %s", got, want)
		}
	}
}

func TestATimeLimitLiftsTheDefaultSeedLimit(t *testing.T) {
	for _, test := range []struct {
		options Options
		want    int
	}{{Options{}, DefaultSeeds}, {Options{For: time.Hour}, MaxSeeds}, {Options{For: time.Hour, Seeds: 7}, 7}} {
		if err := test.options.complete(nil); err != nil || test.options.Seeds != test.want {
			t.Errorf("got %d seeds, %v; want %d", test.options.Seeds, err, test.want)
		}
	}
}

func TestAllowedDataLossIsNamed(t *testing.T) {
	stale, lost := violating(time.Second, anomaly.StaleRead), violating(time.Second, anomaly.StaleRead, anomaly.Disorder, anomaly.LostCommit)
	stale.AsClaimed, lost.AsClaimed, lost.LostCommits = checker.AsClaimed, checker.AsClaimed, counts.Bounds{Certain: 257, Possible: 300}
	result := resultOf(t, recorded(t, 1, "kill", stale, nil), recorded(t, 2, "kill", stale, nil), recorded(t, 3, "kill", lost, nil))
	const want = "allowed by the claim: stale read (3 seeds), disorder (1 seed), lost commit (1 seed)\nlost commits: at least 257 acknowledged updates\n"
	if summary := result.Summary(); !strings.Contains(summary, want) {
		t.Error(summary)
	}
	if others := result.Findings[0].Others; len(others) != 1 || others[0].Violation.Anomaly != anomaly.LostCommit {
		t.Errorf("no run with the loss was saved: %+v", result.Findings)
	}
}

func TestTheLossBesideAWitnessIsThatOfItsRun(t *testing.T) {
	var runs []trialloop.Run
	for i, lost := range []int{1, 3} {
		result := violating(time.Second, anomaly.LostCommit)
		result.LostCommits = counts.Bounds{Certain: lost, Possible: lost}
		run := recorded(t, uint64(i+1), "kill", result, nil)
		if err := runfiles.WriteJSON(filepath.Join(run.Dir, history.ResultFile), result); err != nil {
			t.Fatal(err)
		}
		runs = append(runs, run)
	}
	result := resultOf(t, runs...)
	if got := Describe(result).Brief().Lost; got != "at least 1 acknowledged update" {
		t.Errorf("beside the witness of seed 1: %q", got)
	}
	if summary := result.Summary(); result.LostCommits != 4 || !strings.Contains(summary, "at least 4 acknowledged updates, in 2 seeds together") {
		t.Errorf("%d updates were lost in all:\n%s", result.LostCommits, summary)
	}
}

func TestFiguresAboutLeaders(t *testing.T) {
	if summary := resultOf(t, recorded(t, 1, "kill", pass, nil)).Summary(); !strings.Contains(summary, "faults injected: none\n") {
		t.Errorf("a system without leaders:\n%s", summary)
	}
	result := pass
	result.Statistics.LeaderChanges, result.Statistics.IdleLeaders = []statistics.LeaderChange{{Took: 1}, {Took: -1}, {Took: -1}}, 1
	run := recorded(t, 1, "kill", result, nil)
	run.Manifest.Elected = `leads (?P<shard>\w+)`
	for node, text := range map[string]string{"n1": "leads a\nleads b\nleads a\n", "n2": "follows a\nleads a\nleads b\n"} {
		dir := filepath.Join(run.Dir, history.LogsDir, node)
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "stderr.log"), []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	const want = "; elections after each trial's first: 3; failovers during faults aimed at the leader: 2 of 3\n"
	if summary := resultOf(t, run).Summary(); !strings.Contains(summary, want) {
		t.Error(summary)
	}
}
