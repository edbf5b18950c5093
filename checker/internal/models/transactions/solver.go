package transactions

import (
	"cmp"
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
)

// An outcome is what a solver knows of its level.
type outcome uint8

const (
	undecided    outcome = iota
	ordered              // an order was found, and replaying it gave every read
	impossible           // there is no order
	inconsistent         // the solver's order failed the replay, which is a bug
)

// A solver decides whether the writes to each key have an order that gives a level.
//
// For two writes a and b to one key, either a's transaction and all readers of a precede b's
// transaction, or the reverse. These are the constraints of Cobra (Tan et al., OSDI 2020); with
// separate start and commit events they describe snapshot isolation, as in PolySI (Huang et al.,
// VLDB 2023). There are quadratically many, so the solver does not list them. It executes the
// schedule, which begins in the order of acknowledgement, until a constraint is violated, and
// adds the arcs of one side. A side that closes a cycle is ruled out by a learned clause. Where
// progress is slow, prune adds all arcs that reachability forces nearby.
type solver struct {
	target
	*accesses
	*schedule
	choices
	h *observation

	executed int32   // events of the schedule
	holds    []int32 // the version of each key after them
	replaced []int32 // the version that each executed write replaced

	window     int32 // the number of events to prune next; 0 disables pruning
	furthest   int32 // the most events ever executed
	checkpoint struct {
		work     int // when to look at the progress again
		furthest int32
	}

	outcome outcome
	culprit int32 // a transaction near the latest cycle
}

func (h *observation) solver(g *graph, t target) *solver {
	s := &solver{target: t, accesses: h.accesses(), h: h, window: h.firstWindow}
	s.byWrites = map[[2]int32]int32{}
	s.holds, s.replaced = slices.Repeat([]int32{none}, len(h.objects)), make([]int32, len(h.writes))
	roots := slices.Clone(h.byAcknowledgement())
	for n := range g.transactions {
		if h.committed[n] && !h.acknowledged(n) {
			roots = append(roots, n)
		}
	}
	if t.scope < realTimes && h.estimatedOrder(g) != nil {
		copy(roots, h.estimate)
	}
	for i, n := range roots {
		roots[i] = t.commit(n)
	}
	predecessors := model.Collect(int(t.start(g.nodes)), func(add func(int32, int32)) {
		t.precedences(g, func(from, to int32) { add(to, from) })
	})
	var cycle int32
	s.schedule, cycle = newSchedule(predecessors, roots)
	if cycle != none {
		s.outcome, s.culprit = impossible, min(t.node(cycle), g.transactions-1)
	}
	return s
}

// byAcknowledgement returns the acknowledged transactions in that order. The slice is shared.
func (h *observation) byAcknowledgement() []int32 {
	if h.completions == nil {
		for t := range int32(len(h.operations)) {
			if h.acknowledged(t) {
				h.completions = append(h.completions, t)
			}
		}
		slices.SortStableFunc(h.completions, func(a, b int32) int { return cmp.Compare(h.operations[a].Complete, h.operations[b].Complete) })
	}
	return h.completions
}

// turn is the work that a solver gets at a time. It is enough for most histories, and it does
// not depend on the clock, so results are reproducible.
func (s *solver) turn() int { return 1<<22 + 128*len(s.at) }

// fewTurns is the most turns in a row that a solver may need at its current pace.
const fewTurns = 16

// runWhileAdvancing takes turns of this much work for as long as they advance quickly.
func (s *solver) runWhileAdvancing(ctx context.Context, work int) outcome {
	for before := s.furthest; s.run(ctx, work) == undecided && int(s.furthest-before) > len(s.order)/fewTurns; {
		before = s.furthest
	}
	return s.outcome
}

// run continues the search for about this much work.
func (s *solver) run(ctx context.Context, work int) outcome {
	limit := s.work + work
	for poll := 0; s.outcome == undecided && s.work < limit; {
		if s.work >= poll {
			poll = s.work + 1<<16
			if ctx.Err() != nil {
				break
			}
		}
		if conflict := s.propagate(); conflict != nil {
			s.resolve(conflict)
		} else if s.window > 0 && s.work >= s.checkpoint.work {
			s.review(ctx)
		} else {
			s.advance()
		}
	}
	return s.outcome
}

