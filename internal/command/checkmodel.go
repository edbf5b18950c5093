package command

import (
	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/describe/typedmodel"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/reports"
)

// needsTestsModel reports whether only the Go test that recorded the run can check it.
func (c Command) needsTestsModel(run *history.Run) bool {
	if run.Manifest.Workload != typedmodel.Name {
		return false
	}
	_, err := c.catalog().Workload(typedmodel.Name) // A custom command may have one of that name.
	return err != nil
}

// referToTest returns an unknown verdict with the command that checks the run. The stored result stays.
func referToTest(command *cobra.Command, run *history.Run) (reports.Entry, summary.Summary) {
	const reason = "only the Go test that recorded this run has its model"
	next := typedmodel.CheckCommand(run)
	unchecked := &history.Run{Manifest: history.Manifest{Target: run.Manifest.Target}}
	result := checker.Check(command.Context(), unchecked, checker.Model{}, checker.Options{})
	result.Reason = reason + "; in its module, run: " + next
	result.Vacuous = ""
	result.Promises = nil
	oneline.Fprintf(details(command), "unknown: %s\n", result.Reason)
	brief := summary.Summary{
		Verdict: summary.Inconclusive, Reason: "not checked, because " + reason,
		Path: summary.PathOf(run.Dir), Next: summary.Row{Label: "check it with", Text: next},
	}
	return reports.Entry{Run: unchecked, Result: result}, brief
}
