package transactions

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
)

// A target is a level that needs a search: serializability or snapshot isolation, in a scope.
type target struct {
	snapshots bool
	scope     scope
}

// targets are ordered so that none implies an earlier one. Real time comes first because it
// leaves the fewest choices, and an order that keeps it proves the weaker levels too.
var targets = []target{{false, realTimes}, {true, realTimes}, {false, sessions}, {true, sessions}, {false, anyOrder}, {true, anyOrder}}

func (t target) level() string {
	if t.snapshots {
		return ofSnapshots[t.scope]
	}
	return serializable[t.scope]
}

// A transaction reads at its start event and writes at its commit event. Under serializability
// both are the same event. The other nodes of a graph have as many events as a transaction.

func (t target) start(node int32) int32 {
	if t.snapshots {
		return 2 * node
	}
	return node
}

func (t target) commit(node int32) int32 {
	if t.snapshots {
		return 2*node + 1
	}
	return node
}

func (t target) node(event int32) int32 {
	if t.snapshots {
		return event / 2
	}
	return event
}

// precedences calls each for every pair of events that the graph orders. It skips the nodes that
// no transaction leads to within the scope.
func (t target) precedences(g *graph, each func(from, to int32)) {
	counts := before.within(t.scope)
	reached := make([]bool, t.start(g.nodes))
	var pending []int32
	link := func(from, to int32) {
		each(from, to)
		if t.node(to) >= g.transactions && !reached[to] {
			reached[to] = true
			pending = append(pending, to)
		}
	}
	for n := range g.transactions {
		if t.snapshots {
			each(t.start(n), t.commit(n))
		}
		for _, e := range g.edges[g.begin[n]:g.begin[n+1]] {
			switch {
			case counts.after(0, e.kind) == no:
			case e.kind == rw:
				link(t.start(n), t.commit(e.to))
			default:
				link(t.commit(n), t.start(e.to))
			}
		}
		for len(pending) > 0 {
			from := pending[len(pending)-1]
			pending = pending[:len(pending)-1]
			node := t.node(from)
			for _, e := range g.edges[g.begin[node]:g.begin[node+1]] {
				link(from, t.start(e.to)+from-t.start(node))
			}
		}
	}
}

// An access is to one version of a key: a write, or none for the initial version.
type access struct{ key, write int32 }

// accesses index the committed transactions for the search.
type accesses struct {
	reads    model.Lists[access] // of registers, by transaction
	installs model.Lists[access] // the last write to each key, by transaction
	readers  model.Lists[int32]  // by write
}

func (h *observation) accesses() *accesses {
	if h.accessed != nil {
		return h.accessed
	}
	a := &accesses{}
	a.reads = model.Collect(len(h.operations), func(add func(int32, access)) {
		for i := range h.reads {
			if r := &h.reads[i]; r.place != none && h.objects[r.key].register {
				add(r.transaction, access{r.key, r.place - 1})
			}
		}
	})
	a.installs = model.Collect(len(h.operations), func(add func(int32, access)) {
		for id, w := range h.writes {
			if w.next == none && h.committed[w.transaction] {
				add(w.transaction, access{w.key, int32(id)})
			}
		}
	})
	a.readers = model.Collect(len(h.writes), func(add func(int32, int32)) {
		for t := range int32(len(h.operations)) {
			for _, r := range a.reads.Of(t) {
				if r.write != none {
					add(r.write, t)
				}
			}
		}
	})
	h.accessed = a
	return a
}

// readsOf returns the reads of a transaction.
func (h *observation) readsOf(t int32) []read {
	from, _ := slices.BinarySearchFunc(h.reads, t, func(r read, t int32) int { return int(r.transaction - t) })
	to, _ := slices.BinarySearchFunc(h.reads, t+1, func(r read, t int32) int { return int(r.transaction - t) })
	return h.reads[from:to]
}
