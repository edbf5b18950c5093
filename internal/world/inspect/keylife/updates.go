package keylife

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// maxUpdates limits the updates in a table, besides those of the witness.
const maxUpdates = 12

// An update is an operation that may have changed one of the query's keys or elements.
type update struct {
	history.Operation
	removed  []Item // as in [access.removed], but only the query's
	followed bool   // it writes one of the query's values
}

// updates returns the updates that had begun by the end of the query, in that order. It leaves out those that failed.
func (q *Query) updates(run *history.Run) (all []update) {
	for o := range run.History.Each() {
		if o.Invoke > q.Until || o.Outcome == history.Fail {
			continue
		}
		a := accessOf(o)
		changed := a.written
		meaning := run.Manifest.Kinds.OfOperation(o)
		switch {
		case a.takes:
			changed = a.seen
		case len(changed) > 0 || o.Kind == kv.Transact: // which may only read
		case meaning.Updates || meaning.Grants: // without a value to follow, such as an increment
			changed = append(a.seen, Item{o.Key, noValue})
		}
		if slices.ContainsFunc(changed, q.covers) {
			all = append(all, update{*o, xslices.Filter(a.removed(), q.covers), slices.ContainsFunc(a.written, q.follows)})
		}
	}
	return all
}

// covers reports whether an item belongs to one of the query's keys, or is one of its elements.
func (q *Query) covers(item Item) bool {
	return q.follows(item) || item.Key != "" && slices.Contains(q.Keys, item.Key)
}

// shownUpdates returns the updates outside the witness that the table lists, and a note if there are more. Those are all
// from its beginning on, and earlier deletes, whose tombstones can hide a later write.
func (s *story) shownUpdates() (shown []history.Operation, notes []string) {
	others := xslices.Filter(s.updates, func(u update) bool {
		inWitness := slices.ContainsFunc(s.query.Calls, func(call Call) bool {
			return call.Node == u.Server() && call.Span == history.Interval{From: u.Invoke, To: min(u.Complete, s.query.Until)}
		})
		return !inWitness && (len(u.removed) > 0 || u.Complete >= s.begin)
	})
	rank := func(u update) int {
		switch {
		case u.followed:
			return 0
		case len(u.removed) > 0 && u.Complete >= s.begin:
			return 1
		case len(u.removed) > 0:
			return 2
		}
		return 3
	}
	slices.SortStableFunc(others, func(a, b update) int { return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Invoke, a.Invoke)) })
	if more := len(others) - maxUpdates; more > 0 {
		others = others[:maxUpdates]
		notes = []string{fmt.Sprintf("Updates left out: %d. They are in %s.", more, history.HistoryFile)}
	}
	slices.SortStableFunc(others, func(a, b update) int { return cmp.Compare(a.Invoke, b.Invoke) })
	return xslices.Map(others, func(u update) history.Operation { return u.Operation }), notes
}

// deleted reports whether a delete that may have removed an item had begun at a time. For a key without a value, that is
// any delete since the table's beginning.
func (s *story) deleted(item Item, at time.Duration) bool {
	since := s.begin
	if written, known := s.writes.times[item]; known {
		since = written.From
	}
	return slices.ContainsFunc(s.removals, func(u update) bool {
		removes := slices.Contains(u.removed, item) || slices.Contains(u.removed, Item{item.Key, noValue})
		return removes && u.Invoke <= at && (u.Complete >= since || u.Outcome == history.Info)
	})
}
