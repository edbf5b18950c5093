// Package runreport writes the HTML report of a run or a comparison. Importing it adds no requirement
// to a module that already uses the harness:
//
//	harness.Run(ctx, harness.Trial{ /* ... */ Report: runreport.Write})
//
// Package reports adds text reports and campaigns, and their dependencies.
package runreport

import (
	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/results/findings"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// Write reads a run directory, including its result.json, and writes report.html and report.txt there.
// An existing report is replaced atomically.
func Write(dir string) error {
	entry, err := readEntry(dir)
	if err != nil {
		return err
	}
	return WriteRun(entry.Run, entry.Result)
}

// WriteRun is like Write for a run and result that have already been read. It writes the
// report in run.Dir.
func WriteRun(run *history.Run, result checker.Result) error {
	if err := view.WriteRun(run, result); err != nil {
		return err
	}
	return view.WriteText(view.Enter(view.Entry{Run: run, Result: result}))
}

// WriteHunt writes the page of a hunt.
func WriteHunt(path string, hunt findings.Hunt) error { return view.WriteHunt(path, hunt) }
