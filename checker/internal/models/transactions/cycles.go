package transactions

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A class is of cycles. Each begins with an edge that leads out of state 0, and ends in the
// state accept.
type class struct {
	name     anomaly.Name
	relation relation
	accept   int8
	among    relation // there is none unless this has a cycle
	scope    scope    // of a class that has only one
	oneKey   bool     // versions follow each other on the key of the first edge
	rest     bool     // those that are lost updates have their own name
}

// named are classes that have a name of their own, though their edges are those of a G-single.
var named = []class{
	// Berenson et al. 1995: P4.
	{name: anomaly.LostUpdate, among: snapshots, oneKey: true, accept: 1, relation: relation{
		on(no, 1), {ww: 1, wr: no, rw: no, process: no, realTime: no}}},
	// Bailis et al., "Scalable atomic visibility with RAMP transactions", SIGMOD 2014: who sees
	// one write of a transaction sees its others, or what came after them.
	{name: anomaly.FracturedRead, among: snapshots, oneKey: true, accept: 2, relation: relation{
		on(no, 1), {ww: 1, wr: 2, rw: no, process: no, realTime: no}, on(no, no)}},
	// Biswas & Enea, "On the complexity of checking transactional consistency", OOPSLA 2019: the
	// same, of all that is before a transaction by what was read and by sessions.
	{name: anomaly.CausalityViolation, scope: sessions, among: snapshots, oneKey: true, accept: 2, relation: relation{
		on(no, 1), {ww: 1, wr: 2, rw: no, process: 2, realTime: no}, {ww: no, wr: 2, rw: no, process: 2, realTime: no}}},
}

// classes are those of Adya et al. 2000, in each scope. Where the relation among which one is
// has a cycle, no order gives the level that excludes it, whether or not a cycle is found to tell.
var classes = []class{
	{name: anomaly.G0, among: overwritten, accept: 1, relation: relation{
		{ww: 1, wr: no, rw: no, process: no, realTime: no}, {ww: 1, wr: no, rw: no, process: 1, realTime: 1}}},
	{name: anomaly.G1c, among: depends, accept: 1, relation: relation{{ww: no, wr: 1, rw: no, process: no, realTime: no}, on(1, no)}},
	{name: anomaly.GSingle, rest: true, among: snapshots, accept: 1, relation: relation{on(no, 1), on(1, no)}},
	{name: anomaly.GNonadjacent, among: snapshots, accept: 4, relation: relation{on(no, 1), on(2, no), on(2, 3), on(4, no), on(4, 3)}},
	{name: anomaly.G2Item, rest: true, among: before, accept: 2, relation: relation{on(no, 1), on(no, 2), on(2, 2)}},
}

// anyCycle is of those that have an anti-dependency.
var anyCycle = class{accept: 1, relation: relation{on(no, 1), on(1, 1)}}

// A link is what a cycle tells of two transactions that follow each other in it.
type link struct {
	from, to, write int32
	kind            kind
}

// classify names a cycle by its edges.
func classify(cycle []link) (n anomaly.Name, s scope) {
	missed, adjacent, read := 0, false, false
	for i, l := range cycle {
		switch l.kind {
		case rw:
			missed++
			adjacent = adjacent || cycle[(i+1)%len(cycle)].kind == rw
		case wr:
			read = true
		case process:
			s = max(s, sessions)
		case realTime:
			s = realTimes
		}
	}
	switch {
	case missed == 0 && !read:
		n = anomaly.G0
	case missed == 0:
		n = anomaly.G1c
	case missed == 1:
		n = anomaly.GSingle
	case adjacent:
		n = anomaly.G2Item
	default:
		n = anomaly.GNonadjacent
	}
	return inScope(n, s), s
}

// inScope is the name of a cycle that has edges of sessions, or of real time.
func inScope(n anomaly.Name, s scope) anomaly.Name {
	return []anomaly.Name{n, n.InSessions(), n.InRealTime()}[s]
}

