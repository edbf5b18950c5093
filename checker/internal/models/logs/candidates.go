package logs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// candidates are all that is wrong, by when it showed; what one read misses in the same way
// is one.
func (l *log) candidates() []model.Candidate {
	all := slices.Concat(l.missed(), l.phantoms(), l.atOdds(), l.wentBack(), l.gaps())
	slices.SortStableFunc(all, func(a, b model.Candidate) int { return cmp.Compare(a.First, b.First) })
	return all
}

// candidate is about one or two entries. Its reads are restricted to these: if the whole is
// linearizable, then so is the part that is about these. The first operation told is the one
// at fault.
func (l *log) candidate(name anomaly.Name, told []*history.Operation, text func(sentence.Teller) string, about ...*entry) model.Candidate {
	c := model.Candidate{Anomaly: name, Key: l.key, Told: told, Text: text, During: sentence.SpanOf(told...), Nodes: sentence.Nodes(told...)}
	operations := slices.Clone(told)
	for _, e := range about {
		c.Elements = append(c.Elements, e.value)
		operations = append(operations, e.known, e.append)
	}
	c.Elements = slices.Compact(c.Elements)
	witnessed := xslices.DistinctPointers(operations...)
	slices.SortStableFunc(witnessed, func(a, b *history.Operation) int { return cmp.Compare(a.Invoke, b.Invoke) })
	for _, o := range witnessed {
		c.Abridge(o, restricted(*o, about))
	}
	return model.ByWitness[contents](c, func(witness []history.Operation) []step { return stepsOf(witness, c.Omissions, about) })
}

// stepsOf returns the steps of a witness that is about some entries. A read that returned as many
// entries as it asked for says nothing about those after its last.
func stepsOf(witness []history.Operation, omissions []anomaly.Omission, about []*entry) (steps []step) {
	omitted := map[int]int{}
	for _, gap := range omissions {
		omitted[gap.Operation] += gap.Count
	}
	for i := range witness {
		s := step{Operation: &witness[i], about: about}
		if s.Kind == history.ReadLog {
			if s.limit = s.Input.At(1); int64((s.Output.Len()+omitted[i])/2) >= s.limit {
				s.limit = int64(s.Output.Len() / 2)
			}
		}
		steps = append(steps, s)
	}
	return steps
}

// restricted is an operation whose output has no other entries than these.
func restricted(o history.Operation, to []*entry) history.Operation {
	if o.Kind != history.ReadLog {
		return o
	}
	var shown []int64
	for pair := range slices.Chunk(o.Output.Ints(), 2) {
		if slices.ContainsFunc(to, func(e *entry) bool { return pair[0] == e.offset && pair[1] == e.value }) {
			shown = append(shown, pair...)
		}
	}
	o.Output = history.Ints(shown...)
	return o
}

// contents says which of a candidate's entries, two at most, a log holds.
type contents [2]bool

// A step is an operation of a witness about some entries.
type step struct {
	*history.Operation
	about []*entry
	limit int64 // how many of those a read returns at most
}

// Interval implements court.Transition.
func (s step) Interval() (call, ret time.Duration) { return s.Invoke, model.Returns(s.Operation) }

// Apply implements court.Transition.
func (s step) Apply(held contents) (contents, bool) {
	if s.Kind == history.Append {
		return s.appended(held)
	}
	var want []int64
	for i, e := range s.about {
		if held[i] && e.offset >= s.Input.At(0) && int64(len(want)/2) < s.limit {
			want = append(want, e.offset, e.value)
		}
	}
	return held, slices.Equal(want, s.Output.Ints())
}

// appended puts the entry behind all that are held. An append of unknown outcome may have
// had no effect, and if it had one, then at the offset that others saw.
func (s step) appended(held contents) (contents, bool) {
	at := slices.IndexFunc(s.about, func(e *entry) bool {
		return e.value == s.Input.At(0) && (s.Outcome == history.Info || e.offset == s.Output.At(0))
	})
	if at < 0 {
		return held, true
	}
	for i, e := range s.about {
		if held[i] && e.offset >= s.about[at].offset {
			return held, s.Outcome == history.Info
		}
	}
	held[at] = true
	return held, true
}

