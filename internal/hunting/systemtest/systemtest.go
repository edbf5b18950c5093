// Package systemtest has what other packages know about the tests of a rashomontest.System.
package systemtest

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/results/summary"
)

// tooSlow are the anomalies that a longer recovery timeout may remove.
var tooSlow = []anomaly.Name{anomaly.NoRecovery, anomaly.NoProgress, anomaly.NoCatchUp, anomaly.MembersDiffer}

// Advice returns the rows that a System's author needs besides the result, whose own advice is for the command line.
func Advice(claim history.Claim, result checker.Result) (rows []summary.Row) {
	add := func(text string) { rows = append(rows, summary.Row{Label: "in this test", Text: text}) }
	failed, undecided := result.AsClaimed == checker.NotAsClaimed, result.AsClaimed == checker.Undecided
	if failed && slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool { return slices.Contains(tooSlow, v.Anomaly) }) {
		add("to wait longer for recovery, set System.Timeouts.Recovery (the flag --recovery-timeout)")
	}
	if failed && result.Shows(anomaly.NoFailover) {
		add("to wait longer for a failover, set System.Timeouts.Failover (the flag --failover-timeout)")
	}
	advisesWaiting := func(v anomaly.Violation) bool { return marks.AdvisesWaiting(v.Sentence) }
	if result.Statistics.Settling < 0 && (undecided || failed && slices.ContainsFunc(result.Foremost(claim), advisesWaiting)) {
		add("to wait longer for the replicas, set System.Timeouts.Settle (the flag --settle-timeout)")
	}
	if undecided && result.KeysUnknown > 0 {
		add("for a smaller search, return rashomontest.Definite errors where possible; with a Model, also set ReadOnly, and use Draw.Key or RunKey")
	}
	missedDisks := func(f history.Family) bool {
		return f.OnDisks() && slices.Contains(result.NotTested, counts.Unreached(f.Name))
	}
	if !failed && slices.ContainsFunc(history.Families, missedDisks) {
		add("store data in Node.Data, or mount a container's volume at the data directory")
	}
	return rows
}
