package loss

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A total counts the operations in several gaps. A transaction counts once, however many objects it updated.
type total struct {
	known   []*account.Update // one for each operation
	counted map[*history.Operation]bool
	unnamed int
}

func (t *total) add(gap account.Gap) {
	if gap.Count < len(gap.Updates) {
		t.unnamed += gap.Count
		return
	}
	if t.counted == nil {
		t.counted = map[*history.Operation]bool{}
	}
	for _, u := range gap.Updates {
		if !t.counted[u.Op] {
			t.counted[u.Op] = true
			t.known = append(t.known, u)
		}
	}
}

func (t *total) count() int { return len(t.known) + t.unnamed }

// Lost returns how many acknowledged operations are certainly lost, and an update of each that can be identified.
func (r *Report) Lost() (count int, known []*account.Update) {
	var t total
	for _, c := range r.amiss {
		t.add(c.Lost)
	}
	return t.count(), t.known
}

// AddLost adds what every read lacks to a set.
func (r *Report) AddLost(set *model.Losses) {
	for _, c := range r.amiss {
		var t total
		t.add(c.Lost)
		set.AtLeast(c.Best.Object.Key, counts.Bounds{Certain: t.count()})
		for _, u := range t.known {
			deletes := u.Removes && c.Best.Object.Shape == account.Register
			set.Add(model.LostUpdate{Op: *u.Op, Value: u.Value, Deletes: deletes, At: u.Complete, Certain: true})
		}
	}
}

// Losses returns a few violations for lost updates, and a few for deleted data that has returned.
func (r *Report) Losses() (lost, resurrected []anomaly.Violation) {
	for _, c := range r.amiss {
		if gap := c.Lost.Except(removes); gap.Count > 0 && len(lost) < model.PerKey {
			text := fmt.Sprintf("every final read of %s lacks %s", r.objectName(c.Best), amount(gap))
			lost = append(lost, r.violation(anomaly.LostCommit, text, gap, c.Best))
		}
		if slices.ContainsFunc(c.Lost.Updates, removes) && len(resurrected) < model.PerKey {
			gap := only(xslices.Find(c.Lost.Updates, removes))
			v := r.violation(anomaly.Resurrected, "every final read of "+r.objectName(c.Best)+" returned deleted data", gap, c.Best)
			v.Also = []anomaly.Name{anomaly.LostCommit}
			resurrected = append(resurrected, v)
		}
	}
	return lost, resurrected
}

func removes(u *account.Update) bool { return u.Removes }

func only(u *account.Update) account.Gap { return account.Gap{Updates: []*account.Update{u}, Count: 1} }
