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
	"github.com/rashomon-io/rashomon/internal/trial/summary"
)

const correctedLabel = "corrected"

// correction says how a result changes the verdict that is stored in dir. It returns "" if the verdict
// stays, or if there is none that can be read.
func correction(dir string, result checker.Result) string {
	var stored checker.Result
	if fileversion.Read(filepath.Join(dir, history.ResultFile), fileversion.Result, &stored) != nil || stored.AsClaimed == "" {
		return ""
	}
	before, now := summary.Verdict(stored.AsClaimed), summary.Verdict(result.AsClaimed)
	if before == now {
		return ""
	}
	return fmt.Sprintf("the stored verdict changed from %s to %s; %s was rewritten", before, now, history.ResultFile)
}

// withCorrections returns the rows of a summary of several runs, after one that names those whose stored verdict changed.
func withCorrections(rows []summary.Row, paths []string, briefs []summary.Summary) []summary.Row {
	isCorrection := func(row summary.Row) bool { return row.Label == correctedLabel }
	var changed []string
	for i, brief := range briefs {
		if slices.ContainsFunc(brief.Rows, isCorrection) {
			changed = append(changed, fmt.Sprintf("%s (now %s)", paths[i], brief.Verdict))
		}
	}
	if len(changed) == 0 {
		return rows
	}
	all := summary.Row{Label: correctedLabel, Text: plural.Count(len(changed), "stored verdict") + " changed: " + strings.Join(changed, ", ")}
	return append([]summary.Row{all}, slices.DeleteFunc(slices.Clone(rows), isCorrection)...)
}
