package keyvalues

import (
	"cmp"
	"slices"
	"sort"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// An event is the first delivery of a put, or any delivery of a delete, in a stream without revisions.
type event struct {
	delivery
	span
	index int // in the stream
	// by is the update. Deletes look alike, so for one of those it is the earliest that the event can stand for.
	by *op
	// identified means that no other update can be meant. ordered means that the span is known, and that the event
	// has not been reported.
	identified, ordered bool
}

// A sighting is an event of another stream.
type sighting struct {
	in *stream
	*event
}

// latest has those of some events that happened last.
type latest struct {
	byTime, byRevision *event
	current            *event // whose value was seen last
}

func (w *watcher) including(l latest, e *event) latest {
	if l.byTime == nil || e.from > l.byTime.from {
		l.byTime = e
	}
	if l.byRevision == nil || e.revision > l.byRevision.revision {
		l.byRevision = e
	}
	if seen := w.lastSeen[e.Value]; seen != nil && !e.Deleted && (l.current == nil || seen.Invoke > w.lastSeen[l.current.Value].Invoke) {
		l.current = e
	}
	return l
}

// after returns one that certainly happened after a change, or nil.
func (l latest) after(change span) *event {
	return xslices.Find([]*event{l.byTime, l.byRevision}, func(e *event) bool { return e != nil && change.precedes(e.span) })
}

// seenAfter returns an op that began after a change of a key, and saw the value of the key's current event.
func (w *watcher) seenAfter(l latest, change span) *op {
	if l.current == nil || w.lastSeen[l.current.Value].Invoke <= change.until {
		return nil
	}
	return w.lastSeen[l.current.Value]
}

// receiveValue takes note of an event, and reports a put that is repeated.
func (w *watcher) receiveValue(d delivery) {
	change := kv.Entry{Key: d.Key, Value: d.Value, Deleted: d.Deleted}
	e := &event{delivery: d, span: span{-history.Never, d.Complete, d.Revision}, index: len(w.events)}
	w.inBatch[delivery{change, d.part}] = true
	if !d.Deleted {
		p := w.puts[d.Value]
		if p.by == nil || p.key != d.Key || !p.by.decided || p.by.succeeded != p.succeeded || d.Complete < p.by.Invoke {
			return // it has been reported as a phantom
		}
		if earlier := w.first[change]; earlier != nil {
			w.violation(anomaly.DuplicateEvent, append(w.evidence(d), earlier.part), "delivered %s twice", kvop.EntryText(d.Entry))
			return
		}
		e.span, e.by, e.identified, e.ordered = p.by.span(), p.by, true, true
	}
	w.first[change] = cmp.Or(w.first[change], e)
	if d.Deleted || !w.mayBeEarly(e.by) {
		w.last[d.Key], w.events = d, append(w.events, e)
	}
}

// checkValues checks a stream without revisions. The order of its puts says which updates its deletes can stand for,
// and those then take part in the other checks.
func (w *watcher) checkValues() {
	if w.lastSeen == nil {
		w.listEffects()
	}
	w.batched = map[*op]bool{}
	w.checkOrder()
	w.checkBatches()
	w.identifyDeletes()
	all, byKey := w.checkOrder()
	w.checkBatches()
	w.checkSkipped(all, byKey)
	for _, e := range w.events {
		if e.ordered && !e.Deleted {
			w.sightings[e.Value] = append(w.sightings[e.Value], sighting{w.stream, e})
		}
	}
}

// checkOrder reports events that happened before ones that the stream had delivered already. It returns the latest of
// all events, and of each key's.
func (w *watcher) checkOrder() (all latest, byKey map[string]latest) {
	byKey = map[string]latest{}
	dependents, others := map[int64]*event{}, map[scope]agreement{}
	for _, e := range w.events {
		if !e.ordered {
			continue
		}
		e.ordered = w.followsInTime(e, all, byKey[e.Key]) && (e.Deleted || w.followsOthers(e, dependents[e.Value], others))
		all, byKey[e.Key] = w.including(all, e), w.including(byKey[e.Key], e)
		for _, c := range e.by.If {
			if e.identified && e.by.decided && e.by.succeeded && c.Test == kv.HasValue {
				dependents[c.Operand] = e
			}
		}
	}
	return all, byKey
}

// disorder reports an event that should have come before an earlier one.
func (w *watcher) disorder(earlier, e *event, why string, evidence ...part) {
	name := anomaly.EventOutOfOrder
	if earlier.Key == e.Key {
		name = anomaly.EventWentBack
	}
	w.violation(name, slices.Concat(evidence, w.placeEvidence(e), w.placeEvidence(earlier)),
		"delivered %s after %s, %s", kvop.EntryText(e.Entry), kvop.EntryText(earlier.Entry), why)
}

// placeEvidence returns the operations that show when an event's change happened. Deletes look alike, so for one of
// those that includes the put that the stream had delivered before it.
func (w *watcher) placeEvidence(e *event) []part {
	parts := append(e.by.spanEvidence(), e.part)
	if !e.Deleted {
		return parts
	}
	for _, earlier := range slices.Backward(w.events[:e.index]) {
		if !earlier.Deleted {
			return append(parts, w.placeEvidence(earlier)...)
		}
	}
	return parts
}

func (w *watcher) followsInTime(e *event, all, ofKey latest) bool {
	newer, read := cmp.Or(ofKey.after(e.span), all.after(e.span)), w.seenAfter(ofKey, e.span)
	switch {
	case newer != nil:
		w.disorder(newer, e, "which happened later")
	case read != nil && ofKey.current.precedes(e.span):
		w.violation(anomaly.StaleRead, slices.Concat(e.by.spanEvidence(), ofKey.current.by.spanEvidence(), []part{ofKey.current.part, e.part, whole(read.Operation)}),
			"delivered %s, but %s still found the older %s", kvop.EntryText(e.Entry), w.named(read.Operation), kvop.EntryText(ofKey.current.Entry))
	case read != nil:
		w.disorder(ofKey.current, e, "which "+w.named(read.Operation)+" found after both", whole(read.Operation))
	}
	return newer == nil && read == nil
}

// A scope is the events of another stream, or only those of one key.
type scope struct {
	in     *stream
	key    string
	oneKey bool
}

// An agreement is the put that comes last in a scope, of those that this stream has delivered too.
type agreement struct{ ours, theirs *event }

// followsOthers compares the place of a put with a transaction that depended on it, and with the earlier streams.
func (w *watcher) followsOthers(e, dependent *event, others map[scope]agreement) bool {
	if dependent != nil {
		w.disorder(dependent, e, "whose transaction had found that value")
		return false
	}
	for _, other := range w.sightings[e.Value] {
		for _, s := range []scope{{other.in, e.Key, true}, {in: other.in}} {
			switch last := others[s]; {
			case last.theirs == nil || last.theirs.index < other.index:
				others[s] = agreement{e, other.event}
			case last.ours.by != e.by:
				w.disorder(last.ours, e, "but "+w.named(other.in.opened)+" delivered them in the other order", whole(other.in.opened), other.part, last.theirs.part)
				return false
			}
		}
	}
	return true
}

// outside returns the certain changes of an update that the stream watches, and that are not in a batch.
func (w *watcher) outside(o *op, batch part) (changes []kv.Entry) {
	for i, step := range o.branch(o.succeeded) {
		if o.decided && o.changes(i) && kvop.Matches(w.query, step.Key) && !w.inBatch[delivery{stepEntry(step), batch}] {
			changes = append(changes, stepEntry(step))
		}
	}
	return changes
}

// checkBatches reports transactions of which a batch has only a part.
func (w *watcher) checkBatches() {
	for _, e := range w.events {
		if !e.identified || w.batched[e.by] {
			continue
		}
		w.batched[e.by] = true
		others := w.outside(e.by, e.part)
		if len(others) == 0 {
			continue
		}
		name, parts := w.claim.Either(anomaly.SplitTransaction, anomaly.MissedEvent), append(e.by.spanEvidence(), e.part)
		if elsewhere := w.first[others[0]]; elsewhere != nil && !elsewhere.Deleted {
			name, parts = anomaly.SplitTransaction, append(parts, elsewhere.part)
		}
		w.violation(name, parts, "delivered %s in a batch without %s, of the same transaction", kvop.EntryText(e.Entry), kvop.EntryText(others[0]))
	}
}

// checkSkipped reports the first effect of each kind that the stream has passed without delivering it, and lists
// those that it has not reached.
func (w *watcher) checkSkipped(all latest, byKey map[string]latest) {
	if len(w.polls) == 0 {
		return
	}
	begins, earliest := history.Never, w.opened.Complete // a watch may begin early, but must then go on from there
	var oldest *event
	for _, e := range w.events {
		if e.until < begins {
			begins, oldest = e.until, e
		}
		if e.by != nil {
			earliest = min(earliest, e.from)
		}
	}
	effects, hasDelete, reported := w.effects, w.deliveredDeletes(), map[anomaly.Name]bool{}
	if w.query.Revision == 0 {
		effects = effects[sort.Search(len(effects), func(i int) bool { return effects[i].from >= earliest }):]
	}
	for _, c := range effects {
		if c.from > w.polls[len(w.polls)-1].Complete {
			return
		}
		follows := c.from > begins || c.removed != nil && w.first[c.removed.Entry] != nil
		if !kvop.Matches(w.query, c.Key) || !w.owesSpan(c.span) && (!follows || w.claim.Allows(anomaly.EarlyEvent)) ||
			c.Deleted && hasDelete(c) || !c.Deleted && w.first[c.Entry] != nil {
			continue
		}
		ofKey, parts := byKey[c.Key], c.evidence()
		switch { // Only an earlier event shows that the watch owes a change from before it was opened.
		case w.owesSpan(c.span):
		case c.from > begins:
			parts = append(parts, w.placeEvidence(oldest)...)
		default:
			parts = append(parts, w.first[c.removed.Entry].part)
		}
		later := cmp.Or(ofKey.after(c.span), all.after(c.span))
		if read := w.seenAfter(ofKey, c.span); later == nil && read != nil && !ofKey.current.precedes(c.span) {
			later, parts = ofKey.current, append(parts, whole(read.Operation))
		}
		if later == nil {
			w.unreached = append(w.unreached, c)
		} else if name := w.overtaken(later.Key == c.Key); !reported[name] {
			reported[name] = true
			w.violation(name, append(parts, w.placeEvidence(later)...), "delivered %s, but not %s, which happened earlier", kvop.EntryText(later.Entry), kvop.EntryText(c.Entry))
		}
	}
}
