package loss

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// maxNamed limits the replicas and the keys that a sentence names.
const maxNamed = 5

// behind returns, for each object and replica, the read that is furthest behind.
func (r *Report) behind() (all []account.Behind) {
	for _, c := range r.amiss {
		worst := map[string]account.Behind{}
		for _, b := range c.Behind {
			if replica := Replica(b.Read.Op); b.Count > worst[replica].Count {
				worst[replica] = b
			}
		}
		for _, replica := range slices.Sorted(maps.Keys(worst)) {
			all = append(all, worst[replica])
		}
	}
	return all
}

// Lacking returns how many acknowledged operations each diverged replica lacks at least, apart from the lost ones.
func (r *Report) Lacking() map[string]int {
	totals := map[string]total{}
	for _, b := range r.behind() {
		t := totals[Replica(b.Read.Op)]
		t.add(b.Gap)
		totals[Replica(b.Read.Op)] = t
	}
	if len(totals) == 0 {
		return nil
	}
	lacking := map[string]int{}
	for replica, t := range totals {
		lacking[replica] = t.count()
	}
	return lacking
}

// Waited returns how long the harness repeated the final reads before it gave up, or 0 if it did not give up.
func (r *Report) Waited() time.Duration {
	for _, e := range r.run.Events {
		if e.Type == history.PhaseBegins && e.Phase == history.Settling && e.Detail != "" {
			return r.round.From - e.Time
		}
	}
	return 0
}

// A dispute is the last reads of two replicas that differ. If only repeated reads show that it lasted, those follow.
type dispute []*account.Read

// noteDispute records an object on which the replicas still disagreed after a wait. That includes updates with unknown
// outcome: once a replica shows one, the others have to agree on it too. A history from elsewhere waits by repeating its reads.
func (r *Report) noteDispute(c account.Comparison) {
	switch {
	case c.Different == nil:
	case r.Waited() > 0:
		r.disputed = append(r.disputed, dispute{c.Different, c.Best})
	case !r.run.IsTrial():
		if d := repeatedDifference(c.Best.Object, r.round.From); d != nil {
			r.disputed = append(r.disputed, d)
		}
	}
}

// repeatedDifference returns the last reads of two replicas that differ, if each had returned the same before either of
// these began. Only the reads from a time on count, and only those that follow all updates.
func repeatedDifference(object *account.Object, from time.Duration) dispute {
	for _, u := range object.Updates {
		from = max(from, u.Invoke)
		if u.Complete != history.Never {
			from = max(from, u.Complete)
		}
	}
	var last []*account.Read
	first := map[*account.Read]*account.Read{} // the earlier read in which its replica first returned the same
	for _, read := range slices.Backward(object.Reads) {
		switch later := xslices.Find(last, func(l *account.Read) bool { return Replica(l.Op) == Replica(read.Op) }); {
		case read.Partial || read.Op.Invoke < from:
		case later == nil:
			last = append(last, read)
		case later.Differs(read):
		case first[later] == nil || read.Op.Complete < first[later].Op.Complete:
			first[later] = read
		}
	}
	last = xslices.Filter(last, func(read *account.Read) bool { return first[read] != nil })
	for i, a := range last {
		for _, b := range last[:i] {
			if max(first[a].Op.Complete, first[b].Op.Complete) <= a.Op.Invoke && a.Differs(b) {
				return dispute{b, a, first[b], first[a]}
			}
		}
	}
	return nil
}

// Disputed reports whether some difference between the replicas outlasted a wait.
func (r *Report) Disputed() bool { return len(r.disputed) > 0 }

// Difference says how the replicas differ, or returns "" if they agree.
func (r *Report) Difference() string {
	if lacking := r.Lacking(); len(lacking) > 0 {
		clauses := xslices.Map(slices.Sorted(maps.Keys(lacking)), func(replica string) string {
			return replica + " lacks " + plural.Digits(lacking[replica])
		})
		return plural.And(plural.Abridge(clauses, maxNamed)) + " of " + plural.Count(r.ReadBack, "acknowledged update")
	}
	if keys := xslices.Map(r.disputed, func(d dispute) string { return r.objectName(d[0]) }); len(keys) > 0 {
		return "the replicas disagree about " + plural.And(plural.Abridge(keys, maxNamed))
	}
	return ""
}

