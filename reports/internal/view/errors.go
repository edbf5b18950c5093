package view

import "github.com/rashomon-io/rashomon/internal/analysis/statistics"

// ErrorHeader heads errorRows.
var ErrorHeader = []string{"errors", "operation", "outcome", "example"}

// ErrorRows are the errors of clients: a row a class, at most statistics.MaxErrors.
func ErrorRows(classes []statistics.ErrorClass) (rows [][]string) {
	for _, class := range classes[:min(len(classes), statistics.MaxErrors)] {
		kind, became := string(class.Kind), class.Became()
		if class.Kind == "" {
			kind, became = "other", Unmeasured
		}
		example := class.Example
		if class.Node != "" {
			example += " (via " + class.Node + ")"
		}
		rows = append(rows, []string{Count(class.Count), kind, became, example})
	}
	return rows
}
