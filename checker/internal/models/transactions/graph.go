package transactions

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
)

// A kind says why one transaction is before another (Adya et al. 2000, direct serialization
// graph; Kingsbury & Alvaro 2020 for the last two).
type kind uint8

const (
	ww       kind = iota // it wrote the version before the other's
	wr                   // the other read what it wrote
	rw                   // it read a version that the other's came after
	process              // both are of one process
	realTime             // it was acknowledged before the other was invoked
	then                 // from a node that stands for several transactions
)

// An edge is from an earlier transaction to a later one. It is about a write of the one that
// wrote the later version, or none.
type edge struct {
	from, to, write int32
	kind            kind
}

// A graph has the transactions as its first nodes, and after them nodes that stand for
// several, so that there are about as many edges as micro-operations.
type graph struct {
	transactions, nodes int32
	origin              []int32 // of each transaction of a part of another graph; else nil
	edges               []edge  // by from
	begin               []int32 // of each node's edges
}

func (g *graph) add(from, to, write int32, k kind) {
	g.edges = append(g.edges, edge{from, to, write, k})
}

func (g *graph) node() int32 {
	g.nodes++
	return g.nodes - 1
}

// finish puts the edges of each node side by side.
func (g *graph) finish() {
	g.begin = make([]int32, g.nodes+1)
	for _, e := range g.edges {
		g.begin[e.from+1]++
	}
	for n := range g.nodes {
		g.begin[n+1] += g.begin[n]
	}
	next, place := slices.Clone(g.begin), make([]int32, len(g.edges))
	for i, e := range g.edges {
		place[i] = next[e.from]
		next[e.from]++
	}
	for i := range place { // in place, because the edges are the largest part of a check's memory
		for j := place[i]; int(j) != i; j = place[i] {
			g.edges[i], g.edges[j] = g.edges[j], g.edges[i]
			place[i], place[j] = place[j], j
		}
	}
}

// A relation says which sequences of edges count: it has a state for what came before, and
// for each kind the state after it, or no. An edge from a node that stands for several
// leaves the state as it is.
type relation [][then]int8

const no = -1

// on goes to one state by what a transaction depends on, and to another by what it missed.
func on(dependency, missed int8) [then]int8 {
	return [then]int8{ww: dependency, wr: dependency, rw: missed, process: dependency, realTime: dependency}
}

// The relations that must have no cycle at a level.
var (
	// overwritten: PL-1 (Adya et al. 2000).
	overwritten = relation{{ww: 0, wr: no, rw: no, process: 0, realTime: 0}}
	// depends: PL-2.
	depends = relation{on(0, no)}
	// snapshots: snapshot isolation admits exactly the cycles in which two anti-dependencies
	// follow each other (Cerone & Gotsman, "Analysing snapshot isolation", J. ACM 65(2), 2018).
	snapshots = relation{on(0, 1), on(0, no)}
	// before: PL-3, and PL-2.99, which differ in predicates only.
	before = relation{on(0, 0)}
)

// A scope is the order of transactions that must be kept beside what they read and wrote.
type scope uint8

const (
	anyOrder  scope = iota
	sessions        // that of each process
	realTimes       // and that of what was over before another began
	scopes
)

// within leaves out the edges of a greater scope.
func (r relation) within(s scope) relation {
	r = slices.Clone(r)
	for state := range r {
		if s < realTimes {
			r[state][realTime] = no
		}
		if s < sessions {
			r[state][process] = no
		}
	}
	return r
}

// after returns the state that an edge leads to, or no.
func (r relation) after(state int8, k kind) int8 {
	if k == then {
		return state
	}
	return r[state][k]
}

// components numbers the strongly connected components of nodes with their states: node n
// in state s is at n*len(r)+s.
func (g *graph) components(r relation) (component []int32, cyclic bool) {
	states := int32(len(r))
	return model.StrongComponents(g.nodes*states, func(place, i int32) (to int32, more bool) {
		node, state := place/states, int8(place%states)
		if i += g.begin[node]; i == g.begin[node+1] {
			return 0, false
		}
		e := &g.edges[i]
		after := r.after(state, e.kind)
		if after == no {
			return model.NoSuccessor, true
		}
		return e.to*states + int32(after), true
	})
}

// core is the part of the graph that is in cycles.
func (g *graph) core(component []int32) *graph {
	members := make([]int32, g.nodes+1)
	for _, c := range component {
		members[c]++
	}
	part := &graph{}
	number := make([]int32, g.nodes)
	for n := range g.nodes {
		if number[n] = none; members[component[n]] < 2 {
			continue
		}
		number[n] = part.node()
		if n < g.transactions {
			part.transactions++
			part.origin = append(part.origin, n)
		}
	}
	for _, e := range g.edges {
		if component[e.from] == component[e.to] && number[e.from] != none {
			part.add(number[e.from], number[e.to], e.write, e.kind)
		}
	}
	part.finish()
	return part
}
