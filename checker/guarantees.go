package checker

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/guarantees/weaker"
	"github.com/rashomon-io/rashomon/checker/internal/models/versions"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// checkGuarantees returns a finding for each guarantee of the claim. The result must have only
// the model's verdict and the lost updates.
func (m Model) checkGuarantees(ctx context.Context, run *history.Run, claim policy.Policy, options Options, r *Result, corrupt bool) []weaker.Finding {
	if len(claim.Guarantees()) == 0 {
		return nil
	}
	parts, verdicts := m.parts, r.Parts
	if parts == nil {
		parts, verdicts = []Model{m}, []Part{{m.name, r.Verdict, r.Reason}}
	}
	name, known := named(parts, run)
	if !known {
		return slices.Repeat([]weaker.Finding{{Inapplicable: "no model could check the history"}}, len(claim.Guarantees()))
	}
	row := modeltable.Of(name)
	t := weaker.Trial{
		Run: run, Policy: claim, Model: row, Balances: m.builtIn().balances, Budget: options.Budget.court(),
		Violations: r.Violations,
		Ordered:    linearizable(parts, verdicts),
		Level:      r.isolation,
		Corrupt:    corrupt,
		Healthy: func() weaker.Finding {
			return m.checkHealthy(ctx, run, claim.WhenHealthy(r.Transactions != nil || r.Bank != nil), options)
		},
		Tell: func(key string, o *history.Operation) string {
			teller := sentence.Teller{Run: run, Key: key}
			if row.Versioned {
				return versions.Dated(teller, o)
			}
			return teller.Dated(o)
		},
	}
	if m.promise == eventualConsistency {
		t.Converged = new(t.Ordered)
	}
	if m.promise != "" && t.Ordered.Clean() {
		t.Ordered = weaker.Finding{Undecided: fmt.Sprintf("the %s model checks only %s", m, m.promise)}
	}
	return weaker.Check(ctx, t)
}

// addGuarantees adds the findings for the claim's guarantees.
func (r *Result) addGuarantees(run *history.Run, claim policy.Policy, findings []weaker.Finding) {
	for i, f := range findings {
		g := claim.Guarantees()[i]
		verdict, reason := f.Verdict()
		r.Guarantees = append(r.Guarantees, guarantees.Result{
			Guarantee: g.Text, Verdict: guarantees.Verdict(verdict), Reason: reason,
			Unexercised: f.IsUnexercised(), Evidence: f.Evidence, Detail: f.Detail, Violation: f.Violation,
		})
		if f.Partly != "" && f.Holds() && !demandsOf(run).parts {
			f.Untested = counts.Untested{Text: f.Partly, Feature: g.Text}
		}
		if f.Untested.Text != "" && !slices.Contains(r.NotTested, f.Untested) {
			r.NotTested = append(r.NotTested, f.Untested)
		}
		if f.Note != "" && !slices.Contains(r.Notes, f.Note) {
			r.Notes = append(r.Notes, f.Note)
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

// linearizable returns the worst result of the models that test linearizability.
func linearizable(parts []Model, verdicts []Part) (f weaker.Finding) {
	if !slices.ContainsFunc(parts, func(part Model) bool { return !part.function }) {
		return weaker.Finding{Inapplicable: "a custom check function does not test linearizability"}
	}
	for i, part := range parts {
		switch said := verdicts[i]; {
		case part.function:
		case said.Verdict == Invalid:
			f.Broken = true
		case said.Verdict == Unknown:
			f.Undecided = cmp.Or(said.Reason, weaker.NoVerdict)
		}
	}
	return f
}

// isolation returns the model's result for an isolation level.
func (r *Result) isolation(level string) weaker.Finding {
	switch t := r.Transactions; {
	case r.Bank != nil:
		return r.bankIsolation(level)
	case t == nil:
		return weaker.Finding{Inapplicable: "the check needs a transactional workload"}
	case slices.Contains(t.Refuted, level):
		return weaker.Finding{Broken: true}
	case slices.Contains(t.Held, level):
		return weaker.Finding{}
	}
	return weaker.Finding{Undecided: cmp.Or(r.Reason, "the check found neither a cycle that refutes it nor a write order that proves it")}
}
