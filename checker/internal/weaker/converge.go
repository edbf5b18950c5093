package weaker

import (
	"context"
	"fmt"

	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
)

// Converges checks that the final reads agree. With a bound, the first round of those reads must also agree about the
// updates that are that much older.
func (j *judge) Converges(ctx context.Context, g guarantee.Guarantee) Finding {
	if j.Converged != nil && g.Time == 0 {
		return *j.Converged
	}
	if j.Model == "queue" {
		return Finding{Inapplicable: "a queue's replicas cannot be compared"}
	}
	report, f := j.finalReport(ctx, nil)
	if report == nil {
		return f
	}
	f.Evidence = report.Asked
	f.refute(j.renamed(g, report.Disagreement()))
	if report.Asked == 0 {
		f.Unexercised = "no key was read via two different nodes in the final phase, after an acknowledged update"
	}
	if g.Time == 0 || !f.Holds() {
		return f
	}
	first := loss.Round{From: j.Run.PhaseBegins(history.Final), Until: history.Never}
	if settling := j.Run.PhaseBegins(history.Settling); settling < first.From {
		first = loss.Round{From: settling, Until: first.From}
	}
	first.Deadline = first.From - g.Time + 1
	if calm := max(first.From-j.Run.Healed(), 0); calm < g.Time {
		f.doubt(fmt.Sprintf("the final phase began only %.3f s after the faults were healed, sooner than the claimed bound; lengthen the recovery phase (--recovery)", calm.Seconds()))
		return f
	}
	rules, _ := loss.RulesOf(j.Model, j.Balances)
	if v := loss.Compare(ctx, j.Run, rules, first, nil).Divergence(); v != nil {
		v.Sentence = fmt.Sprintf("counting only those at least %v old, %s", g.Time, v.Sentence)
		f.refute(j.renamed(g, v))
	}
	if ctx.Err() != nil {
		f.doubt(outOfTime)
	}
	return f
}
