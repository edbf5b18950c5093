package sessions

import (
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/models/register"
)

// outgoing returns the indices of each node's edges.
func (g *graph) outgoing() model.Lists[int32] {
	return model.Collect(g.nodes, func(add func(int32, int32)) {
		for i := range g.edges {
			add(g.edges[i].from, int32(i))
		}
	})
}

// The search for a short cycle begins at no more values than mostStarts, and at no other
// one once it has looked at mostEdges.
const (
	mostStarts = 64
	mostEdges  = 1 << 22
)

// contradiction returns a cycle of two values or more, as few as were found.
func (g *graph) contradiction() (Contradiction, bool) {
	finder := finder{graph: g, out: g.outgoing()}
	finder.component, _ = model.StrongComponents(int32(g.nodes), func(node, i int32) (to int32, more bool) {
		edges := finder.out.Of(node)
		if int(i) == len(edges) {
			return 0, false
		}
		return g.edges[edges[i]].to, true
	})
	values := make([]int32, g.nodes) // of each component
	for v := range g.Values {
		values[finder.component[v]]++
	}
	var fewest []int32
	least, starts := 0, 0
	for v := range int32(g.Values) {
		if values[finder.component[v]] < 2 {
			continue
		}
		cycle, values := finder.cycle(v)
		if fewest == nil || values < least {
			fewest, least = cycle, values
		}
		if starts++; least == 2 || starts == mostStarts || finder.looked > mostEdges {
			break
		}
	}
	if fewest == nil {
		return Contradiction{}, false
	}
	return g.tell(fewest), true
}

// A finder looks for cycles within a component.
type finder struct {
	*graph
	out       model.Lists[int32]
	component []int32
	came      []arrival // at each place
	round     int32
	looked    int // at edges
}

// A place is twice a node, and one more if there is another value behind it than that
// which the cycle begins with.
type place = int32

// An arrival is how a place was reached in a round.
type arrival struct {
	round int32
	edge  int32
	from  place
}

// cycle returns the edges of a cycle from the value to another one and back, of the fewest
// values, and how many these are. The value is in a component with another one.
func (f *finder) cycle(value int32) (cycle []int32, values int) {
	if f.came == nil {
		f.came = make([]arrival, 2*f.nodes)
	}
	f.round++
	start, end := 2*value, 2*value+1
	f.came[start].round = f.round
	for now, next := []place{start}, []place(nil); ; now, next = next, nil {
		values++
		for len(now) > 0 {
			p := now[len(now)-1]
			now = now[:len(now)-1]
			for _, i := range f.out.Of(p / 2) {
				f.looked++
				to := f.edges[i].to
				isValue := int(to) < f.Values
				at := 2*to + p%2
				if isValue && to != value {
					at = 2*to + 1
				}
				if f.came[at].round == f.round || f.component[to] != f.component[value] {
					continue
				}
				f.came[at] = arrival{f.round, i, p}
				switch {
				case at == end:
					for ; at != start; at = f.came[at].from {
						cycle = append(cycle, f.came[at].edge)
					}
					slices.Reverse(cycle)
					return cycle, values
				case isValue:
					next = append(next, at)
				default:
					now = append(now, at)
				}
			}
		}
	}
}

// tell makes a contradiction of the edges of a cycle that begins at a value.
func (g *graph) tell(cycle []int32) Contradiction {
	var c Contradiction
	step := Step{}
	for _, i := range cycle {
		e := g.edges[i]
		if int(e.from) < g.Values {
			step = Step{Older: e.from}
		}
		for _, o := range e.because {
			if o >= 0 && !slices.Contains(step.Operations, o) {
				step.Operations = append(step.Operations, o)
			}
		}
		step.By |= e.by
		if int(e.to) < g.Values && e.to != step.Older {
			step.Newer = e.to
			c.Cycle = append(c.Cycle, step)
		}
	}
	shown := map[int32]bool{}
	for _, step := range c.Cycle {
		c.Together |= step.By
		for _, o := range step.Operations {
			shown[o] = true
		}
		if w := g.writers[step.Older]; step.Older != register.Nothing && w >= 0 {
			shown[w] = true
		}
	}
	c.Operations = slices.Sorted(maps.Keys(shown))
	return c
}
