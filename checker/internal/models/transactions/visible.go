package transactions

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sort"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
)

// Registers do not tell the order of their versions, but read atomic and causal consistency ask
// for little of it: if a transaction saw what another wrote to a key, all others that it knew
// of had written there before. Who knew of whom does not depend on that order, so a level holds
// if and only if these edges close no cycle (Biswas & Enea 2019). They are found in the time
// bounds of Møldrup & Pavlogiannis, "AWDIT: an optimal weak database isolation tester", PLDI
// 2025, but for a logarithm.

// An axiom is that of a level.
type axiom struct {
	level string
	name  anomaly.Name // of what refutes it
	scope scope
	// knows are the edges over which a transaction knows of another, and steps how many.
	knows relation
	steps int
	edges func(*observation, context.Context, *graph) []edge
}

var (
	causes = relation{{ww: no, wr: 0, rw: no, process: 0, realTime: no}}
	axioms = []axiom{ // the strongest one first
		{history.Causal, anomaly.CausalityViolation, sessions, causes, math.MaxInt, (*observation).knownCausally},
		{history.ReadAtomic, anomaly.FracturedRead, anyOrder, causes.within(anyOrder), 1, (*observation).knownDirectly},
	}
)

// visible decides the levels of axioms that registers leave open, and tells of the weakest that
// does not hold.
func (h *observation) visible(ctx context.Context, g *graph, known *levels) {
	tell := func() {}
	for _, a := range axioms {
		if known.refuted.has(a.level) || !h.needed.has(a.level) {
			continue
		}
		edges := a.edges(h, ctx, g)
		if ctx.Err() != nil { // some may be missing
			break
		}
		if i := slices.IndexFunc(edges, func(e edge) bool { return e.kind == rw }); i >= 0 {
			known.refute(a.name)
			tell = func() { h.tellMissed(g, a, edges[i]) }
			continue
		}
		whole := *g
		whole.edges = slices.Concat(g.edges, edges)
		whole.finish()
		component, cyclic := whole.components(depends.within(a.scope))
		if !cyclic {
			known.prove(a.level)
			break
		}
		known.refute(a.name)
		tell = func() { h.tellClosed(ctx, g, &whole, component, a) }
	}
	tell()
}

// tellClosed tells of the shortest cycle that the edges of an axiom have closed.
func (h *observation) tellClosed(ctx context.Context, g, whole *graph, component []int32, a axiom) {
	f := &finder{graph: whole.core(component), writes: h.writes, most: manyLooks}
	if cycle, _ := f.shortest(ctx, class{accept: 1, relation: relation{on(1, no), on(1, no)}}, a.scope); cycle != nil && len(cycle) <= longest {
		h.tellKnown(g, a, cycle)
	}
}

// tellMissed tells of a transaction that found nothing where another one had written, of which it knew.
func (h *observation) tellMissed(g *graph, a axiom, missed edge) {
	cycle := []link{{missed.from, missed.to, missed.write, rw}}
	for _, e := range g.way(a, missed.to, func(n int32) bool { return n == missed.from }) {
		cycle = append(cycle, link(e))
	}
	f := &finder{writes: h.writes}
	h.tellCycle(class{name: a.name, oneKey: true}, f.shorten(cycle))
}

// A place is where something stands, and in which group.
type place struct{ group, at, id int32 }

// Places are sorted by their groups.
type places = model.Lists[place]

// sorted takes places that come by group, and sorts each group by where they stand.
func sorted(all []place, groups int) places {
	p := places{Begin: make([]int32, groups+1), All: all}
	for _, one := range all {
		p.Begin[one.group+1]++
	}
	for group := range groups {
		p.Begin[group+1] += p.Begin[group]
		slices.SortFunc(p.Of(int32(group)), func(a, b place) int { return int(a.at - b.at) })
	}
	return p
}

// find returns the first place of a group that stands there or later.
func find(group []place, at int32) (i int, found bool) {
	i = sort.Search(len(group), func(i int) bool { return group[i].at >= at })
	return i, i < len(group) && group[i].at == at
}

