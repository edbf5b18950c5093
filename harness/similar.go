package harness

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/execution/caller"
	"github.com/rashomon-io/rashomon/internal/execution/fixcheck"
	"github.com/rashomon-io/rashomon/internal/execution/gotest"
	"github.com/rashomon-io/rashomon/internal/execution/settings"
	"github.com/rashomon-io/rashomon/internal/execution/summary"
	"github.com/rashomon-io/rashomon/internal/world/inspect"
)

// A replaySource is what a trial knows about the run that it replays.
type replaySource struct {
	dir       string
	nemesis   Nemesis      // the trial's, from before it became a replay
	anomaly   string       // that the run has shown, if Rerun repeats it
	restarts  bool         // whether the replayed events include a history.Restart
	powerLoss cluster.Harm // the mode of that event
}

// vary returns the exact replay of a run, its replay with another seed, or a trial that draws its faults again.
func (t Trial) vary(v settings.Values) (_ Trial, err error) {
	if fixed, ok := t.Workload.(again); ok {
		t.Workload = fixed.Workload
	}
	if t.replay.dir != "" {
		t.Nemesis, t.ReplayOf = t.replay.nemesis, ""
	}
	switch {
	case v.Replay != "" && v.Seed == 0:
		return t.replayRun(v.Replay, false)
	case v.Replay != "":
		t, err = t.replayFaults(v.Replay, false)
	default:
		if scheduler, ok := t.Nemesis.(Scheduler); ok {
			t.Nemesis, err = scheduler.Reschedule(cmp.Or(v.Nemesis, scheduler.Name()), v.Interval)
		} else if v.Nemesis == "none" {
			t.Nemesis = nil
		}
		t.adoptSettings(v)
	}
	t.Seed = v.Seed
	return t, err
}

// serve is Check in a worker process. The assigned call runs the trial that a pool sends, and ends the process.
func serve(t testing.TB, trial Trial, args caller.Args, assigned *caller.Assignment) (earlier checker.Result) {
	if !assigned.Is(args.Call) {
		assigned.Result(args.Call, &earlier)
		return earlier
	}
	err := pool.Receive(t.Context(), os.Stdin, os.Stdout, func(ctx context.Context, order pool.Order) (checker.Result, error) {
		var described struct {
			settings.Values
			Inspection *inspect.Plan
		}
		if err := json.Unmarshal(order.Trial, &described); err != nil {
			return checker.Result{}, err
		}
		varied, err := trial.vary(described.Values)
		if err != nil {
			return checker.Result{}, err
		}
		varied.Dir = order.Dir
		varied.Report = nil
		varied.Progress = nil
		args.Inspection = inspect.NewSession(described.Inspection)
		_, result, err := resolveAndRun(ctx, varied, args)
		return result, errors.Join(err, args.Inspection.Save(order.Dir))
	})
	if err != nil {
		t.Fatal(err)
	}
	os.Exit(0) // before package testing says anything
	return earlier
}

// checkFix follows a replay that has passed, or has failed in another way than its run. It runs similar runs in this
// process, and returns the summary that replaces the replay's.
func checkFix(t testing.TB, replay Trial, args caller.Args, brief summary.Summary, replayed fixcheck.Outcome) summary.Summary {
	t.Helper()
	dir := replay.replay.dir
	before, err := fixcheck.Read(dir)
	var origin settings.Values
	if err == nil && before.Trial != nil {
		err = json.Unmarshal(before.Trial, &origin)
	}
	if err != nil {
		t.Fatal(oneline.Lines(err.Error()))
	}
	original := fixcheck.OriginalIn(dir, before.Only)
	var failed []fixcheck.Outcome
	if brief.Verdict == summary.Fail {
		if !original.DiffersFrom(replayed) {
			return brief
		}
		failed = append(failed, replayed)
	}
	m, _ := history.ReadManifest(dir) // a list of faults has none
	if !before.Counted() {
		before.Seed = m.Seed
		if !fixcheck.AlwaysChecked(m) {
			return brief
		}
	}
	try := func(v settings.Values, seed uint64) fixcheck.Outcome {
		v.Seed = cmp.Or(seed, v.Seed)
		trial, err := replay.vary(v)
		trial.Progress = nil
		if err == nil {
			trial.Dir, err = createCheckDir(t, trial)
		}
		if err != nil {
			return fixcheck.Outcome{Err: err, Release: func(bool) {}}
		}
		run, result, err := resolveAndRun(t.Context(), trial, args)
		outcome := fixcheck.OutcomeIn(trial.Dir, result, before.Only, err)
		outcome.Release = func(keep bool) {
			if keep {
				brief = summary.Of(run, result)
				brief.Next = summary.Row{Label: "next", Text: shellwords.Join([]string{"rashomon", "shrink", trial.Dir})}
			} else {
				gotest.RemoveRun(t, trial.Dir)
			}
		}
		return outcome
	}
	control := fixcheck.Control(settings.Of(settings.InTrial(&replay)))
	control.Warmup, control.Recovery = 0, 0 // A shrunk run has hardly any.
	runner := fixcheck.Runner{
		Virtual: m.Virtual, Shrunk: m.Replayed, Original: original,
		Run: func(redrawn bool, seed uint64) fixcheck.Outcome {
			if redrawn {
				return try(origin, seed)
			}
			return try(settings.Values{Replay: dir}, seed)
		},
		Control:  func(seed uint64) fixcheck.Outcome { return try(control, seed) },
		Promised: fixcheck.Promised(dir),
		Whole: func(seed uint64) fixcheck.Outcome {
			return fixcheck.WithFullLoad(dir, func(dir string) fixcheck.Outcome { return try(settings.Values{Replay: dir}, seed) })
		},
	}
	if before.Trial != nil {
		runner.Faultless = func(seed uint64) fixcheck.Outcome { return try(fixcheck.WithoutFaults(origin), seed) }
	}
	ctx := t.Context()
	if !args.Deadline.IsZero() { // An undecided check may use the time until then.
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, args.Deadline)
		defer cancel()
	}
	check := runner.Check(ctx, before, before.Best().TestRuns(), history.Never, failed...)
	brief.Conclude(check, "the replay has passed", dir)
	return brief
}
