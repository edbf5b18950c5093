package command

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/execution/summary"
)

const correctedLabel = "corrected"

// replaceResult stores a run's new result, and returns rows that say what has changed.
func replaceResult(run *history.Run, result *checker.Result) (rows []summary.Row, err error) {
	if verdict := correction(run.Dir, *result); verdict != "" {
		rows = append(rows, summary.Row{Label: correctedLabel, Text: verdict})
	}
	changed, err := reconcile(run.Dir, result)
	if err != nil {
		return nil, err
	}
	if changed != "" {
		rows = append(rows, summary.Row{Label: figuresLabel, Text: changed})
	}
	return rows, saveChecked(run, *result)
}

// correction says how a result changes the verdict that is stored in dir. It returns "" if the verdict
// stays, or if there is none that can be read.
func correction(dir string, result checker.Result) string {
	var stored checker.Result
	err := fileversion.Read(filepath.Join(dir, history.ResultFile), fileversion.Result, &stored)
	if err != nil || stored.AsClaimed == "" {
		return ""
	}
	before, now := summary.Verdict(stored.AsClaimed), summary.Verdict(result.AsClaimed)
	if before == now {
		return ""
	}
	return fmt.Sprintf("the stored verdict changed from %s to %s; %s was rewritten", before, now, history.ResultFile)
}

// withCorrections returns the rows of a summary of several runs, after those that name the runs whose stored result changed.
func withCorrections(rows []summary.Row, paths []string, briefs []summary.Summary) []summary.Row {
	var verdicts, corrected []string
	for i, brief := range briefs {
		for _, row := range brief.Rows {
			switch row.Label {
			case correctedLabel:
				verdicts = append(verdicts, fmt.Sprintf("%s (now %s)", paths[i], brief.Verdict))
			case figuresLabel:
				corrected = append(corrected, paths[i])
			}
		}
	}
	var all []summary.Row
	if len(verdicts) > 0 {
		text := plural.Count(len(verdicts), "stored verdict") + " changed: " + strings.Join(verdicts, ", ")
		all = append(all, summary.Row{Label: correctedLabel, Text: text})
	}
	if len(corrected) > 0 {
		text := "corrected in " + strings.Join(corrected, ", ") + "; -v names them"
		all = append(all, summary.Row{Label: figuresLabel, Text: text})
	}
	isOfOneRun := func(row summary.Row) bool { return row.Label == correctedLabel || row.Label == figuresLabel }
	return append(all, slices.DeleteFunc(slices.Clone(rows), isOfOneRun)...)
}
