package command

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/diagnose/failedrun"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/reports"
	"github.com/rashomon-io/rashomon/reports/runreport"
)

// defaultFixCheckLimit is the default of run's --confirm-for.
const defaultFixCheckLimit = 5 * time.Minute

// open opens a failed run for a command.
func (c Command) open(command *cobra.Command, dir string, name anomaly.Name) (*failedrun.Run, error) {
	return failedrun.Open(command.Context(), dir, failedrun.Options{
		Anomaly: name, Catalog: c.catalog(), Report: runreport.Write, Progress: command.ErrOrStderr(), UseAllTime: command.Flags().Changed("confirm-for"),
	})
}

// openReplayed opens the run that a trial replays, if any. Unchanged reports whether the trial changes at most its target.
func (c Command) openReplayed(command *cobra.Command, described spec.Trial) (run *failedrun.Run, unchanged bool, err error) {
	if filepath.Base(described.Replay) != history.NemesisFile {
		return nil, false, nil
	}
	run, err = c.open(command, fixcheck.RunDir(described.Replay), "")
	if errors.Is(err, fs.ErrNotExist) { // only a list of faults
		return nil, false, nil
	} else if err != nil {
		return nil, false, err
	}
	return run, failedrun.CanConfirm(described), nil
}

// failingNeighbourDir, in the directory of a replay, has the failing run that the check of a fix shows.
const failingNeighbourDir = "similar"

// failuresOf returns the outcome of a replay if that has failed.
func failuresOf(replay reports.Entry) []fixcheck.Outcome {
	if replay.Result.AsClaimed != checker.NotAsClaimed {
		return nil
	}
	return []fixcheck.Outcome{fixcheck.OutcomeIn(replay.Run.Dir, replay.Result, "", nil)}
}

// mayBeFixed reports whether a replay lacks the violation of the recorded run, though it may have another.
func mayBeFixed(recorded *failedrun.Run, replay reports.Entry) bool {
	if failed := failuresOf(replay); failed != nil {
		return recorded.FailsOtherwise(failed...)
	}
	return replay.Result.Verdict != checker.Unknown && replay.Result.NotRecurred(replay.Run.Manifest) != ""
}

// checkFix follows a replay in which the violation has not recurred. It returns the check, and the failing run that it
// shows, if that has a verdict and is not the replay.
func (c Command) checkFix(command *cobra.Command, described spec.Trial, trial harness.Trial, replayed *failedrun.Run, limit time.Duration, failed []fixcheck.Outcome) (check fixcheck.Check, failing []reports.Entry, err error) {
	defer replayed.Close()
	if err := replayed.BuildFor(trial); err != nil {
		return check, nil, err
	}
	var again *spec.Trial
	kept := filepath.Join(trial.Dir, failingNeighbourDir)
	check, unconfirmed := replayed.Confirm(described, fixcheck.MaxRuns, limit, func(similar spec.Trial, outcome pool.Outcome) {
		again, failing = &similar, nil
		var run *history.Run
		if err = os.RemoveAll(kept); err == nil {
			err = outcome.Keep(kept)
		}
		if err != nil || outcome.Result.Verdict == "" {
			return
		}
		if run, err = history.ReadRun(outcome.Dir); err == nil {
			failing, err = []reports.Entry{{Run: run, Result: outcome.Result}}, runreport.Write(outcome.Dir)
		}
	}, failed...)
	if len(failing) > 0 {
		similar := trial
		similar.Dir = failing[0].Run.Dir
		if isTraced(command, similar, failing[0].Result, 0) { // The check has already replayed many such runs.
			announceBriefly(command, similar, failing[0].Result)
			c.traceFailure(command, similar)
		}
		check.Reconsider(fixcheck.OutcomeIn(similar.Dir, failing[0].Result, "", nil))
	}
	if again != nil {
		oneline.Fprintf(details(command), "\nstill fails    %s\nits run        %s\n", again.Command(c.Name), kept)
	}
	return check, failing, errors.Join(unconfirmed, err)
}

// concludeFixCheck returns how a command ends after a check of the run in the directory recorded.
func (c Command) concludeFixCheck(command *cobra.Command, check fixcheck.Check, recorded string, replay reports.Entry, failing []reports.Entry) error {
	brief := summary.Of(replay.Run, replay.Result)
	switch {
	case len(failing) > 0:
		brief = c.summarizeRun(failing[0].Run, failing[0].Result)
	case check.ShowsReplay():
		brief = c.summarizeRun(replay.Run, replay.Result)
	case check.Failure != "": // A node's panic has left no result.
		brief = summary.Summary{Path: summary.PathOf(filepath.Join(replay.Run.Dir, failingNeighbourDir))}
	}
	brief.Conclude(check, "the recorded violation did not recur", "")
	brief.Keep("advice", c.confirmationAdvice(check, recorded, replay.Run.Manifest.Virtual))
	outputOf(command).summarize(brief)
	switch {
	case check.Failure != "":
		return ErrNotAsClaimed
	case !check.Passed():
		return ErrUndecided
	}
	return nil
}

// confirmationAdvice says how to get a decision after a check whose passes may be chance, or returns "".
func (c Command) confirmationAdvice(check fixcheck.Check, recorded string, virtual bool) string {
	if !check.NeedsMoreRuns() {
		return ""
	}
	var ways []string
	if left := check.PassesLeft(); left > 0 {
		ways = append(ways, "allow time for "+plural.Count(left, "more run")+" with --confirm-for")
	}
	if len(ways) == 0 || !check.Before.Sufficient() {
		counting := "shrink"
		if virtual {
			counting = "explain"
		}
		ways = append(ways, "first count more failures with the old code: "+shell([]string{c.Name, counting, recorded, "--for", "30m"}))
	}
	return strings.Join(ways, ", or ")
}

// maxTracedRun is the real time of a run beyond which it is not replayed for its report.
const maxTracedRun = time.Minute

// isTraced reports whether a run that took so long is replayed for its cause.
func isTraced(command *cobra.Command, trial harness.Trial, result checker.Result, took time.Duration) bool {
	failed, interrupted := result.AsClaimed == checker.NotAsClaimed, command.Context().Err() != nil
	replaysQuickly := worker.IsVirtual(trial.World) && took <= maxTracedRun
	return failed && replaysQuickly && !interrupted
}

// announceBriefly names a failed run whose verdict depends on the check of a fix.
func announceBriefly(command *cobra.Command, trial harness.Trial, result checker.Result) {
	summary.Announce(command.ErrOrStderr(), trial.Target.String(), strings.Join(result.Unexpected(trial.Target.Claim), ", "), trial.Dir)
}

// traceFailure adds the evidence of a replay to a simulated run with an unexpected violation, and writes its report again.
func (c Command) traceFailure(command *cobra.Command, trial harness.Trial) {
	failed, err := c.open(command, trial.Dir, "")
	if err != nil {
		return // The run has just been read for its result.
	}
	defer failed.Close()
	if err = failed.BuildFor(trial); err == nil {
		err = failed.Trace()
	}
	failed.Warn("trace", err)
}
