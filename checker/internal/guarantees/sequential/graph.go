package sequential

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// none stands for a missing node, register or value.
const none = -1

// A node is an operation, or an auxiliary node that neither observes nor writes. Its register
// and values are numbered across the whole graph.
type node struct {
	register, from, to int32
	not                bool
	optional           bool // it need not take effect
	time               int64
}

// A graph is a part of a history, indexed for the search.
type graph struct {
	nodes         []node
	operations    int // the first nodes
	before, after [][]int32
	initial       []int32   // the first value of each register
	writers       [][]int32 // of each value
	// readers are, for each value with a single source, the nodes that must observe it.
	readers [][]int32
}

func newGraph(operations []Operation, before [][]int32) *graph {
	g := &graph{nodes: make([]node, len(before)), operations: len(operations), before: before, after: make([][]int32, len(before))}
	registers, values := map[int32]int32{}, map[content]int32{}
	number := func(c content) int32 {
		if c.value == register.None {
			return none
		}
		n, ok := values[c]
		if !ok {
			n = int32(len(values))
			values[c], g.writers = n, append(g.writers, nil)
		}
		return n
	}
	for i := range g.nodes {
		for _, p := range before[i] {
			g.after[p] = append(g.after[p], int32(i))
		}
		if i >= len(operations) {
			g.nodes[i] = node{register: none, from: none, to: none, time: register.Never}
			continue
		}
		o := operations[i]
		x, ok := registers[o.Register]
		if !ok {
			x = int32(len(registers))
			registers[o.Register], g.initial = x, append(g.initial, number(content{o.Register, register.Nothing}))
		}
		n := node{x, number(content{o.Register, o.From}), number(content{o.Register, o.To}), o.Not, o.Ret == register.Never, o.Ret}
		if n.optional {
			n.time = o.Call
		}
		g.nodes[i] = n
		if n.to != none {
			g.writers[n.to] = append(g.writers[n.to], int32(i))
		}
	}
	g.findReaders()
	return g
}

// findReaders fills readers. A write of unknown outcome is no longer optional if it is the only
// source of a value that must be observed.
func (g *graph) findReaders() {
	g.readers = make([][]int32, len(g.writers))
	var required []int32
	for i, n := range g.nodes {
		if !n.optional {
			required = append(required, int32(i))
		}
	}
	for k := 0; k < len(required); k++ {
		n := g.nodes[required[k]]
		if n.from == none || n.not {
			continue
		}
		writers, isInitial := g.writers[n.from], n.from == g.initial[n.register]
		if len(writers) > 1 || isInitial && len(writers) > 0 {
			continue
		}
		g.readers[n.from] = append(g.readers[n.from], required[k])
		if len(writers) == 1 && g.nodes[writers[0]].optional {
			g.nodes[writers[0]].optional = false
			required = append(required, writers[0])
		}
	}
}

// byTime guesses that operations took effect in the order in which they returned.
func (g *graph) byTime() []int32 {
	order := xslices.Indices[int32](len(g.nodes))
	slices.SortStableFunc(order, func(a, b int32) int { return cmp.Compare(g.nodes[a].time, g.nodes[b].time) })
	return order
}

// byHeight guesses an order without real time: the longer the chain of nodes that must follow a
// node, the earlier it comes. Counting from the start instead would put a late client's first
// write too early, where it blocks its register for a long time.
func (g *graph) byHeight() []int32 {
	height, open := make([]int32, len(g.nodes)), make([]int, len(g.nodes))
	source := slices.Repeat([]int32{none}, len(g.nodes))
	var done []int32
	for i, n := range g.nodes {
		open[i] = len(g.after[i])
		if n.to != none {
			open[i] += len(g.readers[n.to])
			for _, r := range g.readers[n.to] {
				source[r] = int32(i)
			}
		}
		if open[i] == 0 {
			done = append(done, int32(i))
		}
	}
	raise := func(p, successor int32) {
		height[p] = max(height[p], height[successor]+1)
		open[p]--
		if open[p] == 0 {
			done = append(done, p)
		}
	}
	for k := 0; k < len(done); k++ {
		i := done[k]
		for _, p := range g.before[i] {
			raise(p, i)
		}
		if source[i] != none {
			raise(source[i], i)
		}
	}
	for i := range height {
		if open[i] > 0 { // it is on a cycle or before one, so the search should start here
			height[i] = int32(len(height))
		}
	}
	order := g.byTime()
	slices.SortStableFunc(order, func(a, b int32) int { return cmp.Compare(height[b], height[a]) })
	return order
}
