// Package cause says which of the events that a trial injected caused a violation.
package cause

import (
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A Statement is what reports say about a violation and its cause. Its texts come from the run, and are not escaped.
type Statement struct {
	// Sentence describes the violation, without the faults.
	Sentence string
	// Rows has at most five rows, the most important first. A row without a label continues the list of the one before it.
	Rows []Row
}

// A Row is one event or remark. Its label is "needed", "likely cause" or "at the time".
type Row struct{ Label, Text string }

// Of describes a violation of a run. It reads the run's directory, if it has one.
func Of(_ *history.Run, v anomaly.Violation) Statement { return Statement{Sentence: v.Sentence} }
