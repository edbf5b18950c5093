package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/checker/guarantees"
	"github.com/rashomon-io/rashomon/checker/internal/trial"
	"github.com/rashomon-io/rashomon/checker/internal/weaker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/claims"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
	"github.com/rashomon-io/rashomon/internal/verdict/policy"
)

// promised returns the promises of the run's claim, apart from those that conclude adds. Gaps are those of a trial.
func (r *Result) promised(run *history.Run, claim policy.Policy, data dataCheck, gaps trial.Gaps) Promises {
	found := r.Guarantees
	for _, g := range claim.Guarantees()[len(found):] {
		found = append(slices.Clip(found), guarantees.Result{Guarantee: g.Text, Verdict: guarantees.NotJudged, Reason: "no model could check the history"})
	}
	promises := slices.Concat(r.guaranteed(claim, found), r.forbidden(claim, data), available(run, claim), r.implicit(run, claim, data, gaps))
	promises.blame(run, claim, r.Violations)
	return promises
}

// conclude completes the promises, and derives r.AsClaimed from them.
func (r *Result) conclude(run *history.Run, claim policy.Policy, promises Promises) {
	enough := held(claims.TestedEnough, r.Statistics.OK, "operation")
	enough.doubt(r.Vacuous)
	r.Promises = append(promises, enough)
	r.accountForKnown(run, claim)
	for i := range r.Promises {
		p := &r.Promises[i]
		if p.Unexercised && run.Manifest.Replayed { // a shrunk run keeps only what its violation needs
			p.Required = false
		}
	}
	r.AsClaimed = r.Promises.Conformance()
}

// blame breaks an implicit promise for each violation that the run's claim does not admit.
func (promises Promises) blame(run *history.Run, claim policy.Policy, violations []anomaly.Violation) {
	for _, v := range violations {
		if !claim.AllowsViolation(v) {
			cmp.Or(promises.find(promiseOf(run, claim, v)), promises.find(claims.Consistent)).refute(v.Title())
		}
	}
}

// promiseOf returns the name of the implicit promise that a violation breaks.
func promiseOf(run *history.Run, claim policy.Policy, v anomaly.Violation) string {
	switch {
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
	case len(v.Witness) == 0 && slices.Contains(anomaly.All, v.Anomaly):
		return claims.Healthy
	}
	return claims.Consistent
}

func hasName(v anomaly.Violation, name anomaly.Name) bool {
	return v.Anomaly == name || slices.Contains(v.Also, name)
}

func held(name string, evidence int, unit string) Promise {
	return Promise{Name: name, Status: Held, Required: true, Evidence: evidence, Unit: unit}
}

// guaranteed returns a promise for each guarantee. One that the workload cannot check is required only if the claim
// has nothing else to check.
func (r *Result) guaranteed(claim policy.Policy, found []guarantees.Result) (promises Promises) {
	checksOthers := claim.ExpectsSome() || slices.ContainsFunc(found, func(g guarantees.Result) bool { return g.Verdict != guarantees.NotJudged })
	for _, g := range found {
		p := held(g.Guarantee, cmp.Or(g.Evidence, r.Statistics.OK), "operation")
		p.Named, p.Detail = true, g.Detail
		switch claimed, _ := guarantee.Parse(g.Guarantee); {
		case g.Violation != nil && g.Violation.Known != "":
			p.waive(brokenByKnown)
		case g.Verdict == guarantees.Broken && claim.Excuses(claimed, r.Violations):
			p.Detail = "apart from the allowed anomalies"
		case g.Verdict == guarantees.Broken:
			p.refute()
		case g.Verdict == guarantees.Unknown:
			p.doubt(cmp.Or(g.Reason, weaker.NoVerdict))
			p.Unexercised = g.Unexercised
		case g.Verdict == guarantees.NotJudged:
			p.waive(cmp.Or(g.Reason, weaker.NoVerdict))
			p.Required = !checksOthers
		}
		promises = append(promises, p)
	}
	return promises
}

// forbidden returns a promise for each anomaly that the claim forbids by name.
func (r *Result) forbidden(claim policy.Policy, data dataCheck) (promises Promises) {
	for _, name := range claim.Forbidden() {
		p := held("no "+string(name), r.Statistics.OK, "operation")
		p.Named = true
		for _, v := range r.Violations {
			covered := policy.Includes(name, v.Anomaly) || hasName(v, name) || name == anomaly.LostCommit && v.Anomaly == anomaly.Diverged
			if covered && !claim.AllowsViolation(v) {
				p.refute(v.Title())
			}
		}
		if !canShow(r.Model, name) && len(r.Parts) == 0 {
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
		promises = append(promises, p)
	}
	return promises
}

// canShow reports whether histories of the named model can have the anomaly.
func canShow(model string, name anomaly.Name) bool {
	related := map[string]string{"total-queue": "queue", "mutex": "lock", "kafka": "log", "watch": "kv"}
	return name.Of() == "" || name.Of() == model || name.Of() == related[model] ||
		name == anomaly.DuplicateElements && strings.HasSuffix(model, "set") || name == anomaly.G1c && model == "kafka"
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
	consistent := held(claims.Consistent, r.Statistics.OK, "operation")
	consistent.doubt(cmp.Or(r.undecided(gaps.Service), r.hiddenByAllowed(claim)))
	promises := Promises{consistent}
	unread := strings.Join(gaps.Data, " ")

	if !data.holdsNone {
		promises = append(promises, data.promises(run, claim, unread)...)
	}
	if run.IsTrial() {
		serves := held(claims.Serves, len(run.Members(history.Never)), "node")
		serves.doubt(strings.Join(gaps.Service, " "))
		promises = append(promises, serves, held(claims.Healthy, len(run.Nodes()), "node"))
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
		kept := held(claims.Kept, d.readBack, "update")
		kept.doubt(unread)
		kept.waive(d.unchecked)
		promises = append(promises, kept)
	}
	if d.diverged != "" {
		promises = append(promises, tolerated(claims.Replicated, d.diverged))
	} else if !claim.Allows(anomaly.Diverged) {
		replicated := held(claims.Replicated, d.compared, "update")
		replicated.doubt(unread)
		replicated.waive(d.unchecked)
		if d.compared == 0 {
			replicated.waive(oneReplica)
		}
		promises = append(promises, replicated)
	}
	for _, e := range run.Events {
		if e.Type == history.ReadRepair {
			promises = append(promises, tolerated(claims.Repaired, fmt.Sprintf(
				"only reading repaired %s: the replicas still disagreed about it after a wait of %v (--settle-timeout), so anti-entropy may be broken", e.Detail, e.Took)))
		}
	}
	if run.IsTrial() && (!d.allowsLoss || claim.LimitsLoss()) {
		durable := held(claims.Durable, d.readBack, "update")
		durable.waive(cmp.Or(trial.NotRestarted(run), unread))
		promises = append(promises, durable)
	}
	return promises
}

// flagPromises adds a caveat for each named promise that was not checked, and a warning for each promise that broke
// without failing the run, so that they appear wherever the verdict does.
func (r *Result) flagPromises() {
	for _, p := range slices.Backward(r.Promises) {
		if p.Named && p.Status == NotChecked {
			r.Caveats = slices.Insert(r.Caveats, 0, counts.Caveat{Text: "some promises were not checked", Feature: p.Name})
		}
		if !p.Required && p.Status == Broken && !strings.HasPrefix(p.Name, claims.KnownPrefix) {
			r.Warnings = slices.Insert(r.Warnings, 0, p.Detail)
		}
	}
}
