package guarantees

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/record/account"
)

// defaultTolerance is that of "last writer wins". It allows for coarse timestamps and for well synchronized clocks.
const defaultTolerance = 50 * time.Millisecond

const (
	outOfTime = "the time budget ran out; raise --check-time"
	untimed   = "the history has no timestamps"
)

// finalReport compares the final reads. If it cannot, it notes why the guarantee is not checked, and returns nil.
func (j *judge) finalReport(ctx context.Context, i int, visit func(*account.Update)) *loss.Report {
	rules, covered := loss.RulesOf(j.Model, j.Balances)
	if !covered {
		j.notJudged(i, fmt.Sprintf("the reads of this %s workload do not show which updates they contain", j.Model))
		return nil
	}
	round, ok := loss.FinalRound(j.Run)
	if !ok {
		j.unknown(i, "the history has no final phase, so there are no final reads to compare")
		return nil
	}
	report := loss.Compare(ctx, j.Run, rules, round, visit)
	if ctx.Err() != nil {
		j.unknown(i, outOfTime)
		return nil
	}
	return report
}

func (j *judge) lastWriterWins(ctx context.Context, i int, tolerance time.Duration) {
	report := j.finalReport(ctx, i, nil)
	if report == nil {
		return
	}
	found := report.LastWriterWins(cmp.Or(tolerance, defaultTolerance))
	if j.refute(i, found.Violation) {
		return
	}
	if report.Obscured != "" {
		j.unknown(i, report.Obscured)
	}
	if report.ReadBack == 0 {
		j.unexercised(i, "no final read followed an acknowledged update")
	}
	if j.Run.History.Untimed && found.Tolerated > 0 {
		j.unknown(i, untimed)
	}
	var details []string
	if found.UntestedFrom != history.Never {
		details = append(details, "after "+sentence.Seconds(found.UntestedFrom)+", the clock errors were too large to test the order of writes")
	}
	if found.Excused > 0 {
		details = append(details, "clock errors excuse "+plural.Count(found.Excused, "lost update"))
	}
	if found.Tolerated > 0 {
		details = append(details, "the tolerance excuses "+plural.Count(found.Tolerated, "lost update"))
	}
	j.results[i].Evidence, j.results[i].Detail = report.ReadBack, strings.Join(details, "; ")
}

func (j *judge) losesAtMost(ctx context.Context, i int, bound time.Duration) {
	edges, protected := loss.EdgesOf(j.Run), 0
	report := j.finalReport(ctx, i, func(u *account.Update) {
		if edges.Distance(u) > bound {
			protected++
		}
	})
	if report == nil {
		return
	}
	if j.Run.History.Untimed && len(edges) > 0 {
		j.unknown(i, untimed)
		return
	}
	kept, violation := report.LosesAtMost(edges, bound)
	if j.refute(i, cmp.Or(violation, report.UndoneDequeue(edges, bound))) {
		return
	}
	if report.Obscured != "" {
		j.unknown(i, report.Obscured)
	}
	if protected == 0 {
		j.unexercised(i, fmt.Sprintf("every update was within %v of a fault's start or end, so none could have broken it; lengthen --warmup or the faults", bound))
		return
	}
	j.results[i].Evidence, j.results[i].Detail = protected, "the smallest bound that this run kept is "+sentence.Seconds(kept)
	if lost, known := report.Lost(); lost > len(known) {
		j.results[i].Detail += " or more, because the reads do not show which updates are lost; the set workload does"
	}
}
