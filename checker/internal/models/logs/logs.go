// Package logs decides histories of logs to which clients append, in about as many steps as
// entries were read or missed.
//
// # Is it linearizable?
//
// An append puts its value behind all others, at a greater offset. A read from an offset on
// returns the first entries there, at most so many; fewer say that it came to the end. So
// offsets tell the only possible order: of two appends, the one with the smaller offset came
// first, and a read came after the last entry that it shows and, if it came to the end,
// before the next one.
//
// An entry is an offset with its value, as an append was told or a read has shown. An
// append of unknown outcome that no read shows may be left out. Then a history is
// linearizable iff
//
//   - each offset has one value, and each value one offset and an append that did not fail
//     and was invoked before anybody saw it,
//   - no append got a smaller offset than an entry that was known before it was invoked,
//   - no read misses an entry that it had to show: from its first offset on, one that stands
//     before another that it shows and, if the read came to the end, one that was known
//     before the read was invoked.
//
// For if one operation returns before another is invoked that must come earlier in that
// order, then, looking at what the two are, this is one of these. Besides, a log has no
// gaps: no read shows entries on both sides of an offset that has none.
package logs

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// Decide judges a history of logs.
func Decide(ctx context.Context, run *history.Run, budget court.Budget) (*model.Answer, *counts.Log) {
	answer, count := model.NewAnswer(), &counts.Log{}
	final := model.FinalBegins(run)
	var staleReads []*history.Operation
	answer.EachKey(ctx, run, budget, "log", func(ctx context.Context, memory *court.Memory, key string, operations []*history.Operation) (model.Confirmed, error) {
		answer.Decided(model.Polynomial, "values are appended once", key)
		l, err := newLog(key, operations)
		if err == nil {
			err = l.follow(ctx, final, loss.EndingOf(run, account.Rules{}, operations))
		}
		if err != nil {
			return model.Confirmed{}, err
		}
		staleReads = append(staleReads, l.staleReads()...)
		for _, e := range l.entries {
			if e.fate == lost {
				answer.Lost.Add(model.LossOf(e.append, e.known.Complete))
			}
		}
		candidates := l.candidates()
		l.count(count, candidates)
		return model.Confirm(ctx, memory, candidates)
	})
	answer.StaleReads = counts.Bounds{Certain: len(staleReads), Possible: len(staleReads)}
	sides := statistics.SidesOf(run)
	answer.Majority.StaleReads, answer.Minority.StaleReads = sides.Count(slices.Values(staleReads))
	return answer, count
}

// A log is the history of one.
type log struct {
	key     string
	appends map[int64]*history.Operation // that did not fail, by value
	entries []*entry                     // by offset
	reads   []*read                      // acknowledged, by invocation
	// soonest is, for each of entries, when it or one behind it was known first.
	soonest []time.Duration
}

// An entry is a value where it stands, as somebody was told.
type entry struct {
	offset, value int64
	append        *history.Operation // that did not fail; nil if there is none
	known         *history.Operation // that told first
	shown         time.Duration      // the completion of the last read that shows it
	// missedFirst and missed are the first and the last read, by invocation, that were
	// invoked once it was known, had to show it, and do not.
	missedFirst, missed *history.Operation
	passed              *read // the first that shows what is behind it, and not yet what became known later
	fate                fate
}

type fate int

const (
	fine fate = iota
	lost
	stale
)

// A read is one acknowledged read of a log.
type read struct {
	*history.Operation
	from, last int64 // the first offset asked for, the last one shown; before from if there is none
	ended      bool  // it came to the end
}

func (r *read) len() int                       { return r.Output.Len() / 2 }
func (r *read) at(i int) (offset, value int64) { return r.Output.At(2 * i), r.Output.At(2*i + 1) }

// newLog indexes operations, which are ordered by invocation, or says why they cannot be
// judged.
func newLog(key string, operations []*history.Operation) (*log, error) {
	l := &log{key: key, appends: map[int64]*history.Operation{}}
	known := map[[2]int64]*entry{}
	tell := func(offset, value int64, by *history.Operation) *entry {
		e := known[[2]int64{offset, value}]
		if e == nil {
			e = &entry{offset: offset, value: value, shown: -history.Never}
			known[[2]int64{offset, value}] = e
			l.entries = append(l.entries, e)
		}
		if e.known == nil || by.Complete < e.known.Complete {
			e.known = by
		}
		return e
	}
	for _, o := range operations {
		switch {
		case o.Kind == history.Append && o.Outcome != history.Fail:
			value := o.Input.At(0)
			if earlier := l.appends[value]; earlier != nil {
				return nil, court.Reason(fmt.Sprintf("%d is appended twice, at %s and at %s; the log checker needs unique values",
					value, timespan.InSeconds(earlier.Invoke), timespan.InSeconds(o.Invoke)))
			}
			l.appends[value] = o
			if o.Outcome == history.OK && o.Output.Len() == 0 {
				return nil, court.Reason(fmt.Sprintf("p%d's append was acknowledged at %s without an offset; the client must return the offset it received", o.Process, timespan.InSeconds(o.Complete)))
			}
			if o.Outcome == history.OK {
				tell(o.Output.At(0), value, o)
			}
		case o.Kind == history.ReadLog && o.Outcome == history.OK:
			r, err := newRead(o)
			if err != nil {
				return nil, err
			}
			l.reads = append(l.reads, r)
			for i := range r.len() {
				offset, value := r.at(i)
				e := tell(offset, value, o)
				e.shown = max(e.shown, o.Complete)
			}
		}
	}
	slices.SortFunc(l.entries, func(a, b *entry) int { return cmp.Or(cmp.Compare(a.offset, b.offset), cmp.Compare(a.value, b.value)) })
	l.soonest = make([]time.Duration, len(l.entries))
	soonest := history.Never
	for i, e := range slices.Backward(l.entries) {
		e.append = l.appends[e.value]
		soonest = min(soonest, e.known.Complete)
		l.soonest[i] = soonest
	}
	return l, nil
}

