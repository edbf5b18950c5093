package keyvalues

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// A change is a put or an effective delete whose revision is known.
type change struct {
	kv.Entry
	by *op // nil for a delete that only an event has shown
	// seen is the first poll with the event of such a delete.
	seen part
}

func (c change) evidence() []part {
	switch {
	case c.by == nil:
		return []part{c.seen}
	case c.by.reported:
		return []part{whole(c.by.Operation)}
	}
	return []part{whole(c.by.Operation), c.by.revealer}
}

func compareEntries(a, b kv.Entry) int {
	return cmp.Or(cmp.Compare(a.Revision, b.Revision), cmp.Compare(a.Key, b.Key))
}

// learn matches every entry and event with its update, and lists the known changes.
func (s *store) learn(ctx context.Context) error {
	for _, o := range s.ops {
		for i, result := range o.results {
			for _, entry := range result.Entries {
				o.refuted = !s.observe(entry, whole(o.Operation), anomaly.PhantomRead) || o.refuted
			}
			step := o.branch(o.succeeded)[i]
			if name, text := s.misfit(step, result); name != "" && kvop.IsRead(step) && !o.refuted {
				o.refuted = true
				s.report(name, s.named(o.Operation)+" "+text, whole(o.Operation))
			}
		}
	}
	deletes := map[kv.Entry]part{}
	for _, watch := range s.streams {
		for _, o := range watch.polls {
			if err := ctx.Err(); err != nil {
				return err
			}
			if err := s.learnFromPoll(watch, o, deletes); err != nil {
				return court.Reason(fmt.Sprintf("p%d's events at %s cannot be checked: %v", o.Process, timespan.InSeconds(o.Invoke), err))
			}
		}
	}
	s.listChanges(deletes)
	return nil
}

func (s *store) learnFromPoll(watch *stream, o *history.Operation, deletes map[kv.Entry]part) error {
	poll, err := s.parser.Parse(o.Output)
	if err != nil {
		return err
	}
	latest := point{time: o.Complete}
	for i, batch := range poll.Batches {
		if !watch.begun && watch.start == 0 && batch.Progress != 0 {
			watch.begun, watch.begins = true, batch.Progress+1
			watch.beginning = part{o, i}
		}
		for _, event := range batch.Events {
			watch.unrevisioned = watch.unrevisioned || event.Revision == 0
			if !watch.begun && watch.query.Revision == 0 && event.Revision != 0 {
				// A server may report its revision after it has registered the watch, as etcd does.
				watch.begins, watch.beginning = event.Revision, part{o, i}
			}
			watch.begun = true
			if !event.Deleted {
				if !s.observe(event, part{o, i}, anomaly.PhantomEvent) {
					continue
				}
			} else if first, seen := deletes[event]; !seen || o.Complete < first.Complete {
				deletes[event] = part{o, i}
			}
			if position := updateAt(event.Revision); position > latest.position {
				latest.position, latest.part = position, part{o, i}
			}
		}
	}
	if latest.position > 0 {
		s.completed = append(s.completed, latest)
	}
	return nil
}

// observe takes note of an entry or an event with a value, and reports whether an update explains it.
func (s *store) observe(e kv.Entry, observer part, phantom anomaly.Name) bool {
	p := s.puts[e.Value]
	o := p.by
	var problem string
	switch {
	case o == nil || p.key != e.Key:
		o, problem = &op{}, "no client put that value there"
	case o.Outcome == history.Fail:
		problem = "the update that would have put it had failed"
	case observer.Complete < o.Invoke:
		problem = "the update that puts it had not begun"
	case o.decided && o.succeeded != p.succeeded:
		problem = "the transaction that would have put it took its other branch"
	case e.Revision != 0 && o.revision != 0 && e.Revision != o.revision:
		problem = fmt.Sprintf("that value was put at revision %d", o.revision)
		if phantom == anomaly.PhantomRead {
			phantom = anomaly.WrongResult
		}
	default:
		reveals := o.revision == 0 && e.Revision != 0
		showsAsMuch := e.Revision != 0 || o.revision == 0
		isFirst := o.revealer.Operation == nil || observer.Complete < o.revealer.Complete
		if reveals || !o.reported && showsAsMuch && isFirst {
			o.revealer = observer
		}
		o.decided, o.succeeded, o.revision = true, p.succeeded, cmp.Or(o.revision, e.Revision)
		return true
	}
	if s.wants(phantom) {
		text := fmt.Sprintf("%s returned %s, but %s", s.named(observer.Operation), kvop.EntryText(e), problem)
		s.report(phantom, text, observer, whole(o.Operation), o.revealer)
	}
	return false
}

// listChanges takes the delete events with the first poll of each.
func (s *store) listChanges(events map[kv.Entry]part) {
	s.changes = make([]change, 0, len(s.ops))
	for _, o := range s.ops {
		for _, succeeded := range []bool{true, false} {
			for i, step := range o.branch(succeeded) {
				switch {
				case kvop.IsRead(step) || o.decided && succeeded != o.succeeded:
				case o.revision != 0 && o.changes(i):
					entry := kv.Entry{Key: step.Key, Value: step.Value, Revision: o.revision, Deleted: step.Kind == kv.Delete}
					s.changes = append(s.changes, change{Entry: entry, by: o})
					if first, seen := events[entry]; entry.Deleted && seen && first.Complete >= o.Invoke {
						delete(events, entry)
					}
				}
				if step.Kind == kv.Delete && (!o.decided || succeeded == o.succeeded && (o.results == nil || o.results[i].Count != 0)) {
					s.deleters[step.Key] = append(s.deleters[step.Key], o)
				}
			}
		}
	}
	unexplained := make([]change, 0, len(events))
	for event, first := range events {
		unexplained = append(unexplained, change{Entry: event, seen: first})
	}
	slices.SortFunc(unexplained, func(a, b change) int { return compareEntries(a.Entry, b.Entry) })
	for _, c := range unexplained {
		possible := func(o *op) bool {
			return o.Invoke <= c.seen.Complete && (o.revision == 0 || c.Revision == 0 || o.revision == c.Revision)
		}
		if !slices.ContainsFunc(s.deleters[c.Key], possible) {
			s.reportPhantomDelete(c)
		} else if c.Revision != 0 {
			s.changes = append(s.changes, c)
		}
	}
	slices.SortStableFunc(s.changes, func(a, b change) int { return compareEntries(a.Entry, b.Entry) })
}

func (s *store) reportPhantomDelete(c change) {
	s.report(anomaly.PhantomEvent, fmt.Sprintf("%s returned %s, but no client can have deleted the key then", s.named(c.seen.Operation), kvop.EntryText(c.Entry)), c.seen)
}

// findChange returns the index of the change of a key at a revision.
func (s *store) findChange(key string, revision int64) (int, bool) {
	return slices.BinarySearchFunc(s.changes, kv.Entry{Key: key, Revision: revision}, func(c change, e kv.Entry) int { return compareEntries(c.Entry, e) })
}

// checkRevisions reports updates that share a revision.
func (s *store) checkRevisions() {
	var previous change
	for _, c := range s.changes {
		if c.by == nil {
			continue
		}
		if c.Revision == previous.Revision && c.by != previous.by && s.wants(anomaly.RevisionReused) {
			text := fmt.Sprintf("%s and %s both have revision %d, so one was rolled back or the nodes have diverged",
				s.named(previous.by.Operation), s.named(c.by.Operation), c.Revision)
			s.report(anomaly.RevisionReused, text, slices.Concat(previous.evidence(), c.evidence())...)
		}
		previous = c
	}
}
