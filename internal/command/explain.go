package command

import (
	"cmp"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/diagnose/failedrun"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/reports"
)

func (c Command) explainCommand() *cobra.Command {
	var name string
	var limit time.Duration
	command := &cobra.Command{
		Use:   "explain DIR",
		Short: "Find the moment at which a simulated failure became likely",
		Long: c.example(`Replays a failing run up to a moment, continues it many times with new randomness,
and counts how often it still fails. It searches for the moment at which that share
jumps. The run's report gets the result, with the logs, messages and disk operations
of that window. With -v, it also lists the source lines that failing continuations
run from there on and passing ones do not, and the rare ones that ran just before.

It also counts how often similar runs fail, so that "NAME run --replay DIR" can
confirm a fix. Run it before you change the code. Ctrl-C concludes from the
continuations so far.

--for limits all of these steps, and continuations get at least half of it. Builds do
not count, and the first replay always finishes. If replays are too slow for the limit,
the result says which one should suffice.

The exit code is 0 if there is a decisive window and 2 if there is no clear answer.`),
		Example: c.example(`  NAME explain runs/latest
  NAME explain runs/latest --anomaly "lost commit" --for 10m`),
		Args: operands(1, 1, "the directory of a simulated run with a violation, such as runs/latest"),
		RunE: func(command *cobra.Command, args []string) error {
			if limit <= 0 {
				return badFlag("for", limit, "must be a positive duration, such as 10m")
			}
			failed, failing, err := c.openSimulated(command, args[0], anomaly.Name(name))
			if err != nil {
				return err
			}
			defer failed.Close()
			return c.explain(command, failed, failing, limit)
		},
	}
	flags := command.Flags()
	flags.StringVar(&name, "anomaly", "", "`name` of the only anomaly that counts as a failure (default: any unexpected one)")
	flags.Var(timespan.NewFlag(&limit, failedrun.DefaultExplainLimit), "for", "time limit, not counting builds")
	printsSummary(command, "the explanation (the contents of explanation.json)")
	return command
}

// openSimulated opens a failed run that can be replayed exactly.
func (c Command) openSimulated(command *cobra.Command, dir string, name anomaly.Name) (*failedrun.Run, *failedrun.Case, error) {
	failed, err := c.open(command, dir, name)
	if err != nil {
		return nil, nil, err
	}
	failing, err := failed.Case()
	return failed, failing, cmp.Or(err, failedrun.CanInspect(failed.Manifest))
}

// similarRuns says how often similar runs fail, and what to do if that cannot confirm a fix.
func (c Command) similarRuns(command *cobra.Command, dir string, similar fixcheck.Record) string {
	text := "not counted"
	if similar.Counted() {
		text = similar.Best().String() + " fail"
	}
	switch {
	case similar.Sufficient():
	case command.Context().Err() != nil:
		text += fmt.Sprintf("; before you change the code, count more with: %s", shell([]string{c.Name, "explain", dir}))
	default:
		text += "; to confirm a fix, first count more with explain and a longer --for"
	}
	return text
}

func (c Command) explain(command *cobra.Command, failed *failedrun.Run, failing *failedrun.Case, limit time.Duration) error {
	dir, interrupted := failed.Dir, func() bool { return command.Context().Err() != nil }
	explanation, err := failed.Explain(limit)
	switch {
	case explanation.Version == 0 && interrupted():
		return fmt.Errorf("interrupted before the first continuation; %s is unchanged", dir)
	case explanation.Version == 0 || err != nil && !interrupted():
		return failureError{err}
	case interrupted():
		oneline.Fprintf(command.ErrOrStderr(), "interrupted; saved what the continuations so far show in %s\n", filepath.Join(dir, runfiles.ExplanationFile))
	}
	out, result, similar := details(command), outputOf(command), c.similarRuns(command, dir, failed.Similar)
	result.document, result.report = explanation, filepath.Join(dir, history.ReportFile)
	oneline.Fprintf(out, "%s: %s\n\n", failing.Violation.Title(), reports.Clean(failing.Violation.Sentence, maxWhy))
	reports.Explanation(out, explanation)
	oneline.Fprintf(out, "\nsimilar runs   %s\nreport         %s\n", similar, result.report)

	short := worker.InPackage(worker.StartDir, dir)
	brief := summary.Summary{Verdict: summary.Verdict(failing.AsClaimed), Reason: explanation.String(), Path: summary.PathOf(short), Next: c.next("run", "--replay", short)}
	brief.Next.Label = "after a fix"
	brief.Keep("similar runs", similar)
	brief.Show(failing.Run, failing.Violation)
	result.summarize(brief)
	if explanation.Unclear != "" {
		return ErrUndecided
	}
	return nil
}
