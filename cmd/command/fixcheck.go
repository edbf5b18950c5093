package command

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/feature/diagnosis"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/reports"
)

// defaultFixCheckLimit is the default of run's --confirm-for.
const defaultFixCheckLimit = 5 * time.Minute

// neighboursOf returns how often the neighbours of a replayed run have failed. It returns nil if that was not recorded, or if
// the trial changes more of the run than its target.
func neighboursOf(described spec.Trial) (*diagnosis.Neighbours, error) {
	if filepath.Base(described.Replay) != history.NemesisFile {
		return nil, nil //nolint:nilnil // It is no replay of a run.
	}
	recorded, err := spec.Trial{Replay: described.Replay}.WithReplayed()
	recorded.Nemesis, recorded.Interval = described.Nemesis, described.Interval // which a replay ignores
	recorded.Engine, recorded.CheckTime, recorded.CheckMemoryMiB = described.Engine, described.CheckTime, described.CheckMemoryMiB
	if err != nil || !slices.Equal(described.Flags(), recorded.Flags()) {
		return nil, err
	}
	dir := filepath.Dir(described.Replay)
	if parent := filepath.Dir(dir); history.PlanOf(parent) == dir {
		dir = parent
	}
	return diagnosis.ReadNeighbours(dir)
}

// failingNeighbourDir, in the directory of a replay, has the first of its neighbours that has failed.
const failingNeighbourDir = "similar"

// checkFix runs the neighbours of a replay in which the violation has not recurred. It returns the check, and the first
// neighbour that has failed with a verdict, if any.
func (c Command) checkFix(command *cobra.Command, described spec.Trial, trial harness.Trial, replayed *history.Run, before *diagnosis.Neighbours, limit time.Duration) (check diagnosis.FixCheck, failing []reports.Entry, err error) {
	binary, err := worker.Self(command.Context(), c.Name, trial, command.ErrOrStderr())
	if err != nil {
		return check, nil, err
	}
	replayers, err := diagnosis.Start(command.Context(), binary, replayed.Manifest, command.ErrOrStderr())
	if err != nil {
		return check, nil, err
	}
	defer replayers.Close()
	check = replayers.CheckFix(described, before, fixcheck.MaxRuns, limit, func(outcome pool.Outcome) {
		var run *history.Run
		if err = outcome.Keep(filepath.Join(trial.Dir, failingNeighbourDir)); err != nil || outcome.Result.Verdict == "" {
			return
		}
		if run, err = history.ReadRun(outcome.Dir); err == nil {
			failing, err = []reports.Entry{{Run: run, Result: outcome.Result}}, reports.Write(outcome.Dir)
		}
	})
	if check.Failure != "" {
		oneline.Fprintf(command.OutOrStdout(), "\nstill fails    %s\nits run        %s\n", check.Failing.Command(c.Name), filepath.Join(trial.Dir, failingNeighbourDir))
	}
	return check, failing, err
}

// concludeFixCheck returns how a command ends after a check.
func concludeFixCheck(command *cobra.Command, check diagnosis.FixCheck) error {
	switch outputOf(command).reason = check.String(); {
	case check.Failure != "":
		return ErrNotAsClaimed
	case !check.Confirmed():
		return ErrUndecided
	}
	return nil
}

// maxTracedRun is the real time of a run beyond which it is not replayed for its report.
const maxTracedRun = time.Minute

// traceFailure adds the evidence of a replay to a simulated run with an unexpected violation, and writes its report again.
func (c Command) traceFailure(command *cobra.Command, trial harness.Trial, result checker.Result, took time.Duration) {
	if result.AsClaimed != checker.NotAsClaimed || !worker.IsVirtual(trial.World) || took > maxTracedRun || command.Context().Err() != nil {
		return
	}
	failing, err := diagnosis.Load(trial.Dir, "")
	binary, unbuilt := worker.Self(command.Context(), c.Name, trial, io.Discard)
	if err = cmp.Or(err, unbuilt); err == nil && !binary.Repeats {
		return
	}
	var replayers *diagnosis.Replayers
	if err == nil {
		replayers, err = diagnosis.Start(command.Context(), binary, failing.Run.Manifest, nil)
	}
	if err == nil {
		defer replayers.Close()
		err = errors.Join(replayers.Trace(failing), trial.Report(trial.Dir))
	}
	if err != nil && command.Context().Err() == nil {
		fmt.Fprintf(command.ErrOrStderr(), "could not replay the run for its report: %s\n", oneline.Error(err))
	}
}
