package transactions

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

var everyLevel = implying(history.ReadUncommitted)

// shortHistory is the number of transactions up to which every level is checked, whatever the claim.
const shortHistory = 10_000

// demand returns the levels that decide a run's claim, and the levels to check. A claim that
// lists anomalies depends on all others being absent, so it needs strict serializability decided.
// Trials and short histories are checked at every level, because their reports show the anomalies
// that the claim allows.
func demand(run *history.Run, claim policy.Policy) (claimed, needed set) {
	for _, level := range claim.Levels() {
		if level == history.RepeatableRead { // they differ only in predicate reads
			level = history.Serializable
		}
		i := slices.Index(history.Isolation, level)
		claimed |= 1 << i
		needed |= implied[i]
	}
	if claimed == 0 || claim.ExpectsSome() || claim.HasExceptions() {
		return claimed | implying(history.StrictSerializable), everyLevel
	}
	if run.IsTrial() || len(run.History.Operations) <= shortHistory {
		needed = everyLevel
	}
	return claimed, needed
}

// needs reports whether an anomaly refutes a level that is checked.
func (h *observation) needs(name anomaly.Name) bool { return refutedBy(name)&h.needed != 0 }

// needsOrder reports whether to search for an order of all transactions. Causal consistency does
// not require one, but with many sessions an order is the faster proof.
func (h *observation) needsOrder() bool {
	return h.needed.has(history.SnapshotIsolation) || h.needed.has(history.Causal)
}