func newRead(o *history.Operation) (*read, error) {
	r := &read{Operation: o, from: o.Input.At(0)}
	r.last = r.from - 1
	r.ended = int64(r.len()) < o.Input.At(1)
	ordered := o.Output.Len()%2 == 0 && r.last < r.from // else there is no offset before
	for i := 0; i < r.len() && ordered; i++ {
		offset, _ := r.at(i)
		ordered = offset > r.last
		r.last = offset
	}
	if !ordered {
		return nil, court.Reason(fmt.Sprintf("p%d's read at %s did not return entries in order starting at offset %d; the client must return [offset, value, …]",
			o.Process, timespan.InSeconds(o.Complete), r.from))
	}
	return r, nil
}

// missing are the entries that a read had to show and does not, by offset.
func (l *log) missing(r *read) iter.Seq[*entry] {
	return func(yield func(*entry) bool) {
		first, _ := slices.BinarySearchFunc(l.entries, r.from, func(e *entry, from int64) int { return cmp.Compare(e.offset, from) })
		shown := 0
		for i, e := range l.entries[first:] {
			if e.offset > r.last && (!r.ended || l.soonest[first+i] >= r.Invoke) {
				return
			}
			if e.append == nil {
				continue // nobody had to show it
			}
			for shown < r.len() && r.Output.At(2*shown) < e.offset {
				shown++
			}
			if shown < r.len() && r.Output.At(2*shown) == e.offset && (r.Output.At(2*shown+1) == e.value || !e.before(r)) {
				continue // of two values at one offset, one that came later is not missed
			}
			if (e.offset < r.last || e.before(r)) && !yield(e) {
				return
			}
		}
	}
}

// before: the entry was known when the read was invoked.
func (e *entry) before(r *read) bool { return e.known.Complete < r.Invoke }

// follow tells what became of each entry; final is as model.FinalBegins returns it.
func (l *log) follow(ctx context.Context, final time.Duration, end *loss.Ending) error {
	for _, r := range l.reads {
		if err := ctx.Err(); err != nil {
			return err
		}
		for e := range l.missing(r) {
			if !e.before(r) {
				e.passed = cmp.Or(e.passed, r)
				continue
			}
			e.missed = r.Operation
			e.missedFirst = cmp.Or(e.missedFirst, r.Operation)
		}
	}
	for _, e := range l.entries {
		switch {
		case e.missed == nil:
		case final != history.Never && e.missed.Complete < final: // nobody looked there in the end
			e.fate = stale
		case end.Gone(e.append, e.missed, e.shown):
			e.fate = lost
		default:
			e.fate = stale
		}
	}
	return nil
}

// staleFor: the read, which misses the entry, is stale for it: others that completed after
// the read was invoked know it.
func (e *entry) staleFor(read *history.Operation) bool {
	return e.fate != lost || max(e.shown, e.known.Complete) >= read.Invoke
}

func (l *log) staleReads() []*history.Operation {
	var all []*history.Operation
	for _, r := range l.reads {
		for e := range l.missing(r) {
			if e.staleFor(r.Operation) {
				all = append(all, r.Operation)
				break
			}
		}
	}
	return all
}

// count adds the log to the counts.
func (l *log) count(c *counts.Log, candidates []model.Candidate) {
	shown := map[int64]bool{} // values
	for _, e := range l.entries {
		shown[e.value] = true
		switch e.fate {
		case lost:
			c.Lost++
		case stale:
			c.Stale++
		}
	}
	for value, o := range l.appends {
		if o.Outcome == history.OK {
			c.Acknowledged++
		} else if shown[value] {
			c.Recovered++
		}
	}
	for _, candidate := range candidates {
		switch candidate.Anomaly {
		case anomaly.OffsetReused:
			c.Reused++
		case anomaly.AppendedTwice:
			c.Twice++
		case anomaly.OffsetWentBack:
			c.WentBack++
		case anomaly.Gap:
			c.Gaps++
		case anomaly.PhantomRead:
			c.Unexpected++
		}
	}
}
