// Package sets decides histories of sets, by what becomes of each element. Those that are
// removed or added again are checked apart from the rest, which is a set that only grows.
//
// # Is it linearizable?
//
// Following elements alone is not enough: two reads may each miss what the other
// shows. A history of a growing set is linearizable iff no element is
// unexpected, the reads are a chain by inclusion, and real time agrees with the
// only possible order: each read after the smaller ones, each add between the
// last read without its element and the first with it. If an operation returns
// before another is called that must come earlier in this order, then, looking
// at what the two are, some element is lost, stale or unexpected, or else both
// are adds, and a read shows the later element without the earlier.
package sets

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// maxNamed bounds the elements of a sort that the counts name.
const maxNamed = 100

// Decide judges a history of sets.
func Decide(ctx context.Context, run *history.Run, budget court.Budget) (*model.Answer, *counts.Set) {
	answer, set := model.NewAnswer(), &counts.Set{}
	var delays []time.Duration
	var staleReads []*history.Operation
	atOdds := 0 // sets of which a read was stale, nobody knows which
	answer.EachKey(ctx, run, budget, "set", func(ctx context.Context, memory *court.Memory, key string, operations []*history.Operation) (model.Confirmed, error) {
		changes := newChanges(run, key, operations)
		if len(changes.elements) == 0 {
			answer.Decided(model.Polynomial, "elements are added once", key)
		} else {
			answer.Decided(model.Search, "elements are removed", key)
		}
		s, err := newGrowingSet(key, changes.end, operations, changes.byNumber)
		if err == nil {
			err = changes.follow(ctx)
		}
		if err == nil {
			err = s.follow(ctx)
		}
		if err != nil {
			return model.Confirmed{}, err
		}
		if changes.claim.DefersWork() {
			s.allowDelays()
		}
		delays = append(delays, s.count(set)...)
		answer.Lost.Add(s.losses()...)
		stale := s.staleReads()
		if len(changes.elements) > 0 {
			changes.count(set)
			answer.Lost.Add(changes.lost...)
			stale = xslices.DistinctPointers(append(stale, changes.staleReads...)...)
		}
		staleReads = append(staleReads, stale...)
		candidates := s.candidates()
		if len(candidates) > 0 && !changes.claim.Allows(anomaly.StaleRead) &&
			!slices.ContainsFunc(candidates, func(c candidate) bool { return !changes.claim.Allows(c.anomaly) }) {
			candidates = append(candidates, s.sound().disorder()...) // which the allowed anomalies would hide
		}
		found := append(witnessed(key, candidates), changes.found...)
		unordered, undecided := changes.disorder(ctx, s, found, budget.MemoryBytes)
		confirmed, err := model.Confirm(ctx, memory, append(found, unordered...))
		confirmed.First = min(confirmed.First, s.first())
		if len(confirmed.Candidates) > 0 && (len(unordered) > 0 || len(candidates) > 0 && candidates[len(candidates)-1].disorder) {
			atOdds++
		}
		return confirmed, cmp.Or(err, undecided)
	})
	for i, v := range answer.Violations {
		if v.Anomaly == anomaly.Resurrected {
			answer.Violations[i].Also = []anomaly.Name{anomaly.LostCommit}
		}
	}
	answer.StaleReads = counts.Bounds{Certain: len(staleReads) + atOdds, Possible: len(staleReads) + atOdds}
	sides := statistics.SidesOf(run)
	answer.Majority.StaleReads, answer.Minority.StaleReads = sides.Count(slices.Values(staleReads))
	slices.Sort(delays)
	set.StaleMedian, set.StaleMax = statistics.Percentile(delays, 50), statistics.Percentile(delays, 100)
	return answer, set
}

// A growingSet is the history of one set.
type growingSet struct {
	key      string
	end      *loss.Ending
	elements []*element // by add's invocation, then those never added
	reads    []*read    // acknowledged, by invocation
	deferred bool       // elements may appear late, and in any order
}

type element struct {
	number int64
	add    *history.Operation // that did not fail; nil if there is none
	// known is the operation that first proved it present, nil if none does.
	known *history.Operation
	// early is the first read that shows it without reason.
	early *history.Operation
	// missedFirst and missed are the first and the last read, by invocation,
	// that had to show it and do not.
	missedFirst, missed *history.Operation
	// shown is the completion of the last read that shows it.
	shown time.Duration
	fate  fate
	// shownBy is scratch: the last read looked at that shows it.
	shownBy *read
	// level is scratch: the number of reads, by size, before the first that
	// shows it.
	level int
}

// A read is one acknowledged read-all.
type read struct {
	operation *history.Operation
	shows     []*element // distinct
	missed    []*element // that it had to show
}

// mark lets each element tell whether r shows it.
func (r *read) mark() {
	for _, e := range r.shows {
		e.shownBy = r
	}
}

type fate int

const (
	untold fate = iota // of unknown outcome, and never seen
	fine
	lost
	stale
	neverRead
	unexpected
)

