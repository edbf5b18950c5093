package command

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/hunt"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/harness/shrink"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/base/testflags"
	"github.com/rashomon-io/rashomon/internal/feature/diagnosis"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
	"github.com/rashomon-io/rashomon/reports"
)

// shrinkFlags are the flags of the shrink command.
type shrinkFlags struct {
	of      Command
	anomaly anomaly.Name
	limit   time.Duration
	test    bool
}

func (c Command) shrinkCommand() *cobra.Command {
	s := &shrinkFlags{of: c}
	command := &cobra.Command{
		Use:   "shrink DIR",
		Short: "Reduce a failing run to a few faults and operations",
		Long: `Searches for the smallest run that still shows the same anomaly. It replays the run
many times with fewer, shorter and milder faults, and with fewer operations, clients
and nodes. It uses the whole time limit unless it gets down to one fault and two
operations. The limit includes up to ten final replays, which show how reliably the
result fails. In the simulation, it then counts how often the result fails with other
seeds. That takes half as long, or longer if few fail, and at most two minutes.

The result is a new run directory with a report; replay it with
"NAME run --replay DIR". Ctrl-C stops the search and keeps the smallest run so far.

The exit code is 0 if the violation was reproduced and 2 if it was not.`,
		Example: c.example(`  NAME shrink runs/latest
  NAME shrink runs/latest --anomaly "lost commit"
  NAME shrink runs/latest --for 10m
  NAME shrink runs/latest --test    # also write a Go regression test`),
		Args: operands(1, 1, "the directory of a run with a violation, such as runs/latest"),
		RunE: func(command *cobra.Command, args []string) error { return s.run(command, args[0]) },
	}
	command.Long = c.example(command.Long)
	flags := command.Flags()
	flags.StringVar((*string)(&s.anomaly), "anomaly", "", "`name` of the anomaly to keep, such as \"stale read\" (default: the first unexpected one, or else the first)")
	flags.DurationVar(&s.limit, "for", 0, "time limit of the search and the final replays (default: 1m in the simulation, otherwise 20 times the run's length)")
	flags.BoolVar(&s.test, "test", false, "also write a Go test that fails while the violation occurs")
	printsVerdict(command, "the shrunk run")
	return command
}

func (s *shrinkFlags) run(command *cobra.Command, dir string) error {
	if command.Flags().Changed("for") && s.limit <= 0 {
		return badFlag("for", s.limit, "must be a positive duration, such as 10m")
	}
	finding, result, err := s.shrink(command, dir, "runs")
	if err != nil && !errors.Is(err, shrink.ErrNotReproduced) {
		return err
	}
	name := finding.Violation.Anomaly
	document := &shrinkDocument{Anomaly: string(name), Tries: result.Attempts, From: result.From}
	output, attempts := outputOf(command), reports.Counted(result.Attempts, "attempt")
	output.document = document
	if err != nil {
		output.reason = fmt.Sprintf("the violation (%s) did not recur in %s; allow more time with --for, or shrink another run", name, attempts)
		return ErrUndecided
	}
	out := command.OutOrStdout()
	reports.Text(out, result.Run, result.Check)
	fmt.Fprintf(out, "\nshrunk from    %s\nto             %s, in %s\nreproduced     %s\n", result.From, result.To, attempts, result.Recurrence())
	if neighbours, _ := diagnosis.ReadNeighbours(result.Run.Dir); neighbours != nil && result.Run.Manifest.Virtual {
		fmt.Fprintf(out, "similar runs   %s fail\n", neighbours.Best())
	}
	fmt.Fprint(out, shrinkAdvice(result))
	document.To, document.Replays, document.Reproduced = &result.To, result.Replays, result.Reproduced
	document.Dir, document.Command, document.Result = result.Run.Dir, result.Run.Manifest.Command, &result.Check
	output.report = filepath.Join(result.Run.Dir, history.ReportFile)
	if s.test {
		if err := writeTest(out, finding.Run, result); err != nil {
			return err
		}
		document.TestDir = testDir(result.Run)
	}
	output.reason = fmt.Sprintf("shrinking finished; the violation (%s) still occurs with %s", name, result.To)
	return nil
}

