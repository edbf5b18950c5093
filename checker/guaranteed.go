package checker

import (
	"fmt"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/weaker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// guaranteed returns a promise for each guarantee of the claim, from its finding.
//
// Another workload's trial can make up for a guarantee that does not apply to this one, unless the claim has nothing else
// to check, or would not allow the violations without it.
func (r *Result) guaranteed(run *history.Run, claim policy.Policy, findings []weaker.Finding) (promises Promises) {
	demanded := demandsOf(run)
	applicable := claim.Only(func(i int) bool { return findings[i].Inapplicable == "" })
	checksOthers := claim.ExpectsSome() || applicable.HasConsistency() || !claim.HasConsistency()
	for i, g := range claim.Guarantees() {
		f := findings[i]
		p := r.promiseFrom(demanded, claim, g, f)
		switch {
		case f.Inapplicable == "" || f.Broken:
		case !checksOthers:
			p.Required = true
		default:
			with := claim.Only(func(k int) bool { return k == i || findings[k].Inapplicable == "" })
			v := xslices.Find(r.Violations, func(v anomaly.Violation) bool { return with.AllowsViolation(v) && !applicable.AllowsViolation(v) })
			if v.Anomaly != "" {
				p.require(fmt.Sprintf("the run has a violation that only this guarantee allows (%s)", v.Anomaly))
			} else if p.Required && run.IsTrial() {
				p.Detail += "; a hunt runs every workload, and a workload can have a claim of its own"
			}
		}
		promises = append(promises, p)
	}
	return promises
}

// promiseFrom returns the promise of one guarantee.
func (r *Result) promiseFrom(demanded demands, claim policy.Policy, g guarantee.Guarantee, f weaker.Finding) Promise {
	p := pendingNamed(g.Text)
	_, reason := f.Verdict()
	wrongAnswers := xslices.Filter(r.Violations, func(v anomaly.Violation) bool { return !isEvent(v) && !isOfDriver(v) })
	switch {
	case f.Violation != nil && f.Violation.Known != "":
		p.acceptKnown()
	case f.Broken && claim.Excuses(g, wrongAnswers):
		p.hold(r.Statistics.OK, "operation")
		p.Detail = "apart from the allowed anomalies"
	case f.Broken:
		p.refute()
	case f.Holds() && f.Partly != "" && demanded.parts:
		demanded.tooShort(&p, f.Partly, g.Time)
	case f.Holds():
		p.hold(f.Evidence, "operation")
		p.Detail = f.Detail
	case f.Inapplicable != "":
		demanded.lacks(&p, reason)
	case !f.IsUnexercised():
		p.doubt(reason)
	case f.TooShort:
		demanded.tooShort(&p, reason, g.Time)
	case f.Needed:
		p.lacks(reason)
	default:
		demanded.lacks(&p, reason)
	}
	return p
}

// require keeps a run from passing without a promise that its workload cannot check.
func (p *Promise) require(because string) {
	p.Required, p.Unexercised = true, false
	p.Detail = because + ", but " + p.Detail + "; give this workload a claim of its own"
}

// requireLossLimits is for a run with a loss that no failover explains. The claim does not allow that if it limits the
// loss, even by a guarantee that does not apply to the workload.
func (promises Promises) requireLossLimits(claim policy.Policy, findings []weaker.Finding, loss string) {
	if claim.AllowsByName(anomaly.LostCommit) {
		return
	}
	for i, g := range claim.Guarantees() {
		inapplicable := findings[i].Inapplicable != "" && promises[i].Unexercised
		if g.LimitsLoss && inapplicable {
			promises[i].require(loss)
		}
	}
}
