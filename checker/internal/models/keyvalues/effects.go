package keyvalues

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A span contains the moment at which a change happened.
type span struct {
	from, until time.Duration
	revision    int64 // 0 if unknown
}

// precedes reports whether one change certainly happened before another.
func (a span) precedes(b span) bool {
	if a.revision != 0 && b.revision != 0 {
		return a.revision < b.revision
	}
	return a.until < b.from
}

func (a span) overlaps(b span) bool { return a.from <= b.until && b.from <= a.until }

// span ends when the op was acknowledged or first seen.
func (o *op) span() span {
	s := span{o.Invoke, history.Never, o.revision}
	if o.Outcome == history.OK {
		s.until = o.Complete
	}
	if o.revealer.Operation != nil {
		s.until = min(s.until, o.revealer.Complete)
	}
	return s
}

// spanEvidence returns the operations that show the op's span. The op may be nil.
func (o *op) spanEvidence() []part {
	switch {
	case o == nil:
		return nil
	case o.Outcome == history.OK && o.span().until == o.Complete:
		return []part{whole(o.Operation)}
	}
	return []part{whole(o.Operation), o.revealer}
}

// An effect is a change that certainly happened, whether or not its revision is known.
type effect struct {
	kv.Entry // without a revision
	span
	by *op
	// removed is set if by has only shown the key to be absent after this put. Some delete must have come between them.
	removed *effect
	remover *op // the first that can have been that delete
}

func (e *effect) evidence() []part {
	if e.removed == nil {
		return e.by.spanEvidence()
	}
	return slices.Concat(e.removed.evidence(), e.remover.spanEvidence(), e.by.spanEvidence())
}

// listEffects finds the effects, and the last op that saw each value.
func (s *store) listEffects() {
	s.lastSeen = map[int64]*op{}
	readsAreCurrent := !s.claim.Allows(anomaly.StaleRead) && !s.claim.Allows(anomaly.LostCommit)
	puts := map[string][]*effect{} // since the last one that is known to have been removed
	for _, o := range s.ops {
		if !o.decided || o.onlyReads() && !readsAreCurrent {
			continue
		}
		for _, e := range s.observations(o) {
			if !e.Deleted {
				s.lastSeen[e.Value] = o
				continue
			}
			for i, put := range slices.Backward(puts[e.Key]) {
				if put.until < o.Invoke {
					s.addRemoval(put, o)
					puts[e.Key] = puts[e.Key][i+1:]
					break
				}
			}
		}
		for i, step := range o.branch(o.succeeded) {
			if !o.changes(i) {
				continue
			}
			e := &effect{Entry: stepEntry(step), span: o.span(), by: o}
			s.effects = append(s.effects, e)
			if e.Deleted {
				puts[e.Key] = slices.DeleteFunc(puts[e.Key], func(put *effect) bool { return put.until < o.Invoke })
			} else {
				puts[e.Key] = append(puts[e.Key], e)
			}
		}
	}
	slices.SortStableFunc(s.effects, func(a, b *effect) int { return cmp.Compare(a.from, b.from) })
}

func stepEntry(step kv.Step) kv.Entry {
	return kv.Entry{Key: step.Key, Value: step.Value, Deleted: step.Kind == kv.Delete}
}

// observations returns what a decided op shows of keys, apart from its certain changes.
func (s *store) observations(o *op) (seen []kv.Entry) {
	for _, c := range o.If {
		if o.succeeded && c.Test != kv.HasRevision {
			seen = append(seen, kv.Entry{Key: c.Key, Value: c.Operand, Deleted: c.Test == kv.IsAbsent})
		}
	}
	for i, result := range o.results {
		switch step := o.branch(o.succeeded)[i]; {
		case step.Kind == kv.Delete && !o.changes(i):
			seen = append(seen, stepEntry(step))
		case kvop.IsRead(step) && step.Revision == 0 && !o.isUpdate():
			for _, key := range s.matching(step.Query) {
				if covers(step.Query, result, key) {
					seen = append(seen, entryOf(result, key))
				}
			}
		}
	}
	return seen
}

// entryOf returns what a read says of a key that it covers.
func entryOf(result kv.Result, key string) kv.Entry {
	if i := slices.IndexFunc(result.Entries, func(e kv.Entry) bool { return e.Key == key }); i >= 0 {
		return result.Entries[i]
	}
	return kv.Entry{Key: key, Deleted: true}
}

// addRemoval adds the delete that must lie between a put and an op that found its key absent. If there can be none,
// the fault is not the watches'.
func (s *store) addRemoval(put *effect, absent *op) {
	between := span{from: put.from, until: absent.span().until}
	if first := xslices.Find(s.deleters[put.Key], func(o *op) bool { return o.span().overlaps(between) }); first != nil {
		between.from = max(between.from, first.Invoke)
		s.effects = append(s.effects, &effect{Entry: kv.Entry{Key: put.Key, Deleted: true}, span: between, by: absent, removed: put, remover: first})
	}
}