// shrink shrinks the run in dir into a new directory in parent.
func (s *shrinkFlags) shrink(command *cobra.Command, dir, parent string) (finding *shrink.Finding, result shrink.Result, err error) {
	if err := s.refuseHuntCheckRun(dir); err != nil {
		return nil, result, err
	}
	finding, err = shrink.Load(dir, s.anomaly)
	if errors.Is(err, shrink.ErrUnchecked) {
		err = fmt.Errorf(`%w; run "%s check %s" first`, err, s.of.Name, dir)
	}
	if err != nil {
		return nil, result, err
	}
	m := finding.Run.Manifest
	target, err := s.of.target(m.Asked())
	if err != nil && m.Test == "" {
		return nil, result, fmt.Errorf("%s: %w; shrink it with the program that recorded it", dir, err)
	}
	binary, remove, err := replayingBinary(command, finding.Run, target)
	defer remove()
	if err == nil {
		result, err = finding.Shrink(command.Context(), binary, shrink.Options{
			For: s.limit, Parent: parent, Progress: command.ErrOrStderr(),
			Command: func(dir string) string { return s.replayCommand(m, dir) },
		})
	}
	if err == nil && binary.Repeats && command.Context().Err() == nil {
		err = s.diagnose(command, binary, finding.Run.Dir, result)
	}
	if err != nil && !errors.Is(err, shrink.ErrNotReproduced) {
		err = failureError{err}
	}
	return finding, result, err
}

// diagnose adds the evidence of a replay to a shrunk run, and counts how often its neighbours fail.
func (s *shrinkFlags) diagnose(command *cobra.Command, binary pool.Binary, from string, result shrink.Result) error {
	failing, err := diagnosis.Load(result.Run.Dir, s.anomaly)
	if err != nil {
		return err
	}
	replayers, err := diagnosis.Start(command.Context(), binary, failing.Run.Manifest, command.ErrOrStderr())
	if err != nil {
		return err
	}
	defer replayers.Close()
	if err := replayers.Trace(failing); err != nil && command.Context().Err() == nil { // the shrunk run stands without it
		oneline.Fprintf(command.ErrOrStderr(), "could not replay the run for its report: %s\n", oneline.Error(err))
	}
	_, err = replayers.CountNeighbours(failing, diagnosis.Origin(from), result.Limit/2, diagnosis.MaxCountTime)
	return errors.Join(err, reports.Write(result.Run.Dir))
}

// refuseHuntCheckRun returns an error if dir is from hunt.Check, whose target only the test knows.
func (s *shrinkFlags) refuseHuntCheckRun(dir string) error {
	m, _ := history.ReadManifest(dir) // shrink.Load reports a damaged run
	before, after, _ := strings.Cut(m.Command, "{")
	if strings.HasPrefix(before, hunt.TrialVariable+"=") {
		return fmt.Errorf(`%s is from hunt.Check, which shrinks its own failures and saves them as regression tests; to shrink this one further, run in its module: %s{"shrink":%q,%s`,
			dir, before, cmp.Or(s.limit, time.Minute), after)
	}
	if _, err := os.Stat(filepath.Join(dir, "seed.json")); err == nil {
		return fmt.Errorf("%s is a failure that hunt.Check saved, not a run; run the test, and shrink the run that its failure message names", dir)
	}
	return nil
}

// replayCommand returns the command that replays a run of this program, or of the manifest's test.
func (s *shrinkFlags) replayCommand(m history.Manifest, dir string) string {
	if m.Test == "" {
		return shellwords.Join([]string{s.of.Name, "run", "--replay", dir})
	}
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	top, _, _ := strings.Cut(m.Test, "/")
	return harness.ReplayVariable + "=" + shellwords.Join(append([]string{dir, "go", "test", "-run", "^" + top + "$"}, testflags.GoTest(m.TestFlags)...))
}

// replayingBinary returns the program that can replay the run: this one, or the test that ran it,
// which exists until remove is called.
func replayingBinary(command *cobra.Command, run *history.Run, target harness.Target) (binary pool.Binary, remove func(), err error) {
	ctx, m := command.Context(), run.Manifest
	if m.Test != "" {
		return worker.Test(ctx, worker.TestOptions{Dir: testedPackage(run), Name: m.Test, Flags: m.TestFlags, Virtual: m.Virtual, Progress: command.ErrOrStderr()})
	}
	world, err := worldByName(m.World)
	if err == nil {
		binary, err = worker.Self(ctx, command.Root().Name(), harness.Trial{Target: target, World: world, Nodes: len(m.Nodes), Settings: m.Settings}, command.ErrOrStderr())
	}
	return binary, func() {}, err
}

// testedPackage is the directory of the test that ran the run: harness.Check keeps run
// directories in a directory beside its source.
func testedPackage(run *history.Run) string { return filepath.Dir(filepath.Dir(run.Dir)) }

// shrinkAdvice returns a line of advice if the search ran out of time without any gain.
func shrinkAdvice(result shrink.Result) string {
	if !result.TimedOut || result.From != result.To {
		return ""
	}
	return fmt.Sprintf("No smaller failing run was found within %v. Allow more time with --for.\n", result.Limit)
}