// missed tells of entries that reads had to show. What is lost is told of the last read that
// misses it, what is only late of the first.
func (l *log) missed() []model.Candidate {
	type wrong struct {
		anomaly anomaly.Name
		read    *history.Operation
	}
	var order []wrong
	alike := map[wrong][]*entry{}
	add := func(name anomaly.Name, read *history.Operation, e *entry) {
		w := wrong{name, read}
		if alike[w] == nil {
			order = append(order, w)
		}
		alike[w] = append(alike[w], e)
	}
	var all []model.Candidate
	for _, e := range l.entries {
		if e.fate == lost {
			add(anomaly.LostCommit, e.missed, e)
		}
		if e.missedFirst != nil && e.staleFor(e.missedFirst) {
			add(anomaly.StaleRead, e.missedFirst, e)
		}
		if e.passed != nil {
			all = append(all, l.passed(e))
		}
	}
	for _, w := range order {
		all = append(all, l.miss(w.anomaly, w.read, alike[w]))
	}
	return all
}

// miss is of a read that misses so many entries, the first of which is told.
func (l *log) miss(name anomaly.Name, read *history.Operation, missed []*entry) model.Candidate {
	e := missed[0]
	about := []*entry{e}
	if behind := l.lastOf(read); behind != nil && behind.offset > e.offset {
		about = append(about, behind) // or a read that did not come to the end need not show it
	}
	c := l.candidate(name, []*history.Operation{read, e.known}, func(t sentence.Teller) string {
		t.Elements = []int64{e.value}
		text := t.Stale(read, e.known)
		if name == anomaly.LostCommit {
			text = t.Lost(read, e.known, "the entry") + t.Dirty(e.append)
		}
		if more := len(missed) - 1; more > 0 {
			text += fmt.Sprintf("; the read also missed %d more", more)
		}
		return text
	}, about...)
	if name == anomaly.LostCommit { // any node may have held it
		c.Nodes = nil
		c.First = e.missedFirst.Complete
	}
	return c
}

// lastOf is the last entry that a read shows; nil if there is none.
func (l *log) lastOf(read *history.Operation) *entry {
	n := read.Output.Len()
	if n == 0 {
		return nil
	}
	return l.entry(read.Output.At(n-2), read.Output.At(n-1))
}

// entry is one that somebody was told.
func (l *log) entry(offset, value int64) *entry {
	i, _ := slices.BinarySearchFunc(l.entries, [2]int64{offset, value}, func(e *entry, at [2]int64) int {
		return cmp.Or(cmp.Compare(e.offset, at[0]), cmp.Compare(e.value, at[1]))
	})
	return l.entries[i]
}

// passed tells of a read that shows what is behind an entry, and not the entry.
func (l *log) passed(e *entry) model.Candidate {
	read, behind := e.passed.Operation, l.lastOf(e.passed.Operation)
	return l.candidate(anomaly.StaleRead, []*history.Operation{read, e.known}, func(t sentence.Teller) string {
		return fmt.Sprintf("%s, although the missing %d is at offset %d, before offset %d", t.Dated(read), e.value, e.offset, behind.offset)
	}, e, behind)
}

// phantoms tells of reads of what had not been appended.
func (l *log) phantoms() []model.Candidate {
	var all []model.Candidate
	for _, e := range l.entries {
		if e.append == nil || e.known.Complete < e.append.Invoke {
			all = append(all, l.candidate(anomaly.PhantomRead, []*history.Operation{e.known}, func(t sentence.Teller) string {
				return t.Phantom(e.known, e.append)
			}, e))
		}
	}
	return all
}