// propagate adds the arcs of new literals. It returns a clause that they falsify, or nil.
func (s *solver) propagate() []literal {
	for s.applied < len(s.trail) {
		l := s.trail[s.applied]
		s.applied++
		cause := l
		if len(s.decisions) == 0 {
			cause = none
		}
		first, second := s.writesOf(l)
		for from, to := range s.side(first, second) {
			if !s.precede(from, to, cause) {
				conflict := append(s.causes(to), l)
				for i := range conflict {
					conflict[i] = conflict[i].not()
				}
				return conflict
			}
		}
		conflict, work := s.imply(l)
		s.work += 4 * work
		if conflict != nil {
			return conflict
		}
	}
	return nil
}

// side yields the arcs that hold if one write precedes another.
func (s *solver) side(first, second int32) func(yield func(from, to int32) bool) {
	return func(yield func(from, to int32) bool) {
		later := s.h.writes[second].transaction
		if !yield(s.commit(s.h.writes[first].transaction), s.start(later)) {
			return
		}
		for _, reader := range slices.Backward(s.readers.Of(first)) {
			if reader != later && !yield(s.start(reader), s.commit(later)) {
				return
			}
		}
	}
}

// displacement returns how far an event must move in the schedule for one write to precede another.
func (s *solver) displacement(first, second int32) (most int32) {
	for from, to := range s.side(first, second) {
		s.work++
		most = max(most, s.at[from]-s.at[to])
	}
	return most
}

// precede adds an arc, or returns false if it would close a cycle.
func (s *solver) precede(from, to int32, cause literal) bool {
	s.work++
	if s.at[from] > s.at[to] {
		if s.reaches(to, from) {
			s.culprit = s.node(to)
			return false
		}
		s.rewind(s.at[to])
		s.pull(to, from)
	}
	s.push(from, to, cause)
	return true
}

// resolve learns from a conflict, and takes back the decisions that the lesson overrides.
func (s *solver) resolve(conflict []literal) {
	if len(s.decisions) == 0 {
		s.outcome = impossible
		return
	}
	clause, depth := s.learn(conflict)
	s.work += len(clause)
	s.backtrack(depth)
	s.assert(clause)
}

// backtrack keeps the first n decisions. The schedule keeps its order, so no progress is lost.
func (s *solver) backtrack(n int) {
	if n < len(s.decisions) {
		s.truncate(s.decisions[n].arcs)
		s.undo(n)
	}
}

// advance executes events up to the first violated constraint, and guesses a side of it.
func (s *solver) advance() {
	for ; int(s.executed) < len(s.order); s.executed++ {
		s.work++
		first, second, violated := s.execute(s.order[s.executed])
		if !violated {
			continue
		}
		if first == none || second == none { // the graph orders these already
			s.outcome = inconsistent
			return
		}
		s.furthest = max(s.furthest, s.executed)
		if s.displacement(second, first) < s.displacement(first, second) {
			first, second = second, first
		}
		l := s.guess(first, second)
		s.decisions = append(s.decisions, decision{len(s.trail), len(s.arcs)})
		s.assign(l, none)
		return
	}
	s.outcome = ordered
	if !s.h.replay(s.target, s.order) {
		s.outcome = inconsistent
	}
}

// execute applies an event, or returns two writes, in their current order, whose constraint it
// violates: it reads the first after the second replaced it, or their transactions overlap.
func (s *solver) execute(event int32) (first, second int32, violated bool) {
	t := s.node(event)
	if int(t) >= len(s.h.operations) {
		return none, none, false
	}
	if event == s.start(t) {
		for _, r := range s.reads.Of(t) {
			second = s.holds[r.key]
			if second != r.write {
				for second != none && s.replaced[second] != r.write {
					second = s.replaced[second]
					s.work++
				}
				return r.write, second, true
			}
		}
	}
	if event != s.commit(t) {
		return none, none, false
	}
	if s.snapshots {
		for _, w := range s.installs.Of(t) {
			first = s.holds[w.key]
			if first != none && s.at[s.commit(s.h.writes[first].transaction)] > s.at[s.start(t)] {
				return first, w.write, true
			}
		}
	}
	for _, w := range s.installs.Of(t) {
		s.replaced[w.write], s.holds[w.key] = s.holds[w.key], w.write
	}
	return none, none, false
}

// rewind takes back the events from a position on.
func (s *solver) rewind(position int32) {
	for s.executed > position {
		s.executed--
		event := s.order[s.executed]
		if t := s.node(event); int(t) < len(s.h.operations) && event == s.commit(t) {
			for _, w := range s.installs.Of(t) {
				s.holds[w.key] = s.replaced[w.write]
			}
		}
	}
}

// bytes estimates the memory that grows with the duration of the search.
func (s *solver) bytes() int64 {
	return int64(16*cap(s.arcs) + 128*cap(s.all) + 48*cap(s.clauses) + 8*s.literals)
}
