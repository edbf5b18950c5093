// Package guarantees has the results for the guarantees that a claim names (history.Claim.Guarantees), such as
// sequential consistency, session guarantees, bounded staleness and convergence.
//
// A session is a process. So operations of one process must not overlap, and one of
// unknown outcome is its last.
package guarantees

import (
	"context"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/weaker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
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

// A Trial is a run, and what its checker found.
type Trial struct {
	Run *history.Run
	// Model is the name of what the history was held against.
	Model string
	// Balances are those with which a bank starts, if they are known.
	Balances []int64
	// Linearizable is the checker's verdict on that, and Reason says why it is Unknown.
	Linearizable Verdict
	Reason       string
	MemoryBytes  uint64
	// Isolation is what was found of a level of history.Isolation, and why it is no more.
	Isolation func(level string) (Verdict, string)
	// Tell says what an operation on a key was, and when.
	Tell func(key string, o *history.Operation) string
}

// Judge judges each guarantee that the run's target claims, in the claim's order, within
// ctx. The run is not changed.
func Judge(ctx context.Context, t Trial) []Result {
	claim := policy.Of(t.Run.Manifest.Claim)
	if len(claim.Guarantees()) == 0 {
		return nil
	}
	findings := weaker.Check(ctx, weaker.Trial{
		Run: t.Run, Policy: claim, Model: modeltable.Of(t.Model), Balances: t.Balances, Budget: court.Budget{MemoryBytes: t.MemoryBytes}, Tell: t.Tell,
		Ordered: findingOf(t.Linearizable, t.Reason),
		Level:   func(name string) weaker.Finding { return findingOf(t.Isolation(name)) },
	})
	results := make([]Result, len(findings))
	for i, f := range findings {
		verdict, reason := f.Verdict()
		results[i] = Result{claim.Guarantees()[i].Text, Verdict(verdict), reason, f.IsUnexercised(), f.Evidence, f.Detail, f.Violation}
	}
	return results
}

func findingOf(verdict Verdict, reason string) weaker.Finding {
	return weaker.Recorded(string(verdict), reason)
}
