package checker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// ofLoss are the anomalies that may show only in the final reads.
var ofLoss = []anomaly.Name{anomaly.LostCommit, anomaly.Resurrected, anomaly.Diverged}

// A dataCheck is what the promises need to know about the acknowledged updates, besides the violations.
type dataCheck struct {
	allowsLoss         bool                // the claim admits lost commits
	readBack, compared int                 // as in loss.Report
	holdsNone          bool                // the workload stores nothing, as with locks
	diverged           string              // how the replicas differ, if the run did not promise that they agree
	unexplainedLoss    string              // a loss that the claim allows, although it is nearly total or needed no fault
	severe             []anomaly.Violation // that loss, if the claim does not name lost commits
	unchecked          string              // why there is no evidence
	unaccounted        int                 // the updates of a workload whose reads do not show them
	report             *loss.Report        // nil if the final reads were not compared
	mayHideLoss        string              // why the violations that were found may really be losses
}

// checkData compares the final reads with the acknowledged updates, and adds what is lost or diverged to the result,
// which must so far have only the model's findings.
func (m Model) checkData(ctx context.Context, run *history.Run, claim policy.Policy, r *draft) dataCheck {
	m = m.builtIn()
	row := modeltable.Of(m.name)
	transactional := row.Has(history.Transact) || m.balances != nil && len(claim.Levels()) > 0
	data := dataCheck{allowsLoss: claim.AllowsLoss(transactional), holdsNone: r.Lock != nil || r.IDs != nil || row.OnlyDrivers}
	rules, covered := loss.RulesOf(row, m.balances)
	covered = covered && m.kinds != nil
	round, final := loss.FinalRound(run)
	ordered := r.Verdict == Valid && (r.Transactions == nil || slices.Contains(r.Transactions.Held, history.StrictSerializable))
	opaque := fmt.Sprintf("the reads of this %s workload do not show which updates they contain", m.name)
	if !covered {
		data.unaccounted = r.Statistics.Writes
	}
	switch {
	case row.WorksOn(guarantee.Sets) && row.Losses == modeltable.Compared && claim.DefersWork():
		data.holdsNone, data.unchecked = true, "a missing effect counts as work that was never done"
	case m.function || row.Losses == modeltable.Expiring:
		data.unchecked = opaque
	case ordered || m.promise != "": // the model's own verdict covers the final reads
		data.countFinalReads(run, round.From)
	case !covered || m.malformed(run.History.Operations) != "":
		data.unchecked = opaque
		if m.kinds == nil || r.Bank != nil {
			data.mayHideLoss = data.unchecked
		}
	case !final:
		data.unchecked = noFinalReads
		if slices.ContainsFunc(ofLoss, claim.Forbids) && loss.LastReadsLack(ctx, run, rules) {
			data.mayHideLoss = "the last reads lack updates, which may be late or lost, because " + noFinalReads
		}
	default:
		report := loss.Compare(ctx, run, rules, round, nil)
		data.report, data.readBack, data.compared = report, report.ReadBack, report.Compared
		if report.ReadBack == 0 {
			data.unchecked, data.mayHideLoss = noReadBack, noReadBack
		}
		if report.Obscured != "" {
			data.unchecked, data.mayHideLoss = report.Obscured, report.Obscured
		}
		r.addLosses(report)
		r.Unsettled = report.Condition()
		data.diverged = r.addDivergence(ctx, run, claim, data.allowsLoss, report)
		applicable := claim.Only(func(i int) bool { return row.Refusal(claim.Guarantees()[i].Rules) == "" })
		mayBeLate := report.Waited() < claim.Bound(guarantee.OldUpdates|guarantee.CalmForBound)
		if data.allowsLoss && !applicable.LimitsLoss() && !mayBeLate {
			data.unexplainedLoss = report.Severe(ctx)
			data.severe = r.checkUnexplainedLoss(run, claim, data.unexplainedLoss)
		}
		if ctx.Err() != nil && r.KeysUnknown == 0 {
			r.leave("The time ran out while the final reads were compared; raise --check-time.")
		}
	}
	r.checkUnreadKeys(run)
	return data
}

// waitAdvice returns a sentence for a violation in the final reads of a system that did not settle.
func (d dataCheck) waitAdvice(v anomaly.Violation, waited time.Duration) string {
	switch {
	case d.holdsNone: // The check of deferred work names its own wait.
	case d.report == nil || d.report.MayArrive(v.Key):
		return " " + marks.WaitLonger(timespan.InSeconds(waited))
	case d.report.Conflicts(v.Key):
		return " The replicas received both writes and kept different ones, so they need a rule that resolves conflicts."
	}
	return ""
}

const (
	noFinalReads = "the history has no final reads"
	noReadBack   = "no final read followed an acknowledged update"
)

// withdrawBlame checks the history again if it has stale reads, although the claim allows only lost commits. Under
// that claim, the model counts a missed write as lost wherever it can, but a system with stale reads may have lost none.
func (m Model) withdrawBlame(ctx context.Context, run *history.Run, options Options, blank draft, r *draft) {
	stale := func(v anomaly.Violation) bool { return v.Anomaly == anomaly.StaleRead }
	if m.kinds == nil || !policy.Of(run.Manifest.Claim).BlamesLoss() || r.lost.Count().Certain == 0 || !slices.ContainsFunc(r.Violations, stale) {
		return
	}
	strict := *run
	strict.Manifest.Claim = history.Claim{}
	m.judge(ctx, &strict, options, &blank)
	if blank.lost.Count().Certain < r.lost.Count().Certain && slices.ContainsFunc(blank.Violations, stale) {
		*r = blank
	}
}

// builtIn returns the first part of a composed model that is not a user's, or else the model.
func (m Model) builtIn() Model {
	if i := slices.IndexFunc(m.parts, func(part Model) bool { return part.kinds != nil }); i >= 0 {
		return m.parts[i]
	}
	return m
}

// countFinalReads counts the evidence in a history that is already known to have lost nothing.
func (d *dataCheck) countFinalReads(run *history.Run, final time.Duration) {
	if final == history.Never {
		d.unchecked = noFinalReads
		return
	}
	updates, reader, compared := map[string]int{}, map[string]string{}, map[string]bool{}
	for o := range run.History.Each() {
		switch m := run.Manifest.Kinds.OfOperation(o); {
		case o.Outcome != history.OK:
		case o.Invoke >= final:
			reader[o.Key] = cmp.Or(reader[o.Key], loss.Replica(o))
			compared[o.Key] = compared[o.Key] || reader[o.Key] != loss.Replica(o)
		case m.Changed(o) || m == history.Meaning{}:
			updates[o.Key]++
		}
	}
	for key := range reader {
		d.readBack += updates[key]
		if compared[key] {
			d.compared += updates[key]
		}
	}
	if d.readBack == 0 {
		d.unchecked = noReadBack
	}
}

func (r *Result) addViolations(found ...anomaly.Violation) {
	r.Verdict = Invalid
	r.Violations = append(r.Violations, found...)
	r.FirstViolation = cmp.Or(r.FirstViolation, found[0].At())
}
