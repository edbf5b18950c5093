package sequential

import (
	"cmp"
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/models/search"
)

// A searcher builds an order from its beginning, and learns from each dead end.
//
// It takes the first missing node of a guessed order as its goal. A node that cannot come next
// has an obstacle: other nodes, one of which must come before it. The search follows obstacles
// until it finds a node that can come next, and appends that.
//
// If it finds none, the nodes that it visited are a knot: none of them can be the first. Some
// obstacles exist only because of earlier choices, which are conditions of the form "this write
// precedes that node". No order meets all the conditions of a knot, so they are recorded as a
// conflict, and the search goes back to before the last write that they mention. The conflict is
// then an obstacle for that write. A knot without conditions proves that there is no order.
//
// Obstacles and conflicts hold for every order, so the search is exact. Each conflict is new for
// its write, so the search ends.
type searcher struct {
	prefix
	guess, rank []int32 // the guessed order, and the place of each node in it
	next        int32   // in guess; all required nodes before it are placed
	// sources are the writes of each value, followed by those of each register, in guessed order.
	sources [][]int32

	path   []int32 // from the goal, each node an obstacle of the previous one
	onPath []bool
	visit  []int // when untie last saw each node
	visits int

	conflicts [][]*conflict // by their last write
	proof     *conflict     // the one without conditions
	effort    int           // that is left
	stored    int           // conditions and nodes in conflicts
}

// A condition says that write is in the order, and that later is not before it.
type condition struct{ write, later int32 }

// A conflict is a set of conditions that no order meets, the latest write first.
type conflict struct {
	conditions []condition
	knot       []int32
	causes     []*conflict // that were obstacles in the knot
}

// mostStored bounds the conditions and nodes in all conflicts, to 64 MiB.
const mostStored = 1 << 23

func newSearch(g *graph, guess []int32) *searcher {
	n := len(g.nodes)
	s := &searcher{
		prefix: newPrefix(g), guess: guess, rank: make([]int32, n), sources: make([][]int32, len(g.writers)+len(g.initial)),
		onPath: make([]bool, n), visit: make([]int, n), conflicts: make([][]*conflict, n),
	}
	for k, i := range guess {
		s.rank[i] = int32(k)
		if w := &g.nodes[i]; w.to != none {
			all := len(g.writers) + int(w.register)
			s.sources[w.to], s.sources[all] = append(s.sources[w.to], i), append(s.sources[all], i)
		}
	}
	return s
}

func (s *searcher) run(ctx context.Context, effort int) search.Verdict {
	s.effort = effort
	for turn := 0; s.proof == nil; turn++ {
		s.effort -= 1 + s.pushReads()
		if s.effort < 0 || s.stored > mostStored || turn%256 == 0 && ctx.Err() != nil {
			return search.Unknown
		}
		i := s.goal()
		if i == none {
			return search.Valid
		}
		obstacle, blocked := s.obstacle(i, nil)
		if !blocked {
			s.push(i)
		} else if next := s.choose(obstacle); next != none {
			s.path, s.onPath[next] = append(s.path, next), true
		} else {
			s.untie(i)
		}
	}
	return search.Invalid
}

// goal returns the node to work on, or none if the order is complete.
func (s *searcher) goal() int32 {
	for len(s.path) > 0 {
		last := len(s.path) - 1
		if !s.has(s.path[last]) {
			return s.path[last]
		}
		s.shorten(last)
	}
	for ; int(s.next) < len(s.guess); s.next++ {
		if i := s.guess[s.next]; !s.has(i) && !s.nodes[i].optional {
			s.path, s.onPath[i] = append(s.path, i), true
			return i
		}
	}
	return none
}

func (s *searcher) shorten(length int) {
	for _, i := range s.path[length:] {
		s.onPath[i] = false
	}
	s.path = s.path[:length]
}

// lookahead is how many required nodes of an obstacle choose examines.
const lookahead = 8

// choose returns the node of an obstacle to work on next, or none if all are on the path. It
// prefers one that can come next.
func (s *searcher) choose(obstacle []int32) int32 {
	first, required := int32(none), 0
	for _, i := range obstacle {
		switch {
		case s.onPath[i]:
		case s.missing[i] == 0 && s.fits(i):
			return i
		case s.nodes[i].optional && len(obstacle) > 1:
		default:
			if first == none {
				first = i
			}
			if required++; required == lookahead {
				return first
			}
		}
	}
	return first
}

