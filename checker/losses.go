package checker

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
)

// A draft is a result whose lost updates are still being collected.
type draft struct {
	Result
	lost model.Losses
}

func newDraft() draft { return draft{Result: Result{Verdict: Valid}} }

// take enters a model's answer.
func (d *draft) take(a *model.Answer) {
	d.Result.take(a)
	if d.Verdict != Valid || a.Unordered { // otherwise an order shows that none of the possible losses happened
		d.lost = a.Lost
	}
}

// addLosses adds the updates that every final read lacks, and witnesses unless the model has given some.
func (d *draft) addLosses(report *loss.Report) {
	report.AddLost(&d.lost)
	lost, resurrected := report.Losses()
	for _, found := range [][]anomaly.Violation{lost, resurrected} {
		if len(found) > 0 && !slices.ContainsFunc(d.Violations, func(v anomaly.Violation) bool { return v.Anomaly == found[0].Anomaly }) {
			d.addViolations(found...)
		}
	}
	if d.Bank != nil && len(lost) > 0 { // balances do not show whether a read missed the lost transfers or others
		d.StaleReads.Certain = 0
		for i, v := range d.Violations {
			if v.Anomaly == anomaly.StaleRead {
				d.Violations[i].Also = append(v.Also, anomaly.LostCommit)
			}
		}
	}
}

// countLosses returns the result with all its figures about lost updates.
func (d *draft) countLosses(run *history.Run) Result {
	r := d.Result
	r.LostCommits = d.lost.Count()
	var certain []*history.Operation
	for i := range d.lost.Updates {
		u := &d.lost.Updates[i]
		if !u.Deletes {
			r.Lost = append(r.Lost, counts.Loss{Key: u.Op.Key, Value: u.Value, Process: u.Op.Process, Node: u.Op.Node, At: u.At, Certain: u.Certain})
		}
		if u.Certain {
			certain = append(certain, &u.Op)
			r.LostAt = append(r.LostAt, u.At)
		}
	}
	r.Lost = foremostLosses(r.Lost)
	slices.Sort(r.LostAt)
	if len(certain) > 0 {
		r.Majority.LostCommits, r.Minority.LostCommits = statistics.SidesOf(run).Count(slices.Values(certain))
	}
	return r
}
