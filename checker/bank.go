package checker

import (
	"cmp"
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/weaker"
	"github.com/rashomon-io/rashomon/checker/internal/models/banks"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// bankIsolation returns what a bank shows of an isolation level. As in Jepsen, right totals count as snapshot isolation.
func (r *Result) bankIsolation(level string) weaker.Finding {
	found := func(name anomaly.Name, realTime bool) bool {
		return slices.ContainsFunc(r.Violations, func(v anomaly.Violation) bool { return v.Anomaly == name && v.NeedsRealTime == realTime })
	}
	wrong, old := found(anomaly.WrongCount, false), found(anomaly.WrongCount, true) || found(anomaly.StaleRead, false)
	switch {
	case wrong && policy.KeepsTotals(level):
		return weaker.Finding{Broken: true}
	case wrong:
		return weaker.Finding{Undecided: "this level allows wrong totals, and a bank shows nothing else of it; use the list-append workload"}
	case old && policy.Refutes(anomaly.GSingle.InRealTime(), level), found(anomaly.Disorder, false) && level == history.StrictSerializable:
		return weaker.Finding{Broken: true}
	case found(anomaly.Disorder, false), old && policy.Refutes(anomaly.G1c.InSessions(), level):
		return weaker.Finding{Undecided: "the totals are right, but the history is not linearizable, and a bank does not show whether this level allows that"}
	case r.KeysUnknown > 0 || r.Verdict == Unknown:
		return weaker.Finding{Undecided: cmp.Or(r.Reason, weaker.NoVerdict)}
	case !r.Bank.Ordered:
		return weaker.Finding{Note: "A bank tests isolation only by its totals and balances; the list-append workload finds more anomalies."}
	}
	return weaker.Finding{}
}

// markBankRealTime sets NeedsRealTime on a bank's wrong counts, if the claim ignores real time and
// they disappear when all operations overlap.
func (r *Result) markBankRealTime(ctx context.Context, run *history.Run, budget Budget, rules BankRules) {
	if r.Verdict != Invalid || !policy.Of(run.Manifest.Claim).IgnoresRealTime() {
		return
	}
	overlapping := *run
	overlapping.History.Operations = slices.Clone(run.History.Operations)
	for i := range overlapping.History.Operations {
		o := &overlapping.History.Operations[i]
		o.Invoke, o.Complete = 0, latest
	}
	if answer, _ := banks.Decide(ctx, &overlapping, budget.court(), model.Polynomial, banks.Rules(rules)); answer.KeysInvalid+answer.KeysUnknown == 0 {
		for i, v := range r.Violations {
			r.Violations[i].NeedsRealTime = v.Anomaly == anomaly.WrongCount
		}
	}
}