// obstacle reports whether node i cannot come next, and returns missing nodes of which one must
// precede it. If why is not nil, it adds the conditions under which that is so.
func (s *searcher) obstacle(i int32, why *conflict) (nodes []int32, blocked bool) {
	n := &s.nodes[i]
	if n.to != none { // it would overwrite a value for good that is still to be read
		held, write := s.held(n.register), s.current[n.register]
		for k, r := range s.readers[held] {
			if s.effort--; r == i || s.has(r) {
				continue
			}
			if why != nil && write != none && n.from != held {
				why.conditions = append(why.conditions, condition{write, i})
			}
			return s.readers[held][k : k+1], true
		}
	}
	if s.missing[i] > 0 {
		k := slices.IndexFunc(s.before[i], func(p int32) bool { return !s.has(p) })
		return s.before[i][k : k+1], true
	}
	if !s.fits(i) {
		return s.missingSources(i, why), true
	}
	for _, c := range slices.Backward(s.conflicts[i]) {
		if nodes := s.avoiding(c, i, why); nodes != nil {
			return nodes, true
		}
	}
	return nil, false
}

// missingSources returns the missing writes that node i could observe. It needs one of them as
// long as the register's current write comes after all its other sources and before i.
func (s *searcher) missingSources(i int32, why *conflict) (nodes []int32) {
	n := &s.nodes[i]
	current, sources := s.current[n.register], s.sources[s.list(n)]
	overwritten := (s.initial[n.register] == n.from) != n.not
	s.effort -= len(sources) / 8
	for _, w := range sources {
		switch {
		case w == i || n.not && s.nodes[w].to == n.from:
		case !s.has(w):
			nodes = append(nodes, w)
		case why != nil:
			overwritten, why.conditions = true, append(why.conditions, condition{w, current})
		}
	}
	if why != nil && overwritten {
		why.conditions = append(why.conditions, condition{current, i})
	}
	return nodes
}

// avoiding returns nil unless appending the write would meet all conditions of the conflict. Then
// it returns the nodes that would prevent that by coming first.
func (s *searcher) avoiding(c *conflict, write int32, why *conflict) (nodes []int32) {
	for _, d := range c.conditions {
		s.effort--
		switch {
		case d.write == write && s.has(d.later):
			return nil
		case d.write != write && (!s.has(d.write) || s.has(d.later) && s.position[d.later] < s.position[d.write]):
			return nil
		}
	}
	for k, d := range c.conditions {
		if d.write != write {
			if why != nil {
				why.conditions = append(why.conditions, c.conditions[k:]...)
			}
			break
		}
		nodes = append(nodes, d.later)
	}
	if why != nil {
		why.causes = append(why.causes, c)
	}
	return nodes
}

// untie handles a node whose obstacle leads back to the path. It appends any node that obstacles
// lead to and that can come next, or else learns a conflict.
func (s *searcher) untie(start int32) {
	s.visits++
	s.visit[start] = s.visits
	knot, required := []int32{start}, false
	for k := 0; k < len(knot); k++ {
		obstacle, blocked := s.obstacle(knot[k], nil)
		if !blocked {
			s.shorten(0)
			s.push(knot[k])
			return
		}
		s.effort -= 1 + len(obstacle)
		required = required || !s.nodes[knot[k]].optional
		for _, i := range obstacle {
			if s.visit[i] != s.visits {
				s.visit[i], knot = s.visits, append(knot, i)
			}
		}
	}
	switch goal := s.path[0]; {
	case required:
		s.learn(knot)
	case s.has(goal):
		s.shorten(0)
	default: // an order may simply leave this knot out
		s.untie(goal)
	}
}

// learn records the conflict of a knot and goes back to before its last write.
func (s *searcher) learn(knot []int32) {
	c := &conflict{knot: knot}
	for _, i := range knot {
		s.obstacle(i, c)
		if len(c.conditions) > mostStored {
			s.stored += len(c.conditions)
			return
		}
	}
	if len(c.conditions) == 0 {
		s.proof = c
		return
	}
	s.effort -= 4 * len(c.conditions)
	slices.SortFunc(c.conditions, func(a, b condition) int {
		return cmp.Or(cmp.Compare(s.position[b.write], s.position[a.write]), cmp.Compare(s.rank[a.later], s.rank[b.later]))
	})
	c.conditions = slices.Clone(slices.Compact(c.conditions))
	s.stored += len(c.conditions) + len(knot) + len(c.causes) + 16
	write := c.conditions[0].write
	s.conflicts[write] = append(s.conflicts[write], c)
	s.shorten(0)
	for s.has(write) {
		s.next = min(s.next, s.rank[s.pop()])
		s.effort--
	}
}

// core returns the operations that the proof mentions.
func (s *searcher) core() (operations []int32) {
	seen := map[*conflict]bool{s.proof: true}
	for open := []*conflict{s.proof}; len(open) > 0; open = open[1:] {
		operations = append(operations, open[0].knot...)
		for _, d := range open[0].conditions {
			operations = append(operations, d.write, d.later)
		}
		for _, cause := range open[0].causes {
			if !seen[cause] {
				seen[cause], open = true, append(open, cause)
			}
		}
	}
	return slices.DeleteFunc(operations, func(i int32) bool { return int(i) >= s.operations })
}
