package checker

import (
	"github.com/rashomon-io/rashomon/checker/internal/trial"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// available returns the promise that every running node answers, if the claim makes it, as it stands if no
// violation breaks it.
func available(run *history.Run, claim policy.Policy) Promises {
	if claim.Available() != history.OnEveryNode {
		return nil
	}
	outages, answers := trial.EveryNodeAnswers(run)
	p, demanded := pendingNamed(claims.Answers), demandsOf(run)
	switch {
	case len(outages) > 0:
		p.hold(max(answers, len(outages)), "operation")
		p.Detail = "apart from the allowed anomalies"
	case answers == 0 && run.Manifest.Drivers == history.DrivenAlone:
		demanded.lacks(&p, "it needs a quick, parallel load that uses only the node that it is given")
	case !run.IsTrial():
		return nil
	case answers == 0:
		demanded.lacks(&p, "no read or update went to a running node after the warm-up")
	case len(run.Nodes()) > 1 && !trial.HadLongOutage(run):
		demanded.tooShort(&p, "no partition or absence of a node lasted long enough to test it", 0)
	}
	p.hold(answers, "operation")
	return Promises{p}
}
