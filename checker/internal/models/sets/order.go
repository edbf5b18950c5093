package sets

import (
	"cmp"
	"context"
	"math/bits"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/models/search"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// findDisorder returns a small witness if the operations, restricted to the elements, are not linearizable.
func findDisorder(ctx context.Context, operations []*history.Operation, elements []int64, memoryBytes uint64) ([]candidate, error) {
	if ordered, err := linearizable(ctx, operations, elements, memoryBytes); ordered || err != nil {
		return nil, err
	}
	fails := func(operations []*history.Operation, elements []int64) bool {
		if ctx.Err() != nil {
			return false
		}
		ordered, err := linearizable(ctx, operations, elements, memoryBytes)
		return !ordered && err == nil
	}
	updates := xslices.Filter(operations, isUpdate)
	reads := reduce(xslices.Filter(operations, isRead), func(reads []*history.Operation) bool { return fails(slices.Concat(updates, reads), elements) })
	told := slices.Concat(updates, reads)
	elements = reduce(elements, func(elements []int64) bool { return fails(told, elements) })
	if len(elements) > maxContents {
		return nil, cmp.Or[error](ctx.Err(), court.Reason("no order explains the reads, but the proof has too many elements to confirm"))
	}
	told = xslices.Filter(told, func(o *history.Operation) bool { return isRead(o) || slices.Contains(elements, o.Input.At(0)) })
	slices.SortStableFunc(told, history.ByInvocation)
	return []candidate{{anomaly: anomaly.StaleRead, told: told, elements: elements, disorder: true}}, nil
}

// reduce removes ever smaller runs of items while the rest still fails.
func reduce[T any](items []T, fails func([]T) bool) []T {
	for size := (len(items) + 1) / 2; size > 0; size /= 2 {
		for end := len(items); end > 0; end -= size {
			if rest := slices.Concat(items[:max(0, end-size)], items[end:]); fails(rest) {
				items = rest
			}
		}
	}
	return items
}

// A move is an operation in the search.
type move struct {
	call, ret time.Duration
	saw       bitset // nil for an update
	element   int
	adds      bool
	done      bool
	hash      uint64
}

// An orderSearch looks for a linearization, depth first. The due operation is the first to return among those that
// are left, and any that was called by then may come next. Updates of different elements commute, so it is enough
// to try those of the due operation's element, and those of one element that each waiting read needs changed.
// Configurations are remembered by a hash. A collision can only hide an order, and Porcupine confirms each witness.
type orderSearch struct {
	byReturn []*move   // the acknowledged ones
	reads    []*move   // by call
	updates  [][]*move // by element, then by call
	hashes   []uint64  // of each element's presence

	state   bitset
	hash    uint64
	visited map[uint64]bool
	limit   int // of visited
}

const (
	// bytesPerVisit covers a configuration's entry in the map and its frame on the stack.
	bytesPerVisit = 512
	// maxMoves keeps the recursion within Go's limit for a stack.
	maxMoves = 1_000_000
)

func linearizable(ctx context.Context, operations []*history.Operation, elements []int64, memoryBytes uint64) (bool, error) {
	if len(operations) > maxMoves {
		return false, court.Reason("a set with removes can have at most a million operations; use a shorter run")
	}
	s := &orderSearch{updates: make([][]*move, len(elements)), state: newBitset(len(elements)), visited: map[uint64]bool{}, limit: int(memoryBytes / bytesPerVisit)}
	random, indexes := rand.NewPCG(1, 1), map[int64]int{}
	for i, number := range elements {
		indexes[number] = i
		s.hashes = append(s.hashes, random.Uint64())
	}
	for _, o := range operations {
		m := &move{call: o.Invoke, ret: model.Returns(o), adds: o.Kind == history.Add, hash: random.Uint64()}
		if s.index(m, o, indexes) && isAcknowledged(o) {
			s.byReturn = append(s.byReturn, m)
		}
	}
	slices.SortStableFunc(s.byReturn, func(a, b *move) int { return cmp.Compare(a.ret, b.ret) })
	return s.extend(ctx, 0, 0)
}

// index completes an operation's move and stores it, unless it says nothing about the elements.
func (s *orderSearch) index(m *move, o *history.Operation, elements map[int64]int) (stored bool) {
	switch {
	case isRead(o):
		m.saw = newBitset(len(elements))
		for _, number := range o.Output.Ints() {
			if i, ok := elements[number]; ok {
				m.saw.put(i, true)
			}
		}
		s.reads = append(s.reads, m)
		return true
	case isUpdate(o):
		m.element, stored = elements[o.Input.At(0)]
		if stored {
			s.updates[m.element] = append(s.updates[m.element], m)
		}
	}
	return stored
}

// extend reports whether the present order can be completed. All moves before the given indexes of
// byReturn and reads are done.
func (s *orderSearch) extend(ctx context.Context, due, read int) (bool, error) {
	for read < len(s.reads) && s.reads[read].done {
		read++
	}
	switch {
	case read == len(s.reads):
		return true, nil
	case s.visited[s.hash]:
		return false, nil
	case len(s.visited) >= s.limit:
		return false, search.ErrMemory
	case ctx.Err() != nil:
		return false, ctx.Err()
	}
	s.visited[s.hash] = true
	for s.byReturn[due].done {
		due++
	}
	for _, m := range s.choices(s.byReturn[due], s.reads[read:]) {
		flips := m.saw == nil && s.state.has(m.element) != m.adds
		s.toggle(m, flips)
		if found, err := s.extend(ctx, due, read); found || err != nil {
			return found, err
		}
		s.toggle(m, flips)
	}
	return false, nil
}

// toggle makes a move or takes it back.
func (s *orderSearch) toggle(m *move, flips bool) {
	m.done = !m.done
	s.hash ^= m.hash
	if flips {
		s.state.put(m.element, !s.state.has(m.element))
		s.hash ^= s.hashes[m.element]
	}
}

// choices returns the moves to try next, beginning with those for the read that needs the fewest changes.
func (s *orderSearch) choices(due *move, reads []*move) (moves []*move) {
	var needs []need
	for _, read := range reads {
		if read.call > due.ret {
			break
		}
		if read.done {
			continue
		}
		switch n := s.needOf(read); {
		case n.changes == 0:
			return []*move{read} // which rules nothing out
		case n.ready > read.ret:
			return nil
		case n.ready <= due.ret:
			needs = append(needs, n)
		}
	}
	slices.SortStableFunc(needs, func(a, b need) int { return cmp.Compare(a.changes, b.changes) })
	if due.saw == nil {
		needs = append(needs, need{element: due.element})
	}
	for _, n := range needs {
		for _, adds := range []bool{true, false} {
			m := s.mostUrgent(n.element, adds, due.ret)
			if m != nil && (m.ret != history.Never || s.state.has(n.element) != adds) && !slices.Contains(moves, m) {
				moves = append(moves, m)
			}
		}
	}
	return moves
}

// mostUrgent returns the first to return among an element's adds or removes that may come next, or nil.
// Any order that begins with another of them stays valid if the two are swapped.
func (s *orderSearch) mostUrgent(element int, adds bool, now time.Duration) (first *move) {
	for _, m := range s.updates[element] {
		if !m.done && m.adds == adds && m.call <= now && (first == nil || m.ret < first.ret) {
			first = m
		}
	}
	return first
}

// A need is how the state must change for a read.
type need struct {
	changes int           // the number of elements
	element int           // one of them
	ready   time.Duration // when an update has been called for each
}

func (s *orderSearch) needOf(read *move) (n need) {
	for word := range s.state {
		for differing := s.state[word] ^ read.saw[word]; differing != 0; differing &= differing - 1 {
			n.changes++
			n.element = word*64 + bits.TrailingZeros64(differing)
			updates, wanted := s.updates[n.element], read.saw.has(n.element)
			i := slices.IndexFunc(updates, func(m *move) bool { return !m.done && m.adds == wanted })
			if i < 0 {
				n.ready = history.Never
				return n
			}
			n.ready = max(n.ready, updates[i].call)
		}
	}
	return n
}