// atOdds tells of two values at one offset, and of one value at two.
func (l *log) atOdds() []model.Candidate {
	var all []model.Candidate
	first := map[int64]*entry{} // by value
	for i, e := range l.entries {
		if i > 0 && l.entries[i-1].offset == e.offset {
			all = append(all, l.odd(anomaly.OffsetReused, fmt.Sprintf("offset %d has two values", e.offset), l.entries[i-1], e))
		}
		if other := first[e.value]; other != nil {
			all = append(all, l.odd(anomaly.AppendedTwice, fmt.Sprintf("%d appears at offsets %d and %d", e.value, other.offset, e.offset), other, e))
		} else {
			first[e.value] = e
		}
	}
	return all
}

// odd is of two entries that cannot both be.
func (l *log) odd(name anomaly.Name, what string, a, b *entry) model.Candidate {
	early, late := a.known, b.known
	if late.Complete < early.Complete {
		early, late = late, early
	}
	return l.candidate(name, []*history.Operation{late, early}, func(t sentence.Teller) string {
		if early == late {
			return t.Dated(late) + ": " + what
		}
		return fmt.Sprintf("%s, and %s: %s", t.Dated(early), t.Dated(late), what)
	}, a, b)
}

// wentBack tells of appends that got a smaller offset than an entry that had been known.
func (l *log) wentBack() []model.Candidate {
	byTime := slices.Clone(l.entries)
	slices.SortStableFunc(byTime, func(a, b *entry) int { return cmp.Compare(a.known.Complete, b.known.Complete) })
	greatest := make([]*entry, len(byTime)) // offset up to here
	for i, e := range byTime {
		greatest[i] = e
		if i > 0 && greatest[i-1].offset > e.offset {
			greatest[i] = greatest[i-1]
		}
	}
	var all []model.Candidate
	for _, e := range l.entries {
		if e.append == nil {
			continue
		}
		before, _ := slices.BinarySearchFunc(byTime, e.append.Invoke, func(e *entry, t time.Duration) int { return cmp.Compare(e.known.Complete, t) })
		if before == 0 || greatest[before-1].offset <= e.offset {
			continue
		}
		earlier := greatest[before-1]
		all = append(all, l.candidate(anomaly.OffsetWentBack, []*history.Operation{e.append, earlier.known}, func(t sentence.Teller) string {
			return fmt.Sprintf("%s%s%s: the offset went back from %d to %d", t.Dated(e.append), t.After(e.append.Invoke-earlier.known.Complete),
				t.Had(earlier.known), earlier.offset, e.offset)
		}, e, earlier))
	}
	return all
}

// gaps tells of reads that show entries on both sides of offsets that have none.
func (l *log) gaps() []model.Candidate {
	var all []model.Candidate
	between := map[int64]bool{} // by the entry before it, of which is told
	for i, e := range l.entries {
		between[e.offset] = i+1 < len(l.entries) && l.entries[i+1].offset > e.offset+1
	}
	for _, r := range l.reads {
		for i := 1; i < r.len(); i++ {
			before, _ := r.at(i - 1)
			if after, _ := r.at(i); between[before] && after > before+1 {
				between[before] = false
				all = append(all, l.gap(r, i))
			}
		}
	}
	return all
}

func (l *log) gap(r *read, after int) model.Candidate {
	from, a := r.at(after - 1)
	to, b := r.at(after)
	c := l.candidate(anomaly.Gap, []*history.Operation{r.Operation}, func(t sentence.Teller) string {
		return fmt.Sprintf("%s, at offsets %d and %d with no entry between them", t.Dated(r.Operation), from, to)
	}, l.entry(from, a), l.entry(to, b))
	c.Explained = func(ctx context.Context, memory *court.Memory) (bool, error) {
		return court.Linearizable[int64](ctx, memory, []neighbours{{r.Operation, from, to}})
	}
	return c
}

// Neighbours are the offsets of two entries of a read with none between them. The state is
// how far the log has come.
type neighbours struct {
	*history.Operation
	before, after int64
}

// Interval implements court.Transition.
func (n neighbours) Interval() (call, ret time.Duration) { return n.Invoke, n.Complete }

// Apply implements court.Transition.
func (n neighbours) Apply(int64) (int64, bool) { return n.after, n.after == n.before+1 }