// newGrowingSet indexes operations, which are ordered by invocation, or says why
// they cannot be judged. It leaves out the elements that change.
func newGrowingSet(key string, end *loss.Ending, operations []*history.Operation, changing map[int64]*life) (*growingSet, error) {
	s := &growingSet{key: key, end: end}
	get := xslices.ByKey(&s.elements, func(number int64) *element { return &element{number: number, shown: -history.Never} })
	for _, o := range operations {
		if o.Kind != history.Add || o.Outcome == history.Fail || changing[o.Input.At(0)] != nil {
			continue
		}
		e := get(o.Input.At(0))
		if e.add != nil {
			return nil, court.Reason(fmt.Sprintf("element %d is added twice, at %s and at %s; the set checker needs unique elements",
				e.number, timespan.InSeconds(e.add.Invoke), timespan.InSeconds(o.Invoke)))
		}
		e.add = o
		if o.Outcome == history.OK {
			e.known = o
		}
	}
	for _, o := range operations {
		if o.Kind != history.ReadAll || o.Outcome != history.OK {
			continue
		}
		r := &read{operation: o}
		for _, number := range o.Output.Ints() {
			if changing != nil && changing[number] != nil {
				continue
			}
			if e := get(number); e.shownBy != r { // not twice
				e.shownBy = r
				r.shows = append(r.shows, e)
			}
		}
		s.reads = append(s.reads, r)
	}
	return s, nil
}

// follow settles every element's fate.
func (s *growingSet) follow(ctx context.Context) error {
	for _, r := range s.reads {
		o := r.operation
		for _, e := range r.shows {
			if e.known == nil || o.Complete < e.known.Complete {
				e.known = o
			}
			if e.early == nil && (e.add == nil || o.Complete < e.add.Invoke) {
				e.early = o
			}
			e.shown = max(e.shown, o.Complete)
		}
	}
	known := xslices.Filter(s.elements, func(e *element) bool { return e.known != nil })
	slices.SortStableFunc(known, func(a, b *element) int { return cmp.Compare(a.known.Complete, b.known.Complete) })
	for _, r := range s.reads {
		if err := ctx.Err(); err != nil {
			return err
		}
		r.mark()
		for _, e := range known {
			if e.known.Complete >= r.operation.Invoke {
				break
			}
			if e.shownBy != r {
				r.missed = append(r.missed, e)
				e.missed = r.operation
				e.missedFirst = cmp.Or(e.missedFirst, r.operation)
			}
		}
	}
	for _, e := range s.elements {
		e.fate = e.settle(s.end)
	}
	return nil
}

// allowDelays forgets what the reads have missed. A guarantee checks that the elements appear in the end.
func (s *growingSet) allowDelays() {
	s.deferred = true
	for _, r := range s.reads {
		r.missed = nil
	}
	for _, e := range s.elements {
		e.missed, e.missedFirst = nil, nil
		e.fate = e.settle(s.end)
	}
}

// settle returns the element's fate.
func (e *element) settle(end *loss.Ending) fate {
	switch {
	case e.early != nil:
		return unexpected
	case e.known == nil:
		return untold
	case e.missed == nil && e.shown == -history.Never:
		return neverRead
	case e.missed == nil:
		return fine
	case end.Gone(e.add, e.missed, e.shown):
		return lost
	default:
		return stale
	}
}

// count adds the set to the counts, and returns its stale delays.
func (s *growingSet) count(set *counts.Set) (delays []time.Duration) {
	name := func(names *[]int64, e *element) {
		if len(*names) < maxNamed {
			*names = append(*names, e.number)
		}
	}
	for _, e := range s.elements {
		if e.add != nil {
			set.Attempted++
			if e.add.Outcome == history.OK {
				set.Acknowledged++
			} else if e.fate == fine || e.fate == stale {
				set.Recovered++
			}
		}
		switch e.fate {
		case fine:
			set.OK++
		case lost:
			set.Lost++
			name(&set.LostElements, e)
		case stale:
			set.Stale++
			name(&set.StaleElements, e)
			delays = append(delays, e.missed.Invoke-e.known.Complete)
		case neverRead:
			set.NeverRead++
		case unexpected:
			set.Unexpected++
			name(&set.UnexpectedElements, e)
		}
	}
	return delays
}

// losses are the elements that were lost.
func (s *growingSet) losses() []model.LostUpdate {
	var all []model.LostUpdate
	for _, e := range s.elements {
		if e.fate == lost {
			all = append(all, model.LossOf(e.add, e.known.Complete))
		}
	}
	return all
}

func (s *growingSet) staleReads() []*history.Operation {
	return xslices.FilterMap(s.reads, func(r *read) (*history.Operation, bool) {
		return r.operation, slices.ContainsFunc(r.missed, func(e *element) bool { return e.stale(r.operation) })
	})
}

// stale: the read, which misses the element, is stale for it: others that completed
// after the read was invoked show it.
func (e *element) stale(read *history.Operation) bool {
	return e.fate == stale || e.fate == lost && e.shown >= read.Invoke
}
