package keyvalues

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

// A delivery is an event, or a progress notification, and the batch that had it.
type delivery struct {
	kv.Entry
	part
}

// A watcher follows one stream.
type watcher struct {
	*store
	*stream
	// delivered has, for each of the store's changes, the last delivery by any stream so far.
	delivered []receipt

	cursor            int                 // the index of the change that is likely to come next
	highest, progress delivery            // by revision
	last              map[string]delivery // the newest of each key
	lastEvent         time.Duration
	ended             bool

	// The rest is for a stream without revisions. Its maps have entries without revisions as their keys.
	events    []*event
	first     map[kv.Entry]*event
	inBatch   map[delivery]bool
	batched   map[*op]bool // whose batch has been checked
	unreached []*effect    // that it owes, and has neither delivered nor passed
}

type receipt struct {
	by *stream
	part
}

func (s *store) checkWatches(ctx context.Context) error {
	var delivered []receipt
	if len(s.streams) > 0 {
		delivered = make([]receipt, len(s.changes))
	}
	for _, watch := range s.streams {
		w := &watcher{store: s, stream: watch, delivered: delivered, last: map[string]delivery{}, first: map[kv.Entry]*event{}, inBatch: map[delivery]bool{}}
		for _, o := range watch.polls {
			if err := ctx.Err(); err != nil {
				return err
			}
			poll, _ := s.parser.Parse(o.Output) // learn has refused a malformed one
			for i, batch := range poll.Batches {
				w.receive(batch, part{o, i})
			}
			w.ended = w.ended || poll.Ended != ""
		}
		w.unrevisioned = w.unrevisioned || len(s.changes) == 0 && len(s.puts) > 0 && w.start == 0 // a stream without events cannot say
		if w.unrevisioned {
			w.hasUnrevisioned = true
			w.checkValues()
		} else {
			w.checkMissed()
		}
		w.checkCaughtUp()
	}
	return nil
}

// violation reports an anomaly of the stream. The text follows the name of the watch.
func (w *watcher) violation(name anomaly.Name, parts []part, format string, arguments ...any) {
	if w.wants(name) {
		w.report(name, w.named(w.opened)+" "+fmt.Sprintf(format, arguments...), append(parts, whole(w.opened))...)
	}
}

// evidence returns the batches of some deliveries, and the updates that their events report.
func (w *watcher) evidence(deliveries ...delivery) (parts []part) {
	for _, d := range deliveries {
		parts = append(parts, d.part)
		if by := w.updateOf(d.Entry); by != nil {
			parts = append(parts, whole(by.Operation))
		}
	}
	return parts
}

// updateOf returns the update that an event reports, or nil if that is not known.
func (w *watcher) updateOf(event kv.Entry) *op {
	if i, known := w.findChange(event.Key, event.Revision); known {
		return w.changes[i].by
	}
	if p := w.puts[event.Value]; !event.Deleted && p.key == event.Key {
		return p.by
	}
	return nil
}

func (w *watcher) receive(batch kv.Batch, in part) {
	for _, event := range batch.Events {
		d := delivery{event, in}
		w.lastEvent, w.hasEvents = in.Complete, true
		switch {
		case !kvop.Matches(w.query, event.Key):
			w.violation(anomaly.PhantomEvent, []part{in}, "delivered %s, which is not among its keys", kvop.EntryText(event))
		case event.Revision != 0 && event.Revision < min(w.start, w.owedFrom()):
			w.violation(anomaly.EarlyEvent, append(w.evidence(d), w.beginning), "starts at revision %d, but delivered %s", w.owedFrom(), kvop.EntryText(event))
		case w.unrevisioned:
			w.receiveValue(d)
		default:
			w.receiveChange(d)
		}
	}
	w.ended = w.ended || batch.Compacted != 0
	switch start, reached := min(w.start, w.owedFrom()), max(w.highest.Revision, w.progress.Revision); {
	case batch.Progress == 0:
	case batch.Progress < max(start-1, reached) && w.counts[anomaly.EarlyEvent] >= mostOfEach/2: // events matter more
	case batch.Progress < start-1:
		w.violation(anomaly.EarlyEvent, []part{in}, "starts at revision %d, but reported progress to %d, from which a client would resume too early", start, batch.Progress)
	case batch.Progress < reached:
		earlier := w.highest
		if w.progress.Revision > earlier.Revision {
			earlier = w.progress
		}
		w.violation(anomaly.EarlyEvent, append(w.evidence(earlier), in), "had reached revision %d, but reported progress to %d, from which a client would resume too early", reached, batch.Progress)
	case batch.Progress > w.progress.Revision:
		w.progress = delivery{kv.Entry{Revision: batch.Progress}, in}
	}
}