// cycles finds which levels the order of transactions refutes, exactly, and the shortest
// cycle of each class. What is left open was not searched to the end.
func (h *observation) cycles(ctx context.Context, core *graph) (open []string) {
	f := &finder{graph: core, writes: h.writes, most: h.mostLooks, exact: h.exceptions}
	cyclic := func(r relation, s scope) bool {
		_, cyclic := core.components(r.within(s))
		return cyclic
	}
	for _, c := range named {
		if !h.needs(c.name) || !cyclic(c.among, c.scope) {
			continue
		}
		if f.most = h.mostLooks; !h.hasLists() && c.name != anomaly.LostUpdate {
			f.most = min(f.most, fewLooks)
		}
		cycle, complete := f.shortest(ctx, c, c.scope)
		h.tellCycle(c, cycle)
		if cycle == nil && !complete {
			open = append(open, policy.WeakestRefuted(c.name)...)
		}
	}
	f.most = h.mostLooks
	for s := range scopes {
		for _, c := range classes {
			if h.needs(inScope(c.name, s)) && cyclic(c.among, s) {
				h.refuted[inScope(c.name, s)] = true
				cycle, _ := f.shortest(ctx, c, s)
				h.tellCycle(c, cycle)
			}
		}
		if h.needed.has(serializable[s]) && !slices.ContainsFunc(h.findings, func(f finding) bool { return policy.Refutes(f.name, history.StrictSerializable) }) && cyclic(before, s) {
			cycle, _ := f.shortest(ctx, anyCycle, s)
			h.tellCycle(anyCycle, cycle)
		}
	}
	if h.refuted[anomaly.G0] {
		h.doubtWriteCycles()
	}
	return open
}

// doubtWriteCycles calls G0 a G1c if there is none without transactions of unknown outcome. What
// was seen of these may have been rolled back, and PL-1 allows to see that.
func (h *observation) doubtWriteCycles() {
	sure := *h
	sure.findings, sure.refuted, sure.committed = nil, map[anomaly.Name]bool{}, make([]bool, len(h.committed))
	for t := range sure.committed {
		sure.committed[t] = h.acknowledged(int32(t))
	}
	if _, cyclic := sure.dependencies().components(overwritten.within(anyOrder)); cyclic {
		return
	}
	delete(h.refuted, anomaly.G0)
	h.refuted[anomaly.G1c] = true
	for i := range h.findings {
		if f := &h.findings[i]; f.name == anomaly.G0 {
			f.name = anomaly.G1c
		}
	}
}

// longest bounds the cycles that are told. Porcupine could confirm no longer one.
const longest = 10_000

// tellCycle makes a finding of a cycle, unless one of that name was told before, or one of the
// same transactions that refutes as much.
func (h *observation) tellCycle(c class, cycle []link) {
	if cycle == nil {
		return
	}
	n, s := classify(cycle)
	if c.oneKey {
		n = c.name
		h.refuted[n] = true
	}
	f := finding{name: n, scope: s, cycle: cycle, text: func(t *narrator) string { return t.cycle(cycle) }}
	for _, l := range cycle {
		f.told = append(f.told, l.from)
		if l.write != none {
			f.keys = append(f.keys, h.writes[l.write].key)
		}
	}
	if len(cycle) > longest || slices.ContainsFunc(h.findings, func(other finding) bool {
		return other.name == n || other.isAbout(f.told) && refutedBy(n)&^refutedBy(other.name) == 0
	}) {
		return
	}
	for _, l := range cycle {
		if l.kind == ww { // which only who read the list tells
			f.told = append(f.told, h.objects[h.writes[l.write].key].observer)
		}
	}
	h.find(f)
}

// isAbout reports whether a finding is of these transactions.
func (f finding) isAbout(transactions []int32) bool {
	told := f.told
	if f.cycle != nil {
		told = told[:len(f.cycle)] // without those who only read
	}
	together := func(all []int32) []int32 { return slices.Compact(slices.Sorted(slices.Values(all))) }
	return slices.Equal(together(told), together(transactions))
}

// A finder looks for short cycles.
type finder struct {
	*graph
	writes []write
	came   []arrival // at each node in each state
	round  int32
	looked int // at edges
	most   int // edges that the search for one class looks at
	// exact makes the search for a class pass over cycles that get another name, so that an allowed
	// anomaly does not hide a longer cycle that is not allowed.
	exact bool
}

// An arrival is how a place was reached in a round: over which edge, from which place.
type arrival struct{ round, edge, from int32 }

// How many edges the search for one class looks at. Where visible decides what it looks for, few
// will do.
const (
	manyLooks = 1 << 23
	fewLooks  = 1 << 20
)

// shortest returns the shortest cycle of a class; nil if there is none or, unless it is
// complete, if none was found.
func (f *finder) shortest(ctx context.Context, c class, s scope) (cycle []link, complete bool) {
	r := c.relation.within(s)
	component, _ := f.components(relation{r.any()})
	f.came, f.round, f.looked = make([]arrival, int(f.nodes)*len(r)), 0, 0
	least := int(f.transactions) + 1
	for first := range f.edges[:f.begin[f.transactions]] {
		e := &f.edges[first]
		if component[e.from] != component[e.to] || r.after(0, e.kind) == no {
			continue
		}
		if f.looked > f.most || ctx.Err() != nil {
			return cycle, false
		}
		if found := f.from(int32(first), c, r, least); found != nil && isSimple(found) && !f.hasOtherName(found, c, s) {
			if cycle, least = found, len(found); least == 2 {
				break
			}
		}
	}
	return cycle, true
}

