package keyvalues

import (
	"context"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/record/kvop"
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

	cursor            int      // the index of the change that is likely to come next
	highest, progress delivery // by revision
	last              map[string]delivery
	lastEvent         time.Duration
	values            map[int64]part // if the stream has no revisions
	ended             bool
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
		w := &watcher{store: s, stream: watch, delivered: delivered, last: map[string]delivery{}, values: map[int64]part{}}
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
		if w.unrevisioned {
			w.checkMissedValues()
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

func (w *watcher) receive(batch kv.Batch, in part) {
	for _, event := range batch.Events {
		d := delivery{event, in}
		w.lastEvent, w.hasEvents = in.Complete, true
		switch {
		case !kvop.Matches(w.query, event.Key):
			w.violation(anomaly.PhantomEvent, []part{in}, "delivered %s, which is not among its keys", kvop.EntryText(event))
		case event.Revision != 0 && event.Revision < w.start:
			w.violation(anomaly.EarlyEvent, []part{in}, "starts at revision %d, but delivered %s", w.start, kvop.EntryText(event))
		case w.unrevisioned:
			w.receiveValue(d)
		default:
			w.receiveChange(d)
		}
	}
	w.ended = w.ended || batch.Compacted != 0
	switch reached := max(w.highest.Revision, w.progress.Revision); {
	case batch.Progress == 0:
	case batch.Progress < max(w.start-1, reached) && w.counts[anomaly.EarlyEvent] >= mostOfEach/2: // events matter more
	case batch.Progress < w.start-1:
		w.violation(anomaly.EarlyEvent, []part{in}, "starts at revision %d, but reported progress to %d, from which a client would resume too early", w.start, batch.Progress)
	case batch.Progress < reached:
		earlier := w.highest
		if w.progress.Revision > earlier.Revision {
			earlier = w.progress
		}
		w.violation(anomaly.EarlyEvent, []part{earlier.part, in}, "had reached revision %d, but reported progress to %d, from which a client would resume too early", reached, batch.Progress)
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
		w.violation(anomaly.DuplicateEvent, []part{earlier.part, d.part}, "delivered %s twice", kvop.EntryText(d.Entry))
		w.last[d.Key] = d // a client that applies it again has gone back, until the rest is repeated too
		return
	case d.Revision < previous.Revision:
		w.violation(anomaly.EventWentBack, []part{previous.part, d.part}, "delivered %s after the newer %s", kvop.EntryText(d.Entry), kvop.EntryText(previous.Entry))
	case d.Revision <= w.progress.Revision:
		w.violation(anomaly.EarlyProgress, []part{w.progress.part, d.part}, "reported progress to revision %d, and then delivered %s", w.progress.Revision, kvop.EntryText(d.Entry))
	case d.Revision < w.highest.Revision:
		w.violation(anomaly.EventOutOfOrder, []part{w.highest.part, d.part}, "delivered %s after %s", kvop.EntryText(d.Entry), kvop.EntryText(w.highest.Entry))
	case d.Revision == w.highest.Revision && d.part != w.highest.part:
		w.violation(anomaly.SplitTransaction, []part{w.highest.part, d.part}, "delivered %s and %s, of one transaction, in separate batches", kvop.EntryText(w.highest.Entry), kvop.EntryText(d.Entry))
	}
	w.delivered[i], w.cursor, w.last[d.Key] = receipt{w.stream, d.part}, i+1, d
	if d.Revision > w.highest.Revision {
		w.highest = d
	}
}

// owes reports whether the stream must deliver a change. If its start is unknown, that holds for
// the updates that began after it was opened.
func (w *watcher) owes(c change) bool {
	switch {
	case !kvop.Matches(w.query, c.Key):
		return false
	case w.start != 0:
		return c.Revision >= w.start
	}
	return c.by != nil && c.by.Invoke > w.opened.Complete
}

// undelivered yields the changes up to a revision that the stream owes and has not delivered.
func (w *watcher) undelivered(through int64) func(func(change) bool) {
	return func(yield func(change) bool) {
		i, _ := w.findChange("", w.start)
		if w.start == 0 {
			i, _ = w.findChange("", w.reached(w.opened.Complete).position.revision())
		}
		for ; i < len(w.changes) && w.changes[i].Revision <= through; i++ {
			if c := w.changes[i]; w.delivered[i].by != w.stream && w.owes(c) && !yield(c) {
				return
			}
		}
	}
}

// checkMissed reports the first change of each kind that the stream has passed without delivering it.
func (w *watcher) checkMissed() {
	reported := map[anomaly.Name]bool{}
	for c := range w.undelivered(max(w.highest.Revision, w.progress.Revision)) {
		name, later := anomaly.MissedEvent, w.highest
		switch {
		case c.Revision > w.highest.Revision:
			name, later = anomaly.EarlyProgress, w.progress
		case c.Revision == w.highest.Revision:
			name = anomaly.SplitTransaction
		}
		if reported[name] || !w.wants(name) {
			continue
		}
		reported[name] = true
		what := fmt.Sprint("reported progress to revision ", later.Revision)
		if name != anomaly.EarlyProgress {
			later = w.firstFrom(c.Revision)
			what = "delivered " + kvop.EntryText(later.Entry)
		}
		w.violation(name, append(c.evidence(), later.part), "%s, but never delivered %s or reported a compaction", what, kvop.EntryText(c.Entry))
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

// precedes reports whether one update certainly came before another.
func precedes(a, b *op) bool {
	if a.revision != 0 && b.revision != 0 {
		return a.revision < b.revision
	}
	return a.Outcome == history.OK && a.Complete < b.Invoke
}

// receiveValue is for a stream without revisions, whose deletes look alike.
func (w *watcher) receiveValue(d delivery) {
	previous, seen := w.last[d.Key]
	w.last[d.Key] = d
	p := w.puts[d.Value]
	if d.Deleted || p.by == nil {
		return
	}
	if earlier, repeated := w.values[d.Value]; repeated {
		w.violation(anomaly.DuplicateEvent, []part{earlier, d.part}, "delivered %s twice", kvop.EntryText(d.Entry))
		return
	}
	w.values[d.Value] = d.part
	if newer := w.puts[previous.Value].by; seen && !previous.Deleted && newer != nil && precedes(p.by, newer) {
		w.violation(anomaly.EventWentBack, []part{whole(p.by.Operation), whole(newer.Operation), previous.part, d.part},
			"delivered %s after the newer %s", kvop.EntryText(d.Entry), kvop.EntryText(previous.Entry))
	}
}

// checkMissedValues reports the first put that a stream without revisions has skipped.
func (w *watcher) checkMissedValues() {
	for _, o := range w.ops[w.firstInvokedAfter(w.opened.Complete):] {
		if o.Invoke > w.lastEvent || !w.wants(anomaly.MissedEvent) {
			return
		}
		for _, step := range o.branch(o.succeeded) {
			later, seen := w.last[step.Key]
			_, delivered := w.values[step.Value]
			if newer := w.puts[later.Value].by; step.Kind == kv.Put && o.decided && o.revision >= w.start && seen && !later.Deleted && !delivered && newer != nil && precedes(o, newer) {
				w.violation(anomaly.MissedEvent, []part{whole(o.Operation), whole(newer.Operation), later.part},
					"delivered %s without the earlier value %d", kvop.EntryText(later.Entry), step.Value)
				return
			}
		}
	}
}
