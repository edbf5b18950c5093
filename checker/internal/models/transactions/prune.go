package transactions

import (
	"context"
	"slices"
)

// Bounds on the events in a window. Reachability takes a bit for each pair: at most 32 MiB.
const (
	smallestWindow = 1 << 8
	largestWindow  = 1 << 14
)

// review prunes around the search's position if it has advanced by less than half a window since
// the last review. The window grows while the search is stuck, and shrinks when it is not. Real
// time keeps it small, because it orders all events that are far apart.
func (s *solver) review(ctx context.Context) {
	if s.furthest-s.checkpoint.furthest >= s.window/2 {
		s.window = max(s.window/2, s.h.firstWindow)
	} else {
		s.backtrack(0)
		to := min(max(s.furthest-s.window/2, 0)+s.window, int32(len(s.order)))
		s.prune(ctx, max(to-s.window, 0), to)
		s.window = min(2*s.window, largestWindow)
	}
	s.checkpoint.work = s.work + 8*int(s.window)*int(s.window/64+8)
	s.checkpoint.furthest = s.furthest
}

// A bitset is a set of the positions in a window.
type bitset []uint64

func (b bitset) has(i int32) bool { return i >= 0 && int(i/64) < len(b) && b[i/64]>>(i%64)&1 != 0 }

func (b bitset) include(other bitset) {
	for i, word := range other {
		b[i] |= word
	}
}

// A window is the reachability among the events in a range of the schedule. A path between two
// of them cannot leave the range, because the schedule is in topological order.
type window struct {
	*solver
	from, size int32
	words      int32 // in a row
	rows       []uint64
}

// slot is an event's position in the window; it may be out of range.
func (w *window) slot(event int32) int32 { return w.at[event] - w.from }

// ancestors returns the events that lead to one; nil outside the window.
func (w *window) ancestors(event int32) bitset {
	i := w.slot(event)
	if i < 0 || i >= w.size {
		return nil
	}
	return w.rows[i*w.words:][:i/64+1]
}

// prune adds the arcs that reachability forces between two positions, until there are no more.
// No decision may be in effect.
func (s *solver) prune(ctx context.Context, from, to int32) {
	w := &window{solver: s, from: from, size: to - from, words: (to-from)/64 + 1}
	w.rows = make([]uint64, w.size*w.words)
	for ctx.Err() == nil {
		w.close()
		forced := w.forced(ctx)
		for i, a := range forced {
			if i%1024 == 0 && ctx.Err() != nil {
				return
			}
			if !s.precede(a.from, a.to, none) {
				s.outcome = impossible
				return
			}
		}
		if len(forced) == 0 {
			return
		}
	}
}

// close computes the transitive closure.
func (w *window) close() {
	clear(w.rows)
	for _, event := range w.order[w.from:][:w.size] {
		row := w.ancestors(event)
		inherit := func(from int32) {
			if i := w.slot(from); i >= 0 && !row.has(i) {
				row.include(w.ancestors(from))
				row[i/64] |= 1 << (i % 64)
				w.work += len(row) / 8
			}
			w.work++
		}
		for i := w.last[event]; i != none; i = w.arcs[i].next {
			inherit(w.arcs[i].from)
		}
		for _, from := range w.fixed.Of(event) {
			inherit(from)
		}
	}
}

// forced returns the missing arcs of the constraints whose other side would close a cycle.
func (w *window) forced(ctx context.Context) (arcs []arc) {
	var writes []access
	for _, event := range w.order[w.from:][:w.size] {
		if t := w.node(event); int(t) < len(w.h.operations) && event == w.commit(t) {
			writes = append(writes, w.installs.Of(t)...)
		}
	}
	slices.SortStableFunc(writes, func(a, b access) int { return int(a.key - b.key) })
	visible, covered := make(bitset, w.words), make(bitset, w.words)
	for len(writes) > 0 {
		n := 1
		for n < len(writes) && writes[n].key == writes[0].key {
			n++
		}
		for _, second := range writes[:n] {
			if n == 1 || n > 256 && ctx.Err() != nil {
				break
			}
			arcs = w.forcedBefore(arcs, second.write, writes[:n], visible, covered)
		}
		writes = writes[n:]
	}
	return arcs
}

// forcedBefore appends the missing arcs from the writes that must precede one: those that began
// before it committed, and those that committed before one of its readers began. A write that
// precedes another of these is skipped, since its arcs follow by transitivity.
func (w *window) forcedBefore(arcs []arc, second int32, others []access, visible, covered bitset) []arc {
	clear(visible)
	clear(covered)
	for _, reader := range w.readers.Of(second) {
		visible.include(w.ancestors(w.start(reader)))
	}
	w.work += len(others) + (2+len(w.readers.Of(second)))*len(visible)/8
	earlier := w.ancestors(w.commit(w.h.writes[second].transaction))
	for _, first := range slices.Backward(others) {
		t := w.h.writes[first.write].transaction
		commit := w.slot(w.commit(t))
		if first.write == second || covered.has(commit) || !visible.has(commit) && !earlier.has(w.slot(w.start(t))) {
			continue
		}
		covered.include(w.ancestors(w.commit(t)))
		for from, to := range w.side(first.write, second) {
			w.work++
			if (w.slot(from) >= 0 || w.at[from] > w.at[to]) && !w.ancestors(to).has(w.slot(from)) {
				arcs = append(arcs, arc{from: from, to: to})
			}
		}
	}
	return arcs
}