func (w *watcher) receiveChange(d delivery) {
	i, known := w.cursor, true
	if i >= len(w.changes) || w.changes[i].Entry != d.Entry {
		i, known = w.findChange(d.Key, d.Revision)
	}
	if !known {
		return // it has been reported as a phantom
	}
	previous := w.last[d.Key]
	switch earlier := w.delivered[i]; {
	case earlier.by == w.stream:
		w.violation(anomaly.DuplicateEvent, append(w.evidence(d), earlier.part), "delivered %s twice", kvop.EntryText(d.Entry))
		return
	case w.start == 0 && w.mayBeEarly(w.changes[i].by):
		w.delivered[i] = receipt{w.stream, d.part}
		return
	case d.Revision < previous.Revision:
		w.violation(anomaly.EventWentBack, w.evidence(previous, d), "delivered %s after the newer %s", kvop.EntryText(d.Entry), kvop.EntryText(previous.Entry))
	case d.Revision <= w.progress.Revision:
		w.violation(anomaly.EarlyProgress, w.evidence(w.progress, d), "reported progress to revision %d, and then delivered %s", w.progress.Revision, kvop.EntryText(d.Entry))
	case d.Revision < w.highest.Revision:
		w.violation(anomaly.EventOutOfOrder, w.evidence(w.highest, d), "delivered %s after %s", kvop.EntryText(d.Entry), kvop.EntryText(w.highest.Entry))
	case d.Revision == w.highest.Revision && d.part != w.highest.part:
		w.violation(anomaly.SplitTransaction, w.evidence(w.highest, d), "delivered %s and %s, of one transaction, in separate batches", kvop.EntryText(w.highest.Entry), kvop.EntryText(d.Entry))
	}
	w.delivered[i], w.cursor = receipt{w.stream, d.part}, i+1
	if d.Revision > previous.Revision {
		w.last[d.Key] = d
	}
	if d.Revision > w.highest.Revision {
		w.highest = d
	}
}

// owedFrom returns the revision from which the stream must deliver every change, or 0 if that is unknown. A watch
// from now may begin before the revision that it reports, but must then go on from there.
func (w *watcher) owedFrom() int64 {
	switch {
	case w.begins == 0 || w.claim.Allows(anomaly.EarlyEvent):
		return w.start
	case w.start == 0:
		return w.begins
	}
	return min(w.start, w.begins)
}

// owesSpan reports whether the stream's request and reply oblige it to deliver a change of one of its keys.
func (w *watcher) owesSpan(c span) bool {
	if w.start != 0 && c.revision != 0 {
		return c.revision >= w.start
	}
	return w.query.Revision == 0 && c.from > w.opened.Complete
}

// mayBeEarly reports whether the claim allows an event of an update at any place, because that may precede the watch.
// The update is nil if it is unknown.
func (w *watcher) mayBeEarly(update *op) bool {
	return w.claim.Allows(anomaly.EarlyEvent) && (update == nil || !w.owesSpan(update.span()))
}

// owes reports whether the stream must deliver a change.
func (w *watcher) owes(c change) bool {
	from := w.owedFrom()
	return kvop.Matches(w.query, c.Key) && (from != 0 && c.Revision >= from || c.by != nil && w.owesSpan(c.by.span()))
}

// owedEvidence returns the operations that show a change, and that the stream owes it.
func (w *watcher) owedEvidence(c change) []part {
	requested := w.start != 0 && c.Revision >= w.start
	if requested || c.by != nil && w.owesSpan(c.by.span()) {
		return c.evidence()
	}
	return append(c.evidence(), w.beginning)
}

// undelivered yields the changes up to a revision that the stream owes and has not delivered.
func (w *watcher) undelivered(through int64) func(func(change) bool) {
	return func(yield func(change) bool) {
		from := w.owedFrom()
		if w.start == 0 {
			from = min(cmp.Or(from, math.MaxInt64), w.reached(w.opened.Complete).position.revision())
		}
		for i, _ := w.findChange("", from); i < len(w.changes) && w.changes[i].Revision <= through; i++ {
			if c := w.changes[i]; w.delivered[i].by != w.stream && w.owes(c) && !yield(c) {
				return
			}
		}
	}
}

// overtaken names a change that never arrived, although a later one did. If the claim allows that order, the change
// may still have been on its way, unless the stream had fallen silent.
func (w *watcher) overtaken(bySameKey bool) anomaly.Name {
	switch {
	case w.isSilentSince(w.lastEvent):
		return anomaly.MissedEvent
	case bySameKey:
		return w.claim.Either(anomaly.MissedEvent, anomaly.EventWentBack)
	}
	return w.claim.Either(anomaly.MissedEvent, anomaly.EventOutOfOrder)
}

// checkMissed reports the first change of each kind that the stream has passed without delivering it.
func (w *watcher) checkMissed() {
	reported := map[anomaly.Name]bool{}
	for c := range w.undelivered(max(w.highest.Revision, w.progress.Revision)) {
		name := anomaly.MissedEvent
		switch {
		case c.Revision > w.highest.Revision:
			name = w.claim.Either(anomaly.EarlyProgress, anomaly.MissedEvent)
		case c.Revision == w.highest.Revision:
			name = w.claim.Either(anomaly.SplitTransaction, anomaly.MissedEvent)
		case c.Revision > w.progress.Revision:
			name = w.overtaken(w.last[c.Key].Revision > c.Revision)
		}
		if reported[name] || !w.wants(name) {
			continue
		}
		reported[name] = true
		later, what := w.progress, fmt.Sprint("reported progress to revision ", w.progress.Revision)
		if c.Revision <= w.highest.Revision {
			later = w.firstFrom(c.Revision)
			what = "delivered " + kvop.EntryText(later.Entry)
		}
		w.violation(name, append(w.owedEvidence(c), w.evidence(later)...), "%s, but never delivered %s or reported a compaction", what, kvop.EntryText(c.Entry))
	}
}

// firstFrom returns the stream's first event at a revision or later. There must be one.
func (w *watcher) firstFrom(revision int64) delivery {
	i, _ := w.findChange("", revision)
	for w.delivered[i].by != w.stream {
		i++
	}
	return delivery{w.changes[i].Entry, w.delivered[i].part}
}
