package checker

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/guarantees"
	"github.com/rashomon-io/rashomon/checker/internal/banks"
	"github.com/rashomon-io/rashomon/checker/internal/counters"
	"github.com/rashomon-io/rashomon/checker/internal/model"
	"github.com/rashomon-io/rashomon/checker/internal/transactions"
	"github.com/rashomon-io/rashomon/harness/history"
)

// checkSums decides the guarantees that only counters and banks can show.
func (r *Result) checkSums(ctx context.Context, run *history.Run, budget Budget) {
	for i := range r.Guarantees {
		g := &r.Guarantees[i]
		switch claimed, _ := history.ParseGuarantee(g.Guarantee); {
		case claimed.Name == history.CounterBounds && r.Counter == nil:
			g.Verdict, g.Reason = guarantees.NotJudged, "the check needs a counter workload"
		case claimed.Name == history.CounterBounds:
			g.Verdict, g.Reason = guarantees.Holds, ""
			if answer := counters.CheckBounds(ctx, run, budget.court()); len(answer.Violations) > 0 {
				g.Verdict, g.Violation = guarantees.Broken, &foremost(answer.Violations)[0]
				g.Violation.Anomaly = anomaly.Name("broken: " + g.Guarantee)
			} else if answer.KeysUnknown > 0 {
				g.Verdict, g.Reason = guarantees.Unknown, answer.Reason
			}
		case r.Bank != nil && slices.Contains(history.Isolation, claimed.Name):
			const caveat = "A bank tests isolation only by its totals and balances; the list-append workload finds more anomalies."
			g.Verdict, g.Reason = r.bankIsolation(claimed.Name)
			if g.Verdict == guarantees.Holds && !r.Bank.Ordered && !slices.Contains(r.Warnings, caveat) {
				r.Warnings = append(r.Warnings, caveat)
			}
		}
	}
}

// keepsTotals reports whether an isolation level rules out read skew and lost updates, and so a wrong total.
func keepsTotals(level string) bool { return transactions.Refutes(anomaly.GSingle, level) }

// bankIsolation returns what a bank shows of an isolation level. As in Jepsen, right totals count as snapshot isolation.
func (r *Result) bankIsolation(level string) (guarantees.Verdict, string) {
	found := func(name anomaly.Name, realTime bool) bool {
		return slices.ContainsFunc(r.Violations, func(v anomaly.Violation) bool { return v.Anomaly == name && v.NeedsRealTime == realTime })
	}
	wrong, old := found(anomaly.WrongCount, false), found(anomaly.WrongCount, true) || found(anomaly.StaleRead, false)
	switch {
	case wrong && keepsTotals(level):
		return guarantees.Broken, ""
	case wrong:
		return guarantees.Unknown, "this level allows wrong totals, and a bank shows nothing else of it; use the list-append workload"
	case old && transactions.Refutes(anomaly.GSingle.InRealTime(), level), found(anomaly.Disorder, false) && level == history.StrictSerializable:
		return guarantees.Broken, ""
	case found(anomaly.Disorder, false), old && transactions.Refutes(anomaly.G1c.InSessions(), level):
		return guarantees.Unknown, "the totals are right, but the history is not linearizable, and a bank does not show whether this level allows that"
	case r.KeysUnknown > 0 || r.Verdict == Unknown:
		return guarantees.Unknown, r.Reason
	}
	return guarantees.Holds, ""
}

// markBankRealTime sets NeedsRealTime on a bank's wrong counts, if the claim ignores real time and
// they disappear when all operations overlap.
func (r *Result) markBankRealTime(ctx context.Context, run *history.Run, budget Budget, rules BankRules) {
	if r.Verdict != Invalid || !model.IgnoresRealTime(run.Manifest.Claim) {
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
