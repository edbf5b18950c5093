package keyvalues

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// An order says which events of a stream come in the order of their changes.
type order int

const (
	acrossKeys order = iota
	withinKeys
	noOrder
)

// tolerates reports whether the claim allows an anomaly or the store is known to have it, so that nothing can be
// inferred from its absence.
func (w *watcher) tolerates(name anomaly.Name) bool {
	return w.claim.Allows(name) || w.counts[name] > 0
}

func (w *watcher) promisedOrder() order {
	switch {
	case w.tolerates(anomaly.EventWentBack):
		return noOrder
	case w.tolerates(anomaly.EventOutOfOrder):
		return withinKeys
	}
	return acrossKeys
}

// windows returns, for each event, when its change must have happened if the stream has an order.
func (w *watcher) windows(o order) []span {
	windows := xslices.Map(w.events, func(e *event) span { return e.span })
	if o == noOrder {
		return windows
	}
	previous, last := make([]int, len(windows)), map[string]int{} // one more than an index
	for i, e := range w.events {
		key := e.Key
		if o == acrossKeys {
			key = ""
		}
		previous[i], last[key] = last[key], i+1
		if previous[i] > 0 {
			windows[i].from = max(windows[i].from, windows[previous[i]-1].from)
		}
	}
	for i, j := range slices.Backward(previous) {
		if j > 0 {
			windows[j-1].until = min(windows[j-1].until, windows[i].until)
		}
	}
	return windows
}

// A deletion is one key's part of an update.
type deletion struct {
	by  *op
	key string
}

// fitting returns the updates that may have deleted an event's key within a window, in the order of invocation.
func (w *watcher) fitting(e *event, window span, taken map[deletion]bool) []*op {
	return xslices.Filter(w.deleters[e.Key], func(o *op) bool {
		return o.span().overlaps(window) && (e.Revision == 0 || o.revision == 0 || e.Revision == o.revision) && !taken[deletion{o, e.Key}]
	})
}

// identifyDeletes gives each event of a delete an update of its own, and reports those for which there is none. The
// windows of a key's events only move forward, so taking the update that ends first leaves the most for the others.
func (w *watcher) identifyDeletes() {
	windows, taken := w.windows(w.promisedOrder()), map[deletion]bool{}
	var inPlace, unexplained []*event
	for i, e := range w.events {
		if !e.Deleted {
			continue
		}
		free := w.fitting(e, windows[i], taken)
		if len(free) == 0 {
			unexplained = append(unexplained, e)
			continue
		}
		taken[deletion{slices.MinFunc(free, byEnd), e.Key}] = true
		mayBeRepeated := w.claim.Allows(anomaly.DuplicateEvent) && w.first[kv.Entry{Key: e.Key, Deleted: true}] != e
		if !mayBeRepeated && !w.mayBeEarly(w.deleters[e.Key][0]) {
			inPlace = append(inPlace, e)
		}
	}
	w.narrow(inPlace, windows)
	if len(unexplained) > 0 {
		w.reportDeletes(unexplained, taken)
	}
}

// narrow gives events of deletes the span of the updates that fit them. Each event needs its own update, so those that
// share their first one must begin one after another, and those that share their last one must end so.
func (w *watcher) narrow(events []*event, windows []span) {
	fits := xslices.Map(events, func(e *event) []*op { return w.fitting(e, windows[e.index], nil) })
	earlier, later := map[deletion]int{}, map[deletion]int{}
	for i, all := range fits {
		later[deletion{all[len(all)-1], events[i].Key}]++
	}
	for i, all := range fits {
		e := events[i]
		first, last := deletion{slices.MinFunc(all, byEnd), e.Key}, deletion{all[len(all)-1], e.Key}
		e.by, e.identified, e.ordered = all[min(earlier[first], len(all)-1)], len(all) == 1, true
		slices.SortFunc(all, byEnd)
		e.from, e.until = e.by.Invoke, min(e.until, all[max(len(all)-later[last], 0)].span().until)
		earlier[first]++
		later[last]--
		if w.tolerates(anomaly.SplitTransaction) || w.tolerates(anomaly.MissedEvent) {
			continue
		}
		complete := xslices.Filter(all, func(o *op) bool { return len(w.outside(o, e.part)) == 0 })
		switch {
		case len(complete) == 0: // whichever it is, the batch lacks a part of it
			e.identified = true
		case len(complete) == 1 && complete[0].span().overlaps(e.span):
			e.by, e.span = complete[0], complete[0].span()
		}
	}
}

func byEnd(a, b *op) int { return cmp.Compare(a.span().until, b.span().until) }

// reportDeletes names events that no update explains in their place.
func (w *watcher) reportDeletes(unexplained []*event, taken map[deletion]bool) {
	ofKeys := w.windows(withinKeys)
	for _, e := range unexplained {
		name, free := anomaly.EventOutOfOrder, w.fitting(e, ofKeys[e.index], taken)
		if len(free) == 0 {
			name, free = anomaly.EventWentBack, w.fitting(e, e.span, taken)
		}
		var update *op
		if len(free) > 0 {
			update = free[len(free)-1]
		}
		owed := update != nil && update.Outcome == history.OK && w.owesSpan(update.span())
		twin := xslices.Find(w.events, func(other *event) bool { return other != e && other.Deleted && other.Key == e.Key })
		switch {
		case twin != nil && (update == nil || twin.index < e.index && (!owed || w.claim.Allows(anomaly.DuplicateEvent))):
			w.violation(anomaly.DuplicateEvent, append(twin.by.spanEvidence(), twin.part, e.part), "delivered more deletes of %s than there were", e.Key)
		case update == nil || w.mayBeEarly(w.deleters[e.Key][0]): // the former has been reported as a phantom
		default:
			taken[deletion{update, e.Key}], e.by, e.span = true, update, update.span()
			misplaced := func(other *event) bool {
				return other.by != nil && (name == anomaly.EventOutOfOrder || other.Key == e.Key) &&
					(other.index < e.index && e.precedes(other.span) || other.index > e.index && other.precedes(e.span))
			}
			switch other := xslices.Find(w.events, misplaced); {
			case other == nil:
				w.violation(name, append(update.spanEvidence(), e.part), "delivered a delete of %s in a place where there was none", e.Key)
			case other.index < e.index:
				w.disorder(other, e, "which happened later")
			default:
				w.disorder(e, other, "which happened later")
			}
		}
	}
}

// deliveredDeletes returns a function that reports whether some event can stand for a delete.
func (w *watcher) deliveredDeletes() func(*effect) bool {
	promised := w.promisedOrder()
	windows, byKey := w.windows(promised), map[string][]*event{}
	for _, e := range w.events {
		if e.Deleted {
			byKey[e.Key] = append(byKey[e.Key], e)
		}
	}
	return func(c *effect) bool {
		var put *event
		if c.removed != nil && promised != noOrder && !w.mayBeEarly(c.removed.by) {
			put = w.first[c.removed.Entry]
		}
		return slices.ContainsFunc(byKey[c.Key], func(e *event) bool {
			return windows[e.index].overlaps(c.span) && (put == nil || put.index <= e.index)
		})
	}
}
