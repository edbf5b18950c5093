package harness

import (
	"os"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/execution/caller"
	"github.com/rashomon-io/rashomon/internal/execution/fixcheck"
	"github.com/rashomon-io/rashomon/internal/execution/gotest"
	"github.com/rashomon-io/rashomon/internal/execution/summary"
)

// Check runs the trial and fails the test unless the target kept what it
// claims: a violation that the target does not admit to fails it with the
// explanation, and so does a verdict that is unknown or vacuous, because that
// is not a pass.
//
// The run directory of a failed trial is kept in rashomon-runs/, beside the test's
// source, and the failure names it. A trial that passes leaves nothing, nor does one
// that did not begin and whose nodes have logged nothing. With `go test -artifacts`, every run directory is kept, under t.ArtifactDir(). Progress is shown by
// `go test -v`.
//
// Check ends before `go test -timeout` does, and fails the test if there is too little
// time for a verdict. A pass is not cached: `go test` runs the trial again, for it does
// not know whether the servers are still the same.
//
// If ReplayVariable is set, Check replays that run instead, as rashomon run --replay does.
// If the replay of a shrunk or explained run passes, Check runs it with other seeds to confirm the fix.
//
// Check returns the result for tests that want to know more.
func Check(t testing.TB, trial Trial) checker.Result {
	t.Helper()
	gotest.DisableCache()
	var args caller.Args
	if test, ok := t.(interface{ Deadline() (time.Time, bool) }); ok {
		args.Deadline, _ = test.Deadline()
	}
	call, assigned := caller.Begin(t, false)
	args.Call = call
	if assigned != nil {
		return serve(t, trial, args, assigned)
	}
	if dir := os.Getenv(ReplayVariable); dir != "" {
		var err error
		if trial, err = trial.replayRun(dir, false); err != nil {
			t.Fatal(oneline.Lines(err.Error()))
		}
	}
	if trial.Progress == nil {
		trial.Progress = t.Output()
	}
	plan, err := resolve(t.Context(), trial, args)
	if err != nil {
		t.Fatal(oneline.Lines(err.Error()))
	}
	ours := plan.Dir == ""
	if ours {
		dir, err := createCheckDir(t, trial)
		if err != nil {
			t.Fatal(oneline.Lines(err.Error()))
		}
		plan = plan.inDir(dir)
	}
	run, result, err := plan.run(t.Context())
	hasNoVerdict := err != nil && result.Verdict == ""
	mayRemove := ours && !gotest.Artifacts()
	switch {
	case hasNoVerdict && mayRemove && plan.leftNothing():
		gotest.RemoveRun(t, plan.Dir)
		t.Fatal(oneline.Lines(err.Error()))
	case hasNoVerdict:
		t.Fatalf("%s\nrun directory: %s", oneline.Lines(err.Error()), plan.Dir)
	case err != nil:
		t.Error(oneline.Lines(err.Error()))
	}
	brief := summary.Of(run, result)
	path := brief.Path
	if trial.replay.dir != "" && err == nil && brief.Verdict != summary.Inconclusive {
		brief = checkFix(t, trial, args, brief, fixcheck.OutcomeIn(plan.Dir, result, "", nil))
	}
	switch {
	case result.AsClaimed == checker.NotAsClaimed && ours && summary.Finished(run) && brief.Path == path:
		brief.Next = summary.Row{Label: "next", Text: shellwords.Join([]string{"rashomon", "shrink", plan.Dir})}
	case result.AsClaimed == checker.AsClaimed && ours && err == nil && !gotest.Artifacts():
		gotest.RemoveRun(t, plan.Dir)
		if brief.Path == path {
			brief.Path.Text = "removed; use go test -artifacts to keep it"
		}
	}
	if brief.Verdict == summary.Pass {
		t.Log(brief.ForTest())
	} else {
		t.Errorf("%s", brief.ForTest())
	}
	call.Remember(result)
	return result
}
