package checker

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/calm"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// This file checks the default [defaults.WholeData].

// severeLoss is the name of a loss that no guarantee allows, although they allow lost commits.
const severeLoss = anomaly.Name(identity.Broken + claims.Kept)

// checkUnexplainedLoss returns a violation for the loss that the clause describes, unless that is empty or the claim names
// lost commits.
func (r *Result) checkUnexplainedLoss(run *history.Run, claim policy.Policy, clause string) []anomaly.Violation {
	if clause == "" {
		return nil
	}
	i := slices.IndexFunc(r.Violations, func(v anomaly.Violation) bool { return hasName(v, anomaly.LostCommit) })
	if i < 0 || claim.AllowsByName(anomaly.LostCommit) || !run.Manifest.Defaults.Has(defaults.WholeData) {
		r.Notes = append(r.Notes, "The claim allows lost commits, and "+clause+".")
		return nil
	}
	v := r.Violations[i]
	v.Anomaly, v.Also, v.Shows = severeLoss, nil, anomaly.LostCommit
	v.Sentence = fmt.Sprintf("No failover explains this loss: %s. For example: %s %s", clause, v.Sentence, policy.Allow(anomaly.LostCommit).Advice(run.Manifest))
	return []anomaly.Violation{v}
}

// addDivergence adds a violation if the replicas differ. If the run has not promised that they agree, and a fault explains
// the difference, it returns a clause about that instead.
func (r *Result) addDivergence(ctx context.Context, run *history.Run, claim policy.Policy, allowsLoss bool, report *loss.Report) (clause string) {
	difference := report.Difference()
	if difference == "" {
		return ""
	}
	r.Diverged = report.Lacking()
	r.Statistics.Recovery = -1 // Later reads of other keys may have suggested that the replicas caught up.
	var v *anomaly.Violation
	switch bound := claim.Bound(guarantee.CalmForBound); {
	case bound > 0 && !claim.Allows(anomaly.Diverged) && report.EndedWithin(bound):
		return "" // the check of the bound says so
	case claim.Forbids(anomaly.Diverged) || claim.Allows(anomaly.Diverged) || claim.Has(history.Converges):
		v = report.Disagreement()
	case claim.Forbids(anomaly.LostCommit):
		v = report.Divergence()
	case claim.Has(history.LosesAtMost): // a failover may take back what a replica had shown
		v = report.Unexplained(ctx)
	case !allowsLoss || claim.LimitsLoss():
		v = cmp.Or(report.Forgotten(), report.Returned(), report.Unexplained(ctx))
	}
	promised := run.Manifest.Defaults.Has(defaults.WholeData) && !run.Manifest.Replayed
	if v == nil && promised {
		v = report.Disagreement()
		if v != nil {
			v.Sentence += " " + policy.Allow(anomaly.Diverged).Advice(run.Manifest)
		}
	}
	if claim.Forbids(anomaly.Resurrected) {
		if returned := report.Returned(); returned != nil {
			returned.Anomaly = anomaly.Resurrected
			r.addViolations(*returned)
		}
	}
	if v != nil {
		r.addViolations(*v)
		return ""
	}
	if waited := report.Waited(); waited > 0 {
		difference += fmt.Sprintf(" after a wait of %.1f s", waited.Seconds())
	}
	r.Notes = append(r.Notes, "In the final reads, "+difference+".")
	return difference
}

// checkUnreadKeys adds a violation if the replicas disagreed about a key for as long as nobody read it.
func (r *Result) checkUnreadKeys(run *history.Run) {
	for _, e := range run.Events {
		// Replication that was held up by a fault may have resumed during the wait, or just after it.
		if e.Type != history.ReadRepair || calm.Of(run).Before(e.Time) < e.Took {
			continue
		}
		text := fmt.Sprintf("The replicas still disagreed about %s after it had been left unread for %v without a fault, and agreed once it was read.", sentence.OneLine(e.Detail), e.Took)
		if !run.Manifest.Defaults.Has(defaults.WholeData) {
			r.Notes = append(r.Notes, text)
			continue
		}
		text += " Only reading seems to repair a replica. If the system needs longer, raise --settle-timeout. "
		r.addViolations(anomaly.Violation{Anomaly: anomaly.Diverged, Key: e.Detail, Time: e.Time, Sentence: text + policy.Allow(anomaly.Diverged).Advice(run.Manifest)})
	}
}
