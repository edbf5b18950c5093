package weaker

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// defaultTolerance is that of "last writer wins". It allows for coarse timestamps and for well synchronized clocks.
const defaultTolerance = 50 * time.Millisecond

// finalReport compares the final reads. If it cannot, it returns nil and a finding that says why.
func (j *judge) finalReport(ctx context.Context, visit func(*account.Update)) (*loss.Report, Finding) {
	rules, covered := loss.RulesOf(j.Model, j.Balances)
	if !covered {
		return nil, Finding{Inapplicable: fmt.Sprintf("the reads of this %s workload do not show which updates they contain", j.Model.Name)}
	}
	round, ok := loss.FinalRound(j.Run)
	if !ok {
		return nil, Finding{Undecided: "the history has no final phase, so there are no final reads to compare"}
	}
	report := loss.Compare(ctx, j.Run, rules, round, visit)
	if ctx.Err() != nil {
		return nil, Finding{Undecided: outOfTime}
	}
	return report, Finding{}
}

// LastWriterWins checks that an update is lost only to one that a clock may have stamped later.
func (j *judge) LastWriterWins(ctx context.Context, g guarantee.Guarantee) Finding {
	report, f := j.finalReport(ctx, nil)
	if report == nil {
		return f
	}
	found := report.LastWriterWins(ctx, cmp.Or(g.Time, defaultTolerance))
	f.refute(j.renamed(g, found.Violation))
	f.doubt(report.Obscured)
	switch {
	case report.ReadBack == 0:
		f.Unexercised, f.Needed = "no final read followed an acknowledged update", true
	case report.Difference() != "":
		f.Unexercised = "no write has won, because " + report.Difference()
	default:
		f.countInTime(found.Tested, "no two writes of a key were further apart than the tolerance and the clock errors, so any order was allowed")
	}
	if j.Run.History.Untimed && found.Tolerated > 0 {
		f.doubt(untimed)
	}
	var details []string
	if found.UntestedFrom != history.Never {
		details = append(details, "after "+timespan.InSeconds(found.UntestedFrom)+", the clock errors were too large to test the order of writes")
	}
	if found.Excused > 0 {
		details = append(details, "clock errors excuse "+plural.Count(found.Excused, "lost update"))
	}
	if found.Tolerated > 0 {
		details = append(details, "the tolerance excuses "+plural.Count(found.Tolerated, "lost update"))
	}
	if f.Holds() {
		f.Detail = strings.Join(details, "; ")
	}
	return f
}

// LosesAtMost checks that only updates close to a fault's start or end are lost.
func (j *judge) LosesAtMost(ctx context.Context, g guarantee.Guarantee) Finding {
	edges, protected := loss.EdgesOf(j.Run), 0
	report, f := j.finalReport(ctx, func(u *account.Update) {
		if edges.Distance(u.Op) > g.Time {
			protected++
		}
	})
	if j.Run.History.Untimed && len(edges) > 0 && f.Inapplicable == "" {
		return Finding{Undecided: untimed}
	}
	overwritten := loss.Overwritten(j.Violations, edges, g.Time)
	if report == nil {
		f.refute(j.renamed(g, overwritten))
		return f
	}
	kept, violation := report.LosesAtMost(edges, g.Time)
	f.refute(j.renamed(g, cmp.Or(violation, overwritten, report.UndoneDequeue(edges, g.Time))))
	f.doubt(report.Obscured)
	if protected == 0 {
		f.Unexercised = fmt.Sprintf("every update was within %v of a fault's start or end, so none could have broken it; lengthen --warmup or the faults", g.Time)
		lost, _ := report.Lost()
		f.Needed = lost > 0 || report.ReadBack == 0
		f.TooShort = !f.Needed
		return f
	}
	f.Evidence, f.Detail = protected, "the smallest bound that this run kept is "+timespan.InSeconds(kept)
	if lost, known := report.Lost(); lost > len(known) {
		f.Detail += " or more, because the reads do not show which updates are lost; the set workload does"
	}
	return f
}
