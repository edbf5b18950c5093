package view

import (
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
)

// maxCoverage bounds the rows of the coverage table: more than all built-in families.
const maxCoverage = 32

// CoverageHeader is the header of CoverageRows.
var CoverageHeader = []string{"fault coverage", "injected", "result", "evidence"}

// CoverageRows returns the coverage table, or nil if the run has none.
func CoverageRows(e Cleaned) (rows [][]string) {
	all := e.Result.Coverage
	for _, row := range all[:min(len(all), maxCoverage)] {
		reach, detail := string(row.Reach), row.Detail
		switch row.Reach {
		case counts.Unreachable:
			reach = "UNREACHABLE"
		case counts.NotInjected:
			detail = Unmeasured // the notes give the reason
		}
		injected := Count(row.Faults)
		if row.Name == string(history.Sometimes) {
			injected = Unmeasured
		}
		rows = append(rows, []string{row.Name, injected, reach, detail})
	}
	if more := len(all) - maxCoverage; more > 0 {
		rows = append(rows, []string{"…", "", "", Counted(more, "more row") + " in result.json"})
	}
	return rows
}
