package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/weaker"
	"github.com/rashomon-io/rashomon/checker/internal/trial"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// blame breaks an implicit promise for each violation that the run's claim does not admit.
func (promises Promises) blame(run *history.Run, claim policy.Policy, violations []anomaly.Violation) {
	for _, v := range violations {
		if !claim.AllowsViolation(v) {
			cmp.Or(promises.find(promiseOf(run, claim, v)), promises.find(claims.Consistent), promises.find(claims.Driven)).refute(v.Title())
		}
	}
}

// promiseOf returns the name of the implicit promise that a violation breaks.
func promiseOf(run *history.Run, claim policy.Policy, v anomaly.Violation) string {
	switch {
	case isOfDriver(v):
		return claims.Driven
	case hasName(v, anomaly.LostCommit) && trial.AfterRestart(run, v):
		return claims.Durable
	case hasName(v, anomaly.LostCommit), v.Anomaly == severeLoss:
		return claims.Kept
	case v.Anomaly == anomaly.Diverged || v.Anomaly == anomaly.NoCatchUp:
		return claims.Replicated
	case v.Anomaly == anomaly.NoProgress && claim.Available() == history.OnEveryNode:
		return claims.Answers
	case v.Anomaly == anomaly.NoRecovery || v.Anomaly == anomaly.NoProgress:
		return claims.Serves
	case v.Anomaly == anomaly.NoFailover:
		return claims.FailsOver
	case isEvent(v):
		return claims.Healthy
	}
	return claims.Consistent
}

func isOfDriver(v anomaly.Violation) bool {
	return len(v.Witness) > 0 && v.Witness[0].Kind == history.DriverRun
}

// isEvent reports whether a violation is something that happened to a node, such as a crash, and not a wrong answer.
func isEvent(v anomaly.Violation) bool {
	return len(v.Witness) == 0 && slices.Contains(anomaly.All, v.Anomaly)
}

func hasName(v anomaly.Violation, name anomaly.Name) bool {
	return v.Anomaly == name || slices.Contains(v.Also, name)
}

// forbidden returns a promise for each anomaly that the claim forbids by name.
func (r *Result) forbidden(run *history.Run, claim policy.Policy, data dataCheck) (promises Promises) {
	demanded := demandsOf(run)
	for _, name := range claim.Forbidden() {
		p := pendingNamed("no " + string(name))
		for _, v := range r.Violations {
			covered := policy.Includes(name, v.Anomaly) || hasName(v, name) || name == anomaly.LostCommit && v.Anomaly == anomaly.Diverged
			if covered && !claim.AllowsViolation(v) {
				p.refute(v.Title())
			}
		}
		if modeltable.Of(r.Model).OnlyDrivers {
			demanded.lacks(&p, weaker.NeedsClient)
		}
		if !canShow(modeltable.Of(r.Model), name) && len(r.Parts) == 0 {
			demanded.lacks(&p, fmt.Sprintf("it needs the %s workload", name.Of()))
		}
		p.doubt(cmp.Or(r.hiddenCycle(name), r.undecided(nil)))
		if slices.Contains(ofLoss, name) {
			p.doubt(data.mayHideLoss)
			demanded.lacks(&p, data.unchecked)
		}
		if name == anomaly.Diverged && data.compared == 0 {
			demanded.lacks(&p, oneReplica)
		}
		occasions := r.occasions(run, name)
		if occasions == 0 {
			demanded.lacks(&p, weaker.NoOccasion)
		}
		p.hold(occasions, "operation")
		promises = append(promises, p)
	}
	return promises
}

// occasions counts the operations that could have shown an anomaly.
func (r *Result) occasions(run *history.Run, name anomaly.Name) int {
	if name != anomaly.DoubleSwap {
		return r.Statistics.OK
	}
	swaps := 0
	for o := range run.History.Each() {
		if meaning := run.Manifest.Kinds.OfOperation(o); meaning.Compares && meaning.Changed(o) {
			swaps++
		}
	}
	return swaps
}

// canShow reports whether histories of a model can have the anomaly.
func canShow(row *modeltable.Model, name anomaly.Name) bool {
	switch {
	case name == anomaly.DuplicateElements && row.WorksOn(guarantee.Sets):
		return true
	case name == anomaly.G1c && row.ReadCycles:
		return true
	}
	return name.Of() == "" || name.Of() == row.Name || name.Of() == row.AnomaliesOf
}

// undecided returns why the history may have violations that were not found, apart from the given gaps.
func (r *Result) undecided(except []string) string {
	onlyGaps := len(r.Gaps) > 0 && r.Reason == strings.Join(r.Gaps, " ")
	if r.KeysUnknown > 0 || r.Verdict == Unknown && !onlyGaps {
		return cmp.Or(r.Reason, weaker.NoVerdict)
	}
	return strings.Join(xslices.Filter(r.Gaps, func(gap string) bool { return !slices.Contains(except, gap) }), " ")
}

const oneReplica = "the final reads reached only one replica"

// implicit returns the promises that the claim makes without naming them, as they stand if no violation breaks them.
func (r *Result) implicit(run *history.Run, claim policy.Policy, data dataCheck, gaps trial.Gaps) Promises {
	answers := r.Statistics.OK - r.Statistics.Kinds[history.DriverRun].OK
	promises := Promises{counted(claims.Consistent, answers, "operation", cmp.Or(r.undecided(gaps.Service), r.hiddenByAllowed(claim)))}
	unread := strings.Join(gaps.Data, " ")

	if !data.holdsNone {
		promises = append(promises, data.promises(run, claim, unread)...)
	}
	if run.IsTrial() {
		serves := pending(claims.Serves)
		serves.doubt(strings.Join(gaps.Service, " "))
		serves.lacks(trial.NotAwaited(run))
		checked, crashed := trial.MustServe(run)
		serves.hold(len(checked), "node")
		if serves.Status == Held && len(crashed) > 0 {
			serves.Detail = "apart from " + plural.And(crashed) + ", which crashed"
		}
		promises = append(promises, serves, counted(claims.Healthy, len(run.Nodes()), "node", ""))
		if r.Shows(anomaly.NoFailover) && !claim.Allows(anomaly.NoFailover) {
			promises = append(promises, counted(claims.FailsOver, len(run.Nodes()), "node", ""))
		}
	}
	return promises
}

// promises returns the implicit promises about acknowledged updates. Unread says why a trial did not read them all back.
func (d dataCheck) promises(run *history.Run, claim policy.Policy, unread string) (promises Promises) {
	if !d.allowsLoss || len(d.severe) > 0 {
		kept := pending(claims.Kept)
		kept.doubt(unread)
		kept.lacks(d.unchecked)
		kept.hold(d.readBack, "update")
		promises = append(promises, kept)
	}
	if !claim.Allows(anomaly.Diverged) {
		replicated := pending(claims.Replicated)
		replicated.lacks(d.diverged)
		replicated.doubt(unread)
		replicated.lacks(d.unchecked)
		if d.compared == 0 {
			replicated.lacks(oneReplica)
		}
		replicated.hold(d.compared, "update")
		promises = append(promises, replicated)
	}
	if run.IsTrial() && (!d.allowsLoss || claim.LimitsLoss()) {
		durable := pending(claims.Durable)
		durable.lacks(cmp.Or(trial.NotRestarted(run), unread))
		durable.hold(cmp.Or(d.readBack, d.unaccounted), "update")
		promises = append(promises, durable)
	}
	return promises
}