// registers returns what each transaction read of the registers that others wrote, or none where
// nothing was, and its last write to each, by key.
func (h *observation) registers() (reads, writes places) {
	seen, made := make([]place, 0, len(h.reads)), make([]place, 0, len(h.writes))
	for _, r := range h.reads {
		if h.objects[r.key].register && r.place != none && (r.place == 0 || h.writes[r.place-1].transaction != r.transaction) {
			seen = append(seen, place{r.transaction, r.key, r.place - 1})
		}
	}
	for id, w := range h.writes {
		if h.objects[w.key].register && w.next == none && h.committed[w.transaction] {
			made = append(made, place{w.transaction, w.key, int32(id)})
		}
	}
	return sorted(seen, len(h.operations)), sorted(made, len(h.operations))
}

// knownDirectly: who saw a write of a transaction knew of all its others. An edge of rw is of one
// that found nothing there all the same.
func (h *observation) knownDirectly(_ context.Context, g *graph) (edges []edge) {
	reads, writes := h.registers()
	for _, e := range g.edges {
		if e.kind != wr {
			continue
		}
		common(reads.Of(e.to), writes.Of(e.from), func(saw, wrote int32) {
			if saw == wrote {
				return
			}
			if saw == none {
				edges = append(edges, edge{e.to, e.from, wrote, rw})
			} else if by := h.writes[saw].transaction; by != e.from {
				edges = append(edges, edge{e.from, by, saw, ww})
			}
		})
	}
	return edges
}

// A timeline has the committed transactions of each session in their order. What was not
// acknowledged has a session of its own, for nothing comes after it.
type timeline struct {
	sessions [][]int32
	moments  []moment // of each transaction; 0 of what is not committed
}

// A moment is a session, and above it how many transactions of it have come.
type moment uint64

func at(session, come int32) moment { return moment(session)<<32 | moment(come) }

func (m moment) session() int32 { return int32(m >> 32) }
func (m moment) come() int32    { return int32(m) }

func (h *observation) timeline(g *graph) timeline {
	t := timeline{moments: make([]moment, len(h.operations))}
	for n := range t.moments {
		if !h.committed[n] {
			continue
		}
		if t.moments[n].come() == 0 {
			t.moments[n] = at(int32(len(t.sessions)), 1)
			t.sessions = append(t.sessions, []int32{int32(n)})
		}
		for _, e := range g.edges[g.begin[n]:g.begin[n+1]] {
			if e.kind == process && h.acknowledged(e.to) {
				t.moments[e.to] = t.moments[n] + 1
				s := t.moments[n].session()
				t.sessions[s] = append(t.sessions[s], e.to)
			}
		}
	}
	return t
}

// A memory is what a transaction knew of some sessions: how many transactions of each.
type memory [32]int32

// knownCausally: who knew of a transaction knew of all that it knew, and of all before it in its
// session. So the last one of each session tells all. An edge of rw is as in knownDirectly, and the last.
func (h *observation) knownCausally(ctx context.Context, g *graph) (edges []edge) {
	reads, writes := h.registers()
	t := h.timeline(g)
	byKey := make([][]moment, len(h.objects)) // when each register was written
	for _, w := range writes.All {
		byKey[w.at] = append(byKey[w.at], t.moments[w.group])
	}
	for _, wrote := range byKey {
		slices.Sort(wrote)
	}
	component, _ := g.components(causes)
	order := make([]int32, g.nodes) // what comes later is first
	for n, c := range component {
		order[c] = int32(n)
	}
	knew, nothing := make([]memory, g.transactions), memory{}
	for first := int32(0); int(first) < len(t.sessions) && ctx.Err() == nil; first += int32(len(memory{})) {
		g.remember(knew, order, t, first)
		for _, r := range reads.All {
			by, wrote := int32(none), byKey[r.at]
			reader, writer := &knew[r.group], &nothing
			if r.id != none {
				by = h.writes[r.id].transaction
				writer = &knew[by]
			}
			for s, come := range reader {
				if come <= writer[s] {
					continue
				}
				session := first + int32(s)
				i, found := slices.BinarySearch(wrote, at(session, come))
				if !found {
					i--
				}
				if i < 0 || wrote[i] <= at(session, writer[s]) {
					continue
				}
				from := t.sessions[session][wrote[i].come()-1]
				if by == none {
					made := writes.Of(from)
					i, _ := find(made, r.at)
					return append(edges, edge{r.group, from, made[i].id, rw})
				}
				if from != by {
					edges = append(edges, edge{from, by, r.id, ww})
				}
			}
		}
	}
	return edges
}

