package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/internal/base/github"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/reports"
)

// ci is what a command tells machines besides people.
type ci struct{ junit string }

func (c *ci) register(command *cobra.Command) {
	command.Flags().StringVar(&c.junit, "junit", "", "also write the verdicts to this `file` as JUnit XML")
	group(command.Flags(), outputFlags, "junit")
	command.PreRunE = func(*cobra.Command, []string) error { // before a trial is in vain
		if _, err := os.Stat(filepath.Dir(c.junit)); err != nil {
			return fmt.Errorf("--junit: create the file's directory first: %w", err)
		}
		return nil
	}
}

// conclude tells machines of the runs, and is how the command ends. What failed after the verdicts
// is told, and decides if all runs are as claimed.
func (c *ci) conclude(command *cobra.Command, failed error, runs ...reports.Entry) error {
	failed = errors.Join(failed, c.tell(command, runs))
	verdict := conclude(runs)
	outputOf(command).reason = runsReason(runs)
	if failed != nil && verdict == nil {
		return failureError{failed}
	}
	if failed != nil && !errors.Is(failed, context.Canceled) { // The verdict says that a run was interrupted.
		fmt.Fprintf(command.ErrOrStderr(), "%s: %s\n", command.Root().Name(), oneline.Error(failed))
	}
	return verdict
}

// tell writes the file that was asked for. On GitHub's runners, it has each run that is no pass
// shown beside the change, and all on the job's page.
func (c *ci) tell(command *cobra.Command, runs []reports.Entry) error {
	var failed error
	if github.Running() {
		log := command.OutOrStdout()
		if outputOf(command).json { // runners read both streams
			log = outputOf(command).unescaped
		}
		reports.Annotations(log, runs...)
		var page strings.Builder
		reports.Markdown(&page, runs...)
		failed = github.AddToSummary(page.String())
	}
	if c.junit == "" {
		return failed
	}
	file, err := os.Create(c.junit)
	if err != nil {
		return errors.Join(failed, fmt.Errorf("--junit: %w", err))
	}
	return errors.Join(failed, reports.JUnit(file, runs...), file.Close())
}
