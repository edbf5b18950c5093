package sets

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A candidate is a read that is wrong, or what a few operations disagree about.
type candidate struct {
	anomaly anomaly.Name
	told    []*history.Operation
	// elements are those that matter; alike are all that the read has wrong in the same
	// way, the first of elements among them.
	elements, alike []int64
	disorder        bool // a read was stale, whatever the order
}

// candidates are the earliest of each anomaly: one for all elements that are wrong
// in the same way in one read; or else what is wrong between elements.
func (s *growingSet) candidates() []candidate {
	all := s.wrongReads()
	if len(all) == 0 && !s.deferred {
		all = s.disorder()
	}
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(a.told[0].Complete, b.told[0].Complete) })
	count := map[anomaly.Name]int{}
	return slices.DeleteFunc(all, func(c candidate) bool {
		count[c.anomaly]++
		return count[c.anomaly] > model.PerKey
	})
}

// witnessed gives candidates their witnesses.
func witnessed(key string, candidates []candidate) []model.Candidate {
	return xslices.Map(candidates, func(c candidate) model.Candidate { return c.witnessed(key) })
}

// first is when the first read completed that misses or shows what it must not;
// never if there is none.
func (s *growingSet) first() time.Duration {
	first := history.Never
	for _, e := range s.elements {
		for _, o := range []*history.Operation{e.missedFirst, e.early} {
			if o != nil {
				first = min(first, o.Complete)
			}
		}
	}
	return first
}

// wrongReads returns those of elements that had an ill fate. A lost element is
// told of the last read that misses it, others of the first that is wrong.
func (s *growingSet) wrongReads() []candidate {
	type wrong struct {
		anomaly anomaly.Name
		read    *history.Operation
		known   history.Kind // whether the element had been acknowledged or only read
	}
	var all []candidate
	places := map[wrong]int{} // in all
	add := func(name anomaly.Name, e *element, told ...*history.Operation) {
		alike := wrong{anomaly: name, read: told[0]}
		if name != anomaly.PhantomRead {
			alike.known = e.known.Kind
		}
		i, begun := places[alike]
		if !begun {
			i = len(all)
			places[alike] = i
			all = append(all, candidate{anomaly: name, told: told, elements: []int64{e.number}})
		}
		all[i].alike = append(all[i].alike, e.number)
	}
	for _, e := range s.elements {
		var asked *history.Operation // the add, if it is not what made the element known
		if e.known != e.add {
			asked = e.add
		}
		if e.fate == lost {
			add(anomaly.LostCommit, e, e.missed, e.known, asked)
		}
		if e.missedFirst != nil && e.stale(e.missedFirst) {
			add(anomaly.StaleRead, e, e.missedFirst, e.known, asked)
		}
		if e.fate == unexpected {
			add(anomaly.PhantomRead, e, e.early, e.add)
		}
	}
	return all
}

// sound returns the set without its lost and unexpected elements.
func (s *growingSet) sound() *growingSet {
	ill := func(e *element) bool { return e.fate == lost || e.fate == unexpected }
	rest := &growingSet{elements: slices.DeleteFunc(slices.Clone(s.elements), ill)}
	for _, r := range s.reads {
		rest.reads = append(rest.reads, &read{operation: r.operation, shows: slices.DeleteFunc(slices.Clone(r.shows), ill)})
	}
	return rest
}

// disorder returns what is wrong between elements, if nothing is with each.
func (s *growingSet) disorder() []candidate {
	reads := slices.Clone(s.reads)
	slices.SortStableFunc(reads, func(a, b *read) int { return cmp.Compare(len(a.shows), len(b.shows)) })
	for _, e := range s.elements {
		e.level = len(reads)
	}
	for i, r := range reads {
		r.mark()
		for _, e := range r.shows {
			e.level = min(e.level, i)
		}
		if i == 0 {
			continue
		}
		smaller := reads[i-1]
		for _, a := range smaller.shows {
			if a.shownBy == r {
				continue
			}
			for _, b := range r.shows { // smaller is not larger, so one of them it does not show
				if !slices.Contains(smaller.shows, b) {
					return []candidate{disagreement([]*history.Operation{a.add, b.add, smaller.operation, r.operation}, a, b)}
				}
			}
		}
	}
	// An add must not have returned before the add of an element of a lower
	// level was called: the read of that level shows the one and not the other.
	known := slices.DeleteFunc(slices.Clone(s.elements), func(e *element) bool { return e.known == nil })
	slices.SortStableFunc(known, func(a, b *element) int { return cmp.Compare(a.level, b.level) })
	var latest, below *element // whose add was called last: up to here, and of lower levels
	for i, e := range known {
		if i > 0 && known[i-1].level < e.level {
			below = latest
		}
		if below != nil && e.add.Outcome == history.OK && e.add.Complete < below.add.Invoke {
			return []candidate{disagreement([]*history.Operation{e.add, below.add, reads[below.level].operation}, e, below)}
		}
		if latest == nil || e.add.Invoke > latest.add.Invoke {
			latest = e
		}
	}
	return nil
}

// disagreement is of operations that disagree about two elements.
func disagreement(told []*history.Operation, a, b *element) candidate {
	return candidate{anomaly: anomaly.StaleRead, told: told, elements: []int64{a.number, b.number}, disorder: true}
}
