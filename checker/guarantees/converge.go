package guarantees

import (
	"context"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/harness/history"
)

// converges checks that the final reads agree. With a bound, the first round of those reads must also agree about the
// updates that are that much older.
func (j *judge) converges(ctx context.Context, i int, within time.Duration) {
	if j.Model == "queue" {
		j.notJudged(i, "a queue's replicas cannot be compared")
		return
	}
	report := j.finalReport(ctx, i, nil)
	if report == nil {
		return
	}
	j.results[i].Evidence = report.Asked
	if j.refute(i, report.Disagreement()) {
		return
	}
	if report.Asked == 0 {
		j.unexercised(i, "no key was read via two different nodes in the final phase, after an acknowledged update")
	}
	if within == 0 {
		return
	}
	first := loss.Round{From: j.Run.PhaseBegins(history.Final), Until: history.Never}
	if settling := j.Run.PhaseBegins(history.Settling); settling < first.From {
		first = loss.Round{From: settling, Until: first.From}
	}
	first.Deadline = first.From - within + 1
	if calm := max(first.From-j.Run.Healed(), 0); calm < within {
		j.unknown(i, fmt.Sprintf("the final phase began only %.3f s after the faults were healed, sooner than the claimed bound; lengthen the recovery phase (--recovery)", calm.Seconds()))
		return
	}
	rules, _ := loss.RulesOf(j.Model, j.Balances)
	if v := loss.Compare(ctx, j.Run, rules, first, nil).Divergence(); v != nil {
		v.Sentence = fmt.Sprintf("counting only those at least %v old, %s", within, v.Sentence)
		j.refute(i, v)
	}
	if ctx.Err() != nil {
		j.unknown(i, outOfTime)
	}
}
