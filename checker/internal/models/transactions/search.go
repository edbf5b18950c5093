package transactions

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/harness/history"
)

const errReplay = court.Reason("the search found an ordering that fails its replay; this is a checker bug, please report it")

// spareTurns is how long the search continues once the claimed levels are decided.
const spareTurns = 2

// A search lets the solvers of the undecided levels take turns, so that a hard level does not
// use up the time of an easy one.
type search struct {
	h       *observation
	graph   *graph
	known   *levels
	solvers map[target]*solver
	dropped map[target]bool
	held    int64 // bytes of the memory budget
	err     error // why a level was dropped
}

func (h *observation) search(g *graph, known *levels) *search {
	return &search{h: h, graph: g, known: known, solvers: map[target]*solver{}, dropped: map[target]bool{}}
}

// wanted reports whether deciding a level could decide one that the check needs.
func (s *search) wanted(t target) bool {
	useful := implied[slices.Index(history.Isolation, t.level())] & s.h.needed & s.known.undecided()
	return s.known.unknown(t.level()) && useful != 0 && !s.dropped[t]
}

// round gives each wanted level a turn, and a longer one to a claimed level. It records proofs,
// and reports whether any solver has work left.
func (s *search) round(ctx context.Context, refute bool) (more bool) {
	for _, t := range targets {
		if !s.wanted(t) || ctx.Err() != nil {
			delete(s.solvers, t)
			continue
		}
		v := s.solvers[t]
		if v == nil {
			v = s.h.solver(s.graph, t)
			s.solvers[t] = v
		}
		work := v.turn()
		if s.h.claimed.has(t.level()) {
			work *= 4
		}
		switch v.runWhileAdvancing(ctx, work) {
		case ordered:
			s.known.prove(t.level())
		case impossible:
			v.schedule, v.choices = &schedule{}, choices{} // only the culprit is still needed
			if refute {
				if s.dropped[t] = true; s.h.needed.has(t.level()) {
					s.known.refute(s.h.explain(ctx, t, v.culprit))
				}
			}
		case inconsistent:
			s.dropped[t], s.err = true, errReplay
		default:
			if more = true; !s.reserve() {
				s.dropped[t], s.err = true, errMemory
				delete(s.solvers, t)
			}
		}
	}
	return more
}

// finish searches until the claimed levels are decided or the time is over.
func (s *search) finish(ctx context.Context) {
	for spare := spareTurns; spare > 0 && s.round(ctx, true); {
		if s.known.undecided()&s.h.claimed == 0 {
			spare--
		}
	}
}

const errMemory = court.Reason("the search for an order of the writes needs more than the memory budget; raise --check-memory, or use the list-append workload")

// reserve charges the solvers' growth to the memory budget.
func (s *search) reserve() bool {
	var bytes int64
	for _, v := range s.solvers {
		bytes += v.bytes()
	}
	if bytes > s.held {
		if !s.h.memory.TryAcquire(bytes - s.held) {
			return false
		}
		s.held = bytes
	}
	return true
}

func (s *search) release() { s.h.memory.Release(s.held) }