// remember finds what each transaction knew of some sessions.
func (g *graph) remember(knew []memory, order []int32, t timeline, first int32) {
	clear(knew)
	for _, n := range slices.Backward(order) {
		if n >= g.transactions {
			continue
		}
		told := knew[n]
		if s := t.moments[n].session() - first; s >= 0 && s < int32(len(told)) {
			told[s] = t.moments[n].come()
		}
		for _, e := range g.edges[g.begin[n]:g.begin[n+1]] {
			if e.kind == wr || e.kind == process {
				to := &knew[e.to]
				for s := range told {
					to[s] = max(to[s], told[s])
				}
			}
		}
	}
}

// tellKnown makes a finding of a cycle. An order of versions that was not read itself has its
// reason: who saw the later one, and how it knew of who wrote the earlier one.
func (h *observation) tellKnown(g *graph, a axiom, cycle []link) {
	f := finding{name: a.name, scope: a.scope}
	reader := make([]int32, len(cycle))
	for i, l := range cycle {
		f.told = append(f.told, l.from)
		if l.write != none {
			f.keys = append(f.keys, h.writes[l.write].key)
		}
		if reader[i] = none; l.kind == ww && h.objects[h.writes[l.write].key].register {
			reader[i] = h.because(g, a, l, &f)
		}
	}
	f.text = func(n *narrator) string {
		var clauses []string
		for i, l := range cycle {
			if reader[i] == none {
				clauses = append(clauses, n.who(l.to)+n.did(l))
				continue
			}
			w := h.writes[l.write]
			clauses = append(clauses, fmt.Sprintf("%s saw the %d that %s wrote to %s, but depended on %s, which had also written to that key",
				n.who(reader[i]), w.value, n.who(l.to), name(h.objects[w.key].name), n.who(l.from)))
		}
		return strings.Join(clauses, ", and ") + ": these dependencies form a cycle"
	}
	h.find(f)
}

// because returns who saw the write of a link and knew of the transaction before it, and adds to
// a finding how it knew.
func (h *observation) because(g *graph, a axiom, l link, f *finding) (reader int32) {
	saw := map[int32]bool{}
	for _, r := range h.reads {
		if r.place == l.write+1 && h.objects[r.key].register && (a.level != history.MonotonicAtomicView || h.metBefore(&r, l.from)) {
			saw[r.transaction] = true
		}
	}
	way := g.way(a, l.from, func(n int32) bool { return saw[n] })
	if way == nil {
		return none
	}
	for _, e := range slices.Backward(way) {
		f.told = append(f.told, e.to)
		if e.write != none {
			f.keys = append(f.keys, h.writes[e.write].key)
		}
	}
	return way[len(way)-1].to
}

// way returns the edges over which the first of some transactions came to know of another one; nil if
// none did.
func (g *graph) way(a axiom, from int32, to func(int32) bool) (way []edge) {
	came := map[int32]edge{from: {from: none}}
	now := []int32{from}
	for step := 0; step < a.steps && len(now) > 0; step++ {
		var next []int32
		for _, n := range now {
			for _, e := range g.edges[g.begin[n]:g.begin[n+1]] {
				if _, met := came[e.to]; met || a.knows.after(0, e.kind) == no || e.kind == then {
					continue
				}
				came[e.to] = e
				if next = append(next, e.to); !to(e.to) {
					continue
				}
				for back := e; back.from != none; back = came[back.from] {
					way = append(way, back)
				}
				slices.Reverse(way)
				return way
			}
		}
		now = next
	}
	return nil
}
