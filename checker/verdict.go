package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/checker/internal/trial"
	"github.com/rashomon-io/rashomon/checker/internal/weaker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/calm"
	"github.com/rashomon-io/rashomon/internal/record/claims"
	"github.com/rashomon-io/rashomon/internal/record/driverrun"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
	"github.com/rashomon-io/rashomon/internal/record/modeltable"
	"github.com/rashomon-io/rashomon/internal/verdict/policy"
)

// promised returns the promises of the run's claim, apart from those that conclude adds. Gaps are those of a trial.
func (r *Result) promised(run, load *history.Run, claim policy.Policy, findings []weaker.Finding, data dataCheck, gaps trial.Gaps, driven Promises) Promises {
	promises := slices.Concat(r.guaranteed(claim, findings), r.forbidden(run, claim, data), available(load, claim), r.implicit(run, claim, data, gaps), driven)
	if data.severe != "" {
		promises.requireLossLimits(claim, findings, data.severe)
	}
	promises.blame(run, claim, r.Violations)
	return promises
}

// conclude completes the promises, and derives r.AsClaimed from them.
func (r *Result) conclude(run *history.Run, claim policy.Policy, promises Promises) {
	r.Promises = append(promises, counted(claims.TestedEnough, r.Statistics.OK, "operation", r.Vacuous))
	r.accountForKnown(run, claim)
	for i := range r.Promises {
		p := &r.Promises[i]
		// A shrunk run keeps only what its violation needs, and a scenario does only what its steps say.
		if p.Unexercised && (run.Manifest.Replayed || driverrun.IsScenario(run.Manifest)) {
			p.Required = false
		}
	}
	r.AsClaimed = r.Promises.Conformance()
}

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
	case hasName(v, anomaly.LostCommit):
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

// counted returns a promise that holds if there is evidence for it, and no reason to doubt it.
func counted(name string, evidence int, unit, doubt string) Promise {
	p := pending(name)
	p.doubt(doubt)
	p.hold(evidence, unit)
	return p
}

// forbidden returns a promise for each anomaly that the claim forbids by name.
func (r *Result) forbidden(run *history.Run, claim policy.Policy, data dataCheck) (promises Promises) {
	for _, name := range claim.Forbidden() {
		p := pending("no " + string(name))
		p.Named = true
		for _, v := range r.Violations {
			covered := policy.Includes(name, v.Anomaly) || hasName(v, name) || name == anomaly.LostCommit && v.Anomaly == anomaly.Diverged
			if covered && !claim.AllowsViolation(v) {
				p.refute(v.Title())
			}
		}
		if modeltable.Of(r.Model).OnlyDrivers {
			p.waive(weaker.NeedsClient)
		}
		if !canShow(modeltable.Of(r.Model), name) && len(r.Parts) == 0 {
			p.waive(fmt.Sprintf("it needs the %s workload", name.Of()))
		}
		p.doubt(cmp.Or(r.hiddenCycle(name), r.undecided(nil)))
		if slices.Contains(ofLoss, name) {
			p.doubt(data.mayHideLoss)
			p.waive(data.unchecked)
		}
		if name == anomaly.Diverged && data.compared == 0 {
			p.waive(oneReplica)
		}
		p.hold(r.occasions(run, name), "operation")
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
		serves.waive(trial.NotAwaited(run))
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

// tolerated returns a promise that the run broke, although the claim does not make it.
func tolerated(name, detail string) Promise {
	return Promise{Name: name, Status: Broken, Detail: detail}
}

// promises returns the implicit promises about acknowledged updates. Unread says why a trial did not read them all back.
func (d dataCheck) promises(run *history.Run, claim policy.Policy, unread string) (promises Promises) {
	if d.severe != "" {
		promises = append(promises, tolerated(claims.Kept, d.severe+`; to fail on this, claim a guarantee such as "loses at most 3s" or "last writer wins"`))
	} else if !d.allowsLoss {
		kept := pending(claims.Kept)
		kept.doubt(unread)
		kept.waive(d.unchecked)
		kept.hold(d.readBack, "update")
		promises = append(promises, kept)
	}
	if d.diverged != "" {
		promises = append(promises, tolerated(claims.Replicated, d.diverged))
	} else if !claim.Allows(anomaly.Diverged) {
		replicated := pending(claims.Replicated)
		replicated.doubt(unread)
		replicated.waive(d.unchecked)
		if d.compared == 0 {
			replicated.waive(oneReplica)
		}
		replicated.hold(d.compared, "update")
		promises = append(promises, replicated)
	}
	for _, e := range run.Events {
		// Replication that was held up by a fault may have resumed during the wait, or just after it.
		if e.Type == history.ReadRepair && calm.Of(run).Before(e.Time) >= e.Took {
			promises = append(promises, tolerated(claims.Repaired, fmt.Sprintf(
				"only reading repaired %s: the replicas still disagreed about it after a wait of %v (--settle-timeout), so anti-entropy may be broken", e.Detail, e.Took)))
		}
	}
	if run.IsTrial() && (!d.allowsLoss || claim.LimitsLoss()) {
		durable := pending(claims.Durable)
		durable.waive(cmp.Or(trial.NotRestarted(run), unread))
		durable.hold(cmp.Or(d.readBack, d.unaccounted), "update")
		promises = append(promises, durable)
	}
	return promises
}

// flagPromises adds a caveat for each named promise that was not checked, and a warning for each promise that broke
// without failing the run, so that they appear wherever the verdict does.
func (r *Result) flagPromises() {
	for _, p := range slices.Backward(r.Promises) {
		if p.Named && p.Status == NotChecked {
			r.NotTested = slices.Insert(r.NotTested, 0, counts.Untested{Text: claims.Unchecked, Feature: p.Name})
		}
		if !p.Required && p.Status == Broken && !claims.IsKnown(p.Name) {
			r.Notes = slices.Insert(r.Notes, 0, p.Detail)
		}
	}
}
