package checker

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/guarantees"
	"github.com/rashomon-io/rashomon/checker/internal/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/checker/internal/transactions"
	"github.com/rashomon-io/rashomon/checker/internal/versions"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/claims"
)

// judgeGuarantees holds the run against what its target claims by name. The result's
// verdict is the model's alone.
func (m Model) judgeGuarantees(ctx context.Context, run *history.Run, budget Budget, result *Result) {
	parts, verdicts := m.parts, []Part{{m.name, result.Verdict, result.Reason}}
	if parts == nil {
		parts = []Model{m}
	} else {
		verdicts = result.Parts
	}
	name, known := named(parts, run)
	if !known {
		return
	}
	linearizable, reason := linearizable(parts, verdicts)
	if result.Transactions != nil && len(levelsOf(run.Manifest.Claim)) > 0 {
		linearizable, reason = guarantees.NotJudged, "linearizability applies to single operations, not transactions"
	}
	trial := guarantees.Trial{
		Run: run, Model: name, Reason: reason, MemoryBytes: budget.MemoryBytes, Linearizable: linearizable,
		Isolation: result.isolation, Balances: m.builtIn().balances,
		Tell: func(key string, o *history.Operation) string {
			teller := sentence.Teller{Run: run, Key: key}
			if name == VersionedRegister.name {
				return versions.Dated(teller, o)
			}
			return teller.Dated(o)
		},
	}
	result.Guarantees = guarantees.Judge(ctx, trial)
	for i := range result.Guarantees {
		if v := result.Guarantees[i].Violation; v != nil {
			v.Circumstances = sentence.Faults(run, sentence.SpanOf(model.Pointers(v.Witness)...))
			v.Sentence += v.Circumstances + "."
		}
	}
}

// named is the model that a run's guarantees are of: the first one that is not a user's, if
// there is any. It returns false if no model understands the run.
func named(parts []Model, run *history.Run) (name string, known bool) {
	for _, part := range parts {
		switch {
		case part.malformed(run.History.Operations) != "":
		case part.kinds != nil:
			return part.name, true
		default:
			known = true
		}
	}
	return "custom", known // whatever its name
}

// linearizable is the worst verdict of those models that say so, with its reason.
func linearizable(parts []Model, verdicts []Part) (guarantees.Verdict, string) {
	worst, reason := guarantees.NotJudged, "a custom check function does not test linearizability"
	for i, part := range parts {
		if part.function {
			continue
		}
		switch said := verdicts[i]; {
		case said.Verdict == Invalid:
			return guarantees.Broken, said.Reason
		case said.Verdict == Unknown:
			worst, reason = guarantees.Unknown, said.Reason
		case worst == guarantees.NotJudged:
			worst, reason = guarantees.Holds, said.Reason
		}
	}
	return worst, reason
}

// isolation is what is known of a level of history.Isolation, and why it is no more.
func (r *Result) isolation(level string) (guarantees.Verdict, string) {
	switch t := r.Transactions; {
	case t == nil:
		return guarantees.NotJudged, "the check needs a transactional workload"
	case slices.Contains(t.Refuted, level):
		return guarantees.Broken, ""
	case slices.Contains(t.Held, level):
		return guarantees.Holds, ""
	}
	return guarantees.Unknown, cmp.Or(r.Reason, "the check found neither a cycle that refutes it nor a write order that proves it")
}

// admits: the claim allows the anomaly. If it names guarantees and no anomalies, it allows
// what these allow, and whether they were kept is judged by itself.
//
// A level of isolation allows every anomaly of transactions that does not refute it. That what
// they committed may be lost is no matter of isolation, and must be expected by its name.
func admits(claim history.Claim, v anomaly.Violation) bool {
	if v.Known != "" {
		return true
	}
	admitted := false
	for _, name := range append([]anomaly.Name{v.Anomaly}, v.Also...) {
		if allowed, covered := model.Exception(claim, name); covered && !allowed {
			return false
		}
		v.Anomaly = name
		admitted = admitted || admitsByName(claim, v)
	}
	return admitted
}

// admitsByName is like admits, but ignores the violation's other names.
func admitsByName(claim history.Claim, v anomaly.Violation) bool {
	if allowed, covered := model.Exception(claim, v.Anomaly); covered {
		return allowed
	}
	levels := levelsOf(claim)
	switch {
	case len(claim.Expect) > 0, model.Bounded(claim, v.Anomaly):
	case (v.NeedsRealTime || strings.HasSuffix(string(v.Anomaly), string(anomaly.Name("").InRealTime()))) && model.IgnoresRealTime(claim):
		return true
	case v.Anomaly == anomaly.LostCommit && slices.ContainsFunc(v.Witness, func(o history.Operation) bool { return o.Kind == history.Transact }):
		return false
	case v.Anomaly == anomaly.LostCommit && len(levels) > 0 && len(v.Elements) == 0 && slices.ContainsFunc(v.Witness, func(o history.Operation) bool { return o.Kind == history.ReadAll }):
		return false
	case len(levels) > 0 && v.Anomaly == anomaly.WrongCount && slices.ContainsFunc(v.Witness, func(o history.Operation) bool { return o.Kind == history.ReadAll }):
		return !claim.Linearizable() && !slices.ContainsFunc(levels, keepsTotals)
	case len(levels) == 0 && !claim.Linearizable() && claims.Has(claim, history.Converges, history.LastWriterWins) && staleSnapshot(v.Anomaly):
		return true
	case len(levels) > 0 && transactions.Refutes(v.Anomaly, history.StrictSerializable):
		return !slices.ContainsFunc(levels, func(level string) bool { return transactions.Refutes(v.Anomaly, level) })
	}
	return model.Admits(claim, v.Anomaly)
}

// staleSnapshot reports whether serializable transactions can show the anomaly, as they do if replicas lag.
func staleSnapshot(name anomaly.Name) bool {
	return transactions.Refutes(name, history.StrictSerializable) && !transactions.Refutes(name, history.Serializable)
}

// levelsOf is what a claim says of transactions.
func levelsOf(claim history.Claim) (levels []string) {
	return xslices.FilterMap(claim.Guarantees, func(text string) (string, bool) {
		g, _ := history.ParseGuarantee(text)
		return g.Name, slices.Contains(history.Isolation, g.Name)
	})
}
