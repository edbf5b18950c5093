package checker

import (
	"context"

	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/checker/guarantees"
	"github.com/rashomon-io/rashomon/checker/internal/sets"
	"github.com/rashomon-io/rashomon/harness/history"
)

// checkAddWins decides the guarantee that only sets with removes can show.
func (r *Result) checkAddWins(ctx context.Context, run *history.Run, budget Budget) {
	for i := range r.Guarantees {
		g := &r.Guarantees[i]
		if claimed, _ := history.ParseGuarantee(g.Guarantee); claimed.Name != history.AddWins {
			continue
		}
		if r.Set == nil {
			*g = guarantees.Result{Guarantee: g.Guarantee, Verdict: guarantees.NotJudged, Reason: "the check needs a set workload"}
			continue
		}
		*g = guarantees.Result{Guarantee: g.Guarantee, Verdict: guarantees.Holds}
		answer, evidence := sets.CheckAddWins(ctx, run, budget.court())
		g.Evidence = evidence.Elements
		switch {
		case len(answer.Violations) > 0:
			g.Verdict, g.Violation = guarantees.Broken, &foremost(answer.Violations)[0]
		case answer.KeysUnknown > 0:
			g.Verdict, g.Reason = guarantees.Unknown, answer.Reason
		case evidence.Elements == 0:
			g.Unexercised = true
			g.Verdict, g.Reason = guarantees.Unknown, "the check needs a remove of an element that the client had seen, and final reads that agree on it"
		case evidence.Conflicts == 0:
			r.Caveats = append(r.Caveats, counts.Caveat{Text: "no partition separated an add from a remove", Feature: history.AddWins})
		}
	}
}
