// Package guarantees has the results for the guarantees that a claim names (history.Claim.Guarantees), such as
// sequential consistency, session guarantees, bounded staleness and convergence.
//
// A session is a process. So operations of one process must not overlap, and one of
// unknown outcome is its last.
package guarantees

import (
	"github.com/rashomon-io/rashomon/checker/anomaly"
)

// A Verdict says whether a guarantee was kept.
type Verdict string

const (
	Holds     Verdict = "holds"
	Broken    Verdict = "BROKEN"
	Unknown   Verdict = "unknown"
	NotJudged Verdict = "not judged" // the workload can say nothing of it, so it decides nothing
)

// A Result is what was found of one guarantee.
type Result struct {
	Guarantee string  `json:"guarantee"`
	Verdict   Verdict `json:"verdict"`
	// Reason says why a verdict is Unknown or NotJudged; empty otherwise.
	Reason string `json:"reason,omitempty"`
	// Unexercised means that the verdict is Unknown because nothing in the run could have broken the guarantee.
	Unexercised bool `json:"unexercised,omitempty"`
	// Evidence counts the operations that could have broken it, so it is positive if the guarantee holds.
	// Detail says by what margin it held.
	Evidence int    `json:"evidence,omitempty"`
	Detail   string `json:"detail,omitempty"`
	// Violation proves that it was broken: the operations of its witness contradict the
	// guarantee, whatever else happened. Nil for linearizability, whose violations
	// are the history's.
	Violation *anomaly.Violation `json:"violation,omitempty"`
}
