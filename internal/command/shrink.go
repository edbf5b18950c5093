package command

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/diagnose/failedrun"
	"github.com/rashomon-io/rashomon/internal/diagnose/shrink"
	"github.com/rashomon-io/rashomon/internal/results/summary"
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
operations. Up to ten final replays show how reliably the result fails. In the
simulation, it then traces the result, and counts how often that fails with other seeds.

The search of a simulated run gets half of --for, and those steps the rest. Builds and
aging do not count, and the first replay always finishes. With a limit under 30 s, the
steps go on for up to 45 s if too few runs have failed to confirm a fix.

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
	flags.Var(timespan.NewFlag(&s.limit, 0), "for", "time limit (default: a search of 1m in the simulation, otherwise of 20 times the run's length)")
	flags.BoolVar(&s.test, "test", false, "also write a Go test that fails while the violation occurs")
	printsSummary(command, "the shrunk run")
	return command
}

func (s *shrinkFlags) run(command *cobra.Command, dir string) error {
	if command.Flags().Changed("for") && s.limit <= 0 {
		return badFlag("for", s.limit, "must be a positive duration, such as 10m")
	}
	failed, err := s.of.open(command, dir, s.anomaly)
	if err != nil {
		return err
	}
	defer failed.Close()
	if _, err = failed.Finding(); errors.Is(err, shrink.ErrUnchecked) {
		err = fmt.Errorf(`%w; run "%s check %s --dir NEW", and shrink NEW`, err, s.of.Name, dir)
	}
	if err != nil {
		return err
	}
	shrinking := failed.Shrink
	if s.limit > 0 {
		shrinking = failed.ShrinkWithin
	}
	shrunk, err := shrinking(s.limit, "runs")
	interrupted := command.Context().Err() != nil
	switch {
	case errors.Is(err, failedrun.ErrUnknownTarget):
		return err
	case interrupted && shrunk.Run == nil:
		return errors.New("interrupted before the violation was reproduced; nothing was saved")
	case interrupted:
		oneline.Fprintf(command.ErrOrStderr(), "interrupted; saved the smallest run so far in %s\n", shrunk.Run.Dir)
		err = nil
	case err != nil && !errors.Is(err, shrink.ErrNotReproduced):
		return failureError{err}
	}
	result, name := shrunk.Result, shrunk.Anomaly
	document := &shrinkDocument{Anomaly: string(name), Tries: result.Attempts, From: result.From}
	output, attempts := outputOf(command), reports.Counted(result.Attempts, "attempt")
	output.document = document
	if err != nil {
		output.reason = fmt.Sprintf("the violation (%s) did not recur in %s; allow more time with --for, or shrink another run", name, attempts)
		return ErrUndecided
	}
	out, brief := details(command), summary.Of(result.Run, result.Check)
	brief.Rows, brief.Kept, brief.Next = nil, nil, s.of.next("run", "--replay", result.Run.Dir)
	brief.Reason = fmt.Sprintf("the violation (%s) still occurs with %s", name, result.To)
	if brief.Verdict == summary.Fail {
		brief.Show(result.Run, result.Violation)
		brief.Advice = "" // The failure has given it, and the rows about shrinking need the room.
	} else {
		brief.Reason += "; the claim allows it"
	}
	brief.Keep("shrunk from", fmt.Sprintf("%s, in %s", result.From, attempts))
	brief.Keep("reproduced", result.Recurrence())
	brief.Keep("advice", shrinkAdvice(result))
	reports.Text(out, result.Run, result.Check)
	fmt.Fprintf(out, "\nshrunk from    %s\nto             %s, in %s\nreproduced     %s\n", result.From, result.To, attempts, result.Recurrence())
	if result.Run.Manifest.Virtual {
		similar := s.of.similarRuns(command, result.Run.Dir, shrunk.Similar)
		oneline.Fprintf(out, "similar runs   %s\n", similar)
		brief.Keep("similar runs", similar)
		brief.Next = s.of.next("explain", result.Run.Dir)
	}
	fmt.Fprint(out, shrinkAdvice(result))
	document.To, document.Replays, document.Reproduced = &result.To, result.Replays, result.Reproduced
	document.Dir, document.Command, document.Result = result.Run.Dir, result.Run.Manifest.Command, &result.Check
	output.report = filepath.Join(result.Run.Dir, history.ReportFile)
	if s.test {
		advice, err := writeTest(failed, result)
		if err != nil {
			return err
		}
		test := summary.Row{Label: "test", Text: testDir(result.Run) + " (" + advice + ")"}
		oneline.Fprintf(out, "test           %s\n", test.Text)
		brief.Kept = slices.Insert(brief.Kept, 0, test)
		document.TestDir = testDir(result.Run)
	}
	output.summarize(brief)
	return nil
}

// shrinkAdvice returns a line of advice if the search ran out of time without any gain.
func shrinkAdvice(result shrink.Result) string {
	if !result.TimedOut || result.From != result.To {
		return ""
	}
	return fmt.Sprintf("No smaller failing run was found in a search of %v. Allow more time with --for.\n", result.Limit)
}
