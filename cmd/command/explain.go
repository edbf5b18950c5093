package command

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/feature/diagnosis"
	"github.com/rashomon-io/rashomon/reports"
)

// neighboursShare is the least part of the time of explain that goes to the run's neighbours, if they have not been counted.
const neighboursShare = 6

func (c Command) explainCommand() *cobra.Command {
	var name string
	var limit time.Duration
	command := &cobra.Command{
		Use:   "explain DIR",
		Short: "Find the moment and the code that caused a simulated failure",
		Long: c.example(`Replays a failing run up to a moment, continues it many times with new randomness,
and counts how often it still fails. It searches for the moment at which that share
jumps, and ranks the source lines that failing continuations run from there on and
passing ones do not, and the rare ones that ran just before. The run's report gets
the result, with the logs, messages and disk operations of that window.

It also counts how often similar runs fail, so that "NAME run --replay DIR" can
confirm a fix. Run it before you change the code. Ctrl-C concludes from the
continuations so far.

The exit code is 0 if there is a decisive window and 2 if there is no clear answer.`),
		Example: c.example(`  NAME explain runs/latest
  NAME explain runs/latest --anomaly "lost commit" --for 10m`),
		Args: operands(1, 1, "the directory of a simulated run with a violation, such as runs/latest"),
		RunE: func(command *cobra.Command, args []string) error {
			if limit <= 0 {
				return badFlag("for", limit, "must be a positive duration, such as 10m")
			}
			failing, err := loadSimulated(args[0], anomaly.Name(name))
			if err != nil {
				return err
			}
			return c.explain(command, failing, limit)
		},
	}
	flags := command.Flags()
	flags.StringVar(&name, "anomaly", "", "`name` of the only anomaly that counts as a failure (default: any unexpected one)")
	flags.DurationVar(&limit, "for", diagnosis.DefaultExplainLimit, "time limit, not counting builds")
	printsVerdict(command, "the explanation (the contents of explanation.json)")
	return command
}

func (c Command) explain(command *cobra.Command, failing *diagnosis.Case, limit time.Duration) error {
	dir := failing.Run.Dir
	neighbours, err := diagnosis.ReadNeighbours(dir)
	if err != nil {
		return err
	}
	binary, remove, err := c.workerFor(command, failing.Run)
	defer remove()
	if err != nil {
		return failureError{err}
	}
	replayers, err := diagnosis.Start(command.Context(), binary, failing.Run.Manifest, command.ErrOrStderr())
	if err != nil {
		return failureError{err}
	}
	defer replayers.Close()
	var counting time.Duration
	if _, ofTest := huntCheckOf(failing.Run.Manifest); neighbours == nil && !ofTest && failing.Run.Manifest.Test == "" {
		counting = limit / neighboursShare
	}
	began := time.Now()
	explanation, err := replayers.Explain(failing, limit-counting)
	if explanation.Version == 0 {
		return failureError{err}
	}
	if counting > 0 && err == nil && command.Context().Err() == nil {
		neighbours, err = replayers.CountNeighbours(failing, diagnosis.Origin(dir), counting/2, max(counting, limit-time.Since(began)))
	}
	if err = errors.Join(err, reports.Write(dir)); err != nil && command.Context().Err() == nil {
		return failureError{err}
	}
	out, result := command.OutOrStdout(), outputOf(command)
	oneline.Fprintf(out, "%s: %s\n\n", failing.Violation.Title(), reports.Clean(failing.Violation.Sentence, maxWhy))
	reports.Explanation(out, explanation)
	result.document, result.report, result.reason = explanation, filepath.Join(dir, history.ReportFile), explanation.String()
	if fmt.Fprintln(out); neighbours != nil {
		fmt.Fprintf(out, "similar runs   %s fail\n", neighbours.Best())
	}
	if oneline.Fprintf(out, "report         %s\n", result.report); explanation.Unclear != "" {
		return ErrUndecided
	}
	result.word = "CAUSE"
	return nil
}