// Missing says which acknowledged updates the reads lack, or returns "" if they lack none.
func (r *Report) Missing() string {
	if lost, _ := r.Lost(); lost > 0 {
		return "every final read lacks " + amount(account.Gap{Count: lost})
	}
	if len(r.behind()) > 0 {
		return r.Difference()
	}
	return ""
}

// Divergence returns a violation if a replica lacks an acknowledged update that another one has.
func (r *Report) Divergence() *anomaly.Violation {
	all := r.behind()
	if len(all) == 0 {
		return nil
	}
	return new(r.violation(anomaly.Diverged, r.Difference(), all[0].Gap, all[0].Read, all[0].Ahead))
}

// Disagreement is like Divergence, but includes every difference that outlasted the wait.
func (r *Report) Disagreement() *anomaly.Violation {
	if v := r.Divergence(); v != nil || !r.Disputed() {
		return v
	}
	reads := r.disputed[0]
	a, b := reads[0], reads[1]
	var gap account.Gap
	if a.Object.Shape != account.Sum {
		if u := xslices.Find(a.Object.Updates, func(u *account.Update) bool { return a.Shows(u) != b.Shows(u) }); u != nil {
			gap = only(u)
		}
	}
	return new(r.violation(anomaly.Diverged, r.Difference(), gap, reads...))
}

// Forgotten returns a violation if a replica lacks an update that it had shown before.
func (r *Report) Forgotten() *anomaly.Violation {
	// Where clocks or removals order the updates, a replica may rightly replace a later update by an earlier one.
	reorders := r.claim.Reorders()
	for _, b := range r.behind() {
		object, replica := b.Read.Object, Replica(b.Read.Op)
		if source, _ := b.Read.Source(); b.Concurrent || reorders && object.Shape == account.Register && source != nil {
			continue
		}
		lacked := map[int64]*account.Update{}
		for _, u := range b.Updates {
			if object.Shape != account.Sum && !u.Removes && !(reorders && object.HasRemoval(u.Value)) {
				lacked[u.Value] = u
			}
		}
		headline := fmt.Sprintf("%s, and %s has lost what it had shown", r.Difference(), replica)
		for _, earlier := range object.Reads {
			if earlier.Op.Complete >= r.round.From || Replica(earlier.Op) != replica {
				continue
			}
			if object.OnlyGrows() && earlier.Sums()[0] > b.Read.Sums()[0] {
				return new(r.violation(anomaly.Diverged, headline, account.Gap{}, b.Read, b.Ahead, earlier))
			}
			for _, value := range earlier.Values {
				if u := lacked[value]; u != nil && u.Invoke <= earlier.Op.Complete {
					return new(r.violation(anomaly.Diverged, headline, only(u), b.Read, b.Ahead, earlier))
				}
			}
		}
	}
	return nil
}

// Returned returns a violation if a replica showed a value, then that it was deleted, and ended with that value again.
func (r *Report) Returned() *anomaly.Violation {
	for _, b := range r.behind() {
		object, replica := b.Read.Object, Replica(b.Read.Op)
		for _, removal := range xslices.Filter(b.Updates, removes) {
			writes := xslices.Filter(object.Updates, func(u *account.Update) bool {
				return !u.Removes && (object.Shape == account.Register || u.Value == removal.Value) && b.Read.Shows(u)
			})
			if len(writes) != 1 {
				continue
			}
			var present *account.Read
			for _, read := range object.Reads {
				switch {
				case Replica(read.Op) != replica || read.Op.Complete >= r.round.From:
				case present == nil && read.Shows(writes[0]):
					present = read
				case present != nil && read.Op.Invoke > max(present.Op.Complete, removal.Invoke) && read.Shows(removal):
					return new(r.violation(anomaly.Diverged, "deleted data has returned on "+replica, only(removal), b.Read, present, read))
				}
			}
		}
	}
	return nil
}