// any has one state, and the edges that count in any state.
func (r relation) any() (all [then]int8) {
	all = on(no, no)
	for _, after := range r {
		for k, state := range after {
			if state != no {
				all[k] = 0
			}
		}
	}
	return all
}

// hasOtherName reports whether a cycle that was found for a class in a scope is left to another search.
func (f *finder) hasOtherName(cycle []link, c class, s scope) bool {
	if c.rest && f.isLostUpdate(cycle) {
		return true
	} else if !f.exact || c.oneKey || c.name == "" {
		return false
	}
	_, needs := classify(cycle)
	return needs != s || c.name == anomaly.GSingle && len(cycle) == 2 && cycle[1].kind == wr // a fractured read
}

// isLostUpdate: two transactions wrote to a key, and one at least over what the other had read there.
func (f *finder) isLostUpdate(cycle []link) bool {
	return len(cycle) == 2 && cycle[0].writesOver() && cycle[1].writesOver() && f.writes[cycle[0].write].key == f.writes[cycle[1].write].key
}

func (l link) writesOver() bool { return l.kind == ww || l.kind == rw }

// isSimple: a cycle meets no transaction twice.
func isSimple(cycle []link) bool {
	met := map[int32]bool{}
	for _, l := range cycle {
		if met[l.from] {
			return false
		}
		met[l.from] = true
	}
	return true
}

// from returns the shortest cycle that begins with an edge and has fewer transactions than
// least; nil if there is none. To leave a node that stands for several costs nothing.
func (f *finder) from(first int32, c class, r relation, least int) []link {
	f.round++
	states := int32(len(r))
	start := f.edges[first]
	begin, end := start.to*states+int32(r[0][start.kind]), start.from*states+int32(c.accept)
	f.came[begin] = arrival{f.round, first, none}
	now, next := []int32{begin}, []int32(nil)
	for length := 1; len(now) > 0 && length < least; length++ {
		for len(now) > 0 {
			p := now[len(now)-1]
			now = now[:len(now)-1]
			if p == end {
				return f.tell(p)
			}
			node, state := p/states, int8(p%states)
			for i := f.begin[node]; i < f.begin[node+1]; i++ {
				f.looked++
				e := &f.edges[i]
				after := r.after(state, e.kind)
				to := e.to*states + int32(after)
				switch {
				case after == no, f.came[to].round == f.round, e.to == start.from && to != end:
				case c.oneKey && e.kind == ww && f.writes[e.write].key != f.writes[start.write].key:
				case e.kind == then:
					f.came[to] = arrival{f.round, i, p}
					now = append(now, to)
				default:
					f.came[to] = arrival{f.round, i, p}
					next = append(next, to)
				}
			}
		}
		now, next = next, now
	}
	return nil
}

// tell goes back from where a cycle ended.
func (f *finder) tell(at int32) []link {
	var edges []edge
	for ; at != none; at = f.came[at].from {
		edges = append(edges, f.edges[f.came[at].edge])
	}
	slices.Reverse(edges)
	var cycle []link
	for _, e := range edges {
		if e.from < f.transactions {
			cycle = append(cycle, link{from: f.origin[e.from], write: e.write, kind: e.kind})
		}
		l := &cycle[len(cycle)-1]
		if e.write != none {
			l.write = e.write
		}
		if e.to < f.transactions {
			l.to = f.origin[e.to]
		}
	}
	return f.shorten(cycle)
}

// shorten leaves transactions out that only stand between others of their process, or between
// versions of one key: what was before them is before what comes after them, too. Among several
// anti-dependencies a write in between may tell the class, so it stays.
func (f *finder) shorten(cycle []link) []link {
	missed := xslices.Count(cycle, func(l link) bool { return l.kind == rw })
	short := cycle[:1]
	for _, l := range cycle[1:] {
		last := &short[len(short)-1]
		sameProcess := l.kind == process && last.kind == process
		laterVersion := l.kind == ww && (last.kind == ww || last.kind == rw && missed == 1) && f.isLater(l.write, last.write)
		if (len(short) > 1 || l.to != cycle[0].from) && (sameProcess || laterVersion) {
			last.to, last.write = l.to, l.write
			continue
		}
		short = append(short, l)
	}
	return short
}

// isLater: a write made a later version of the same list than another one.
func (f *finder) isLater(id, than int32) bool {
	w, other := f.writes[id], f.writes[than]
	return w.key == other.key && other.place > 0 && (w.place > other.place || w.place == 0)
}
