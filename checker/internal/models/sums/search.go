package sums

import (
	"cmp"
	"context"
	"slices"
)

// The search works in rounds, one for each number of reads in a prefix. A round takes the cheapest
// prefixes that earlier rounds have left for it, and extends each to a further read. The width is how many
// prefixes it takes and passes on. It is 1 until no prefix is left. The search then returns to an earlier
// prefix, and passes the obstacle with a greater width.
const (
	maxWidth = 1024
	// maxOld bounds the old moves between two reads.
	maxOld = 4
	// checkpointReads is the distance between the prefixes to which the search can return.
	checkpointReads = 8
)

type search struct {
	*index
	subsets *subsets
	width   int
	waiting map[int][]*prefix // by number of reads
	// furthest is the best prefix of the last round.
	furthest *prefix
}

func newSearch(h *History) *search {
	x := newIndex(h)
	return &search{index: x, subsets: newSubsets(x), width: 1}
}

// run returns a linearization, if it finds one.
func (s *search) run(ctx context.Context) (order []int32, found bool) {
	start, obstacle := s.empty(), -1
	for {
		s.waiting = map[int][]*prefix{start.reads: {start}}
		for reads := start.reads; len(s.waiting) > 0 && ctx.Err() == nil; reads++ {
			if reads > obstacle+checkpointReads {
				s.width = 1
			}
			if complete := s.round(reads); complete != nil {
				return s.orderOf(complete), true
			}
		}
		if s.width == maxWidth || ctx.Err() != nil {
			return nil, false
		}
		s.width, obstacle, start = 4*s.width, max(obstacle, s.furthest.reads), s.furthest
		// The distance grows with the square root of the width.
		for back := 1; back*back <= s.width && start.earlier != nil; back++ {
			start = start.earlier
		}
	}
}

func byCost(a, b *prefix) int {
	return cmp.Or(cmp.Compare(a.cost, b.cost), cmp.Compare(b.enabled, a.enabled))
}

// best returns the cheapest distinct prefixes.
func (s *search) best(all []*prefix) []*prefix {
	slices.SortStableFunc(all, byCost)
	seen := map[uint64]bool{}
	all = slices.DeleteFunc(all, func(p *prefix) bool {
		repeated := seen[p.hash]
		seen[p.hash] = true
		return repeated
	})
	return all[:min(len(all), s.width)]
}

// round extends the prefixes with the given number of reads. It returns a complete one, or nil.
func (s *search) round(reads int) *prefix {
	entries := s.best(s.waiting[reads])
	delete(s.waiting, reads)
	if len(entries) == 0 {
		return nil
	}
	s.furthest = entries[0]
	if reads == s.allReads {
		return s.finish(entries)
	}
	var longer []*prefix
	for rank, p := range entries {
		// Trying more than one old move takes long, so it is left to the best prefixes.
		width, mostOld := s.width/(rank+1), 1
		if width >= 16 || rank == 0 && len(s.waiting) == 0 {
			mostOld = maxOld
		}
		longer = append(longer, s.subsets.extensions(p, width, mostOld)...)
	}
	for _, p := range s.best(longer) {
		s.waiting[p.reads] = append(s.waiting[p.reads], p)
	}
	return nil
}

// finish completes one of the prefixes, which have all the reads, or returns nil.
func (s *search) finish(entries []*prefix) *prefix {
	for _, p := range entries {
		if complete := s.subsets.completion(p); complete != nil {
			return complete
		}
	}
	return nil
}
