package transactions

import "github.com/rashomon-io/rashomon/checker/internal/models/model"

// A schedule keeps events in a topological order while arcs are added and removed (after
// Marchetti-Spaccamela, Nanni & Rohnert, "Maintaining a topological order under edge insertions",
// 1996). An arc that points backwards affects only the events between its ends, so the cost
// depends on how far events can move and not on the length of the history.
type schedule struct {
	fixed model.Lists[int32] // the predecessors of each event
	arcs  []arc              // a stack of those added since
	last  []int32            // the latest arc into each event, or none
	order []int32
	at    []int32 // the position of each event in order, or none

	visits         []visit
	round          int32
	stack, delayed []int32
	work           int // events and arcs visited
}

// An arc puts one event before another.
type arc struct {
	from, to int32
	next     int32   // the previous arc into the same event, or none
	cause    literal // the choice that added it, or none
}

// A visit records how a round of the backward search reached an event.
type visit struct {
	round, successor int32
	cause            literal
}

// newSchedule puts the roots in their order, each directly after its remaining ancestors. If the
// predecessors have a cycle, it returns an event of the cycle; otherwise none.
func newSchedule(predecessors model.Lists[int32], roots []int32) (s *schedule, cycle int32) {
	const entered = -2
	events := len(predecessors.Begin) - 1
	s = &schedule{
		fixed: predecessors, last: make([]int32, events), at: make([]int32, events),
		order: make([]int32, 0, events), visits: make([]visit, events),
	}
	for e := range s.at {
		s.at[e], s.last[e] = none, none
	}
	type frame struct{ event, next int32 }
	var path []frame
	for _, root := range roots {
		if s.at[root] == none {
			s.at[root], path = entered, append(path, frame{root, 0})
		}
		for len(path) > 0 {
			top := &path[len(path)-1]
			earlier := predecessors.Of(top.event)
			if int(top.next) == len(earlier) {
				s.at[top.event] = int32(len(s.order))
				s.order, path = append(s.order, top.event), path[:len(path)-1]
				continue
			}
			e := earlier[top.next]
			top.next++
			switch s.at[e] {
			case entered:
				return s, e
			case none:
				s.at[e], path = entered, append(path, frame{e, 0})
			}
		}
	}
	return s, none
}

// reaches reports whether a path leads from one event to a later one. If not, it leaves the later
// event and its ancestors between the two marked for pull. Arcs that depend on a choice are
// followed last, so that the path has few causes.
func (s *schedule) reaches(early, late int32) bool {
	s.round++
	s.stack, s.delayed = s.stack[:0], s.delayed[:0]
	least := s.at[early]
	enter := func(e, successor int32, cause literal) {
		s.work++
		if s.at[e] >= least && s.visits[e].round != s.round {
			s.visits[e] = visit{s.round, successor, cause}
			s.stack = append(s.stack, e)
		}
	}
	enter(late, none, none)
	for next := 0; s.visits[early].round != s.round; {
		if len(s.stack) == 0 {
			if next == len(s.delayed) {
				return false
			}
			a := s.arcs[s.delayed[next]]
			next++
			enter(a.from, a.to, a.cause)
			continue
		}
		e := s.stack[len(s.stack)-1]
		s.stack = s.stack[:len(s.stack)-1]
		for _, from := range s.fixed.Of(e) {
			enter(from, e, none)
		}
		for i := s.last[e]; i != none; i = s.arcs[i].next {
			if a := &s.arcs[i]; a.cause == none {
				enter(a.from, e, none)
			} else {
				s.delayed = append(s.delayed, i)
			}
		}
	}
	return true
}

// causes returns the choices on the path that reaches found.
func (s *schedule) causes(early int32) (all []literal) {
	for e := early; e != none; e = s.visits[e].successor {
		if cause := s.visits[e].cause; cause != none {
			all = append(all, cause)
		}
	}
	return all
}

// pull moves the events that reaches marked in front of the early one.
func (s *schedule) pull(early, late int32) {
	next, end := s.at[early], s.at[late]+1
	s.work += int(end - next)
	s.stack = s.stack[:0]
	for _, e := range s.order[next:end] {
		if s.visits[e].round != s.round {
			s.stack = append(s.stack, e)
			continue
		}
		s.order[next], s.at[e] = e, next
		next++
	}
	for _, e := range s.stack {
		s.order[next], s.at[e] = e, next
		next++
	}
}

// push adds an arc that agrees with the order.
func (s *schedule) push(from, to int32, cause literal) {
	s.arcs = append(s.arcs, arc{from, to, s.last[to], cause})
	s.last[to] = int32(len(s.arcs) - 1)
}

// truncate removes all but the first n arcs. The order stays topological.
func (s *schedule) truncate(n int) {
	for i := len(s.arcs) - 1; i >= n; i-- {
		s.last[s.arcs[i].to] = s.arcs[i].next
	}
	s.arcs = s.arcs[:n]
}
