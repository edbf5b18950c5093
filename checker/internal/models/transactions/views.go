package transactions

import (
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// Monotonic atomic view (Bailis et al., "Highly available transactions", VLDB 7(3), 2013) is read
// atomic of what is read later: who has seen a write of a transaction sees its others from then on, or
// what came after them. Lists tell at once whether that is so. Of registers, it gives edges, as the
// levels of visible do: it is what Biswas & Enea 2019 and AWDIT call read committed, but that they
// keep the order of sessions, too.
var monotonic = axiom{history.MonotonicAtomicView, anomaly.Vanished, anyOrder, causes.within(anyOrder), 1, (*observation).knownBefore}

// views decides monotonic atomic view where read atomic may not hold.
func (h *observation) views(ctx context.Context, g *graph, known *levels) {
	if !h.needed.has(monotonic.level) || known.holds(history.ReadAtomic) || known.refuted.has(history.ReadCommitted) {
		return
	}
	whole := *g
	whole.edges = slices.Concat(g.edges, monotonic.edges(h, ctx, g))
	if ctx.Err() != nil {
		known.leave(monotonic.level)
		return
	}
	whole.finish()
	component, cyclic := whole.components(depends.within(monotonic.scope))
	if cyclic {
		h.tellClosed(ctx, g, &whole, component, monotonic)
	}
	if cyclic || h.refuted[monotonic.name] {
		known.refute(monotonic.name)
	}
}

// knownBefore: who has seen a write of a transaction knows of all its others from then on.
func (h *observation) knownBefore(context.Context, *graph) (edges []edge) {
	all, made := make([]place, len(h.reads)), make([]place, 0, len(h.writes))
	for i, r := range h.reads {
		all[i] = place{r.transaction, r.key, int32(i)}
	}
	for id, w := range h.writes {
		if w.next == none && h.committed[w.transaction] {
			made = append(made, place{w.transaction, w.key, int32(id)})
		}
	}
	reads, writes := sorted(all, len(h.operations)), sorted(made, len(h.operations))
	metBy := slices.Repeat([]int32{none}, len(h.operations)) // the latest reader of each transaction
	for i := range h.reads {
		reader, saw := h.reads[i].transaction, h.maker(&h.reads[i])
		if saw == none || metBy[h.writes[saw].transaction] == reader {
			continue
		}
		metBy[h.writes[saw].transaction] = reader
		common(reads.Of(reader), writes.Of(h.writes[saw].transaction), func(later, missed int32) {
			if int32(i) < h.reads[later].again {
				edges = h.mustSee(edges, &h.reads[later], saw, missed)
			}
		})
	}
	return edges
}

// maker returns the write of another transaction that made what was read; or none.
func (h *observation) maker(r *read) int32 {
	x := &h.objects[r.key]
	if !x.list {
		if r.place > 0 && h.writes[r.place-1].transaction != r.transaction {
			return r.place - 1
		}
		return none
	}
	for i := r.place - 1; i >= 0; i-- {
		if id := x.order[i]; h.isLive(id) && h.writes[id].transaction != r.transaction {
			return id
		}
	}
	return none
}

// common goes through the keys that one transaction has read and another has written.
func common(reads, writes []place, each func(read, write int32)) {
	if len(writes) < len(reads) {
		for _, w := range writes {
			i, _ := find(reads, w.at)
			for ; i < len(reads) && reads[i].at == w.at; i++ {
				each(reads[i].id, w.id)
			}
		}
		return
	}
	for _, r := range reads {
		if i, both := find(writes, r.at); both {
			each(r.id, writes[i].id)
		}
	}
}

// mustSee has a read see a write, or what came after it, as its transaction had seen another write of
// the same one.
func (h *observation) mustSee(edges []edge, r *read, saw, write int32) []edge {
	w, isList := h.writes[write], h.objects[r.key].list
	if r.place == none || w.place == none || isList && w.place > 0 && w.place <= r.place {
		return edges
	}
	if by := h.maker(r); !isList && r.place > 0 {
		if by != none && h.writes[by].transaction != w.transaction {
			edges = append(edges, edge{w.transaction, h.writes[by].transaction, by, ww})
		}
		return edges
	}
	if !h.refuted[anomaly.Vanished] {
		first, reader := h.writes[saw], r.transaction
		h.find(finding{name: anomaly.Vanished, told: []int32{reader, w.transaction}, keys: []int32{first.key, w.key}, text: func(n *narrator) string {
			return fmt.Sprintf("%s saw the %d that %s wrote to %s, and then read %s without the %d that %s wrote to it",
				n.who(reader), first.value, n.who(w.transaction), name(h.objects[first.key].name), name(h.objects[w.key].name), w.value, n.who(w.transaction))
		}})
	}
	return edges
}

// metBefore reports whether a transaction had seen a write of another one when it read something.
func (h *observation) metBefore(r *read, by int32) bool {
	for i := r.again - 1; i >= 0 && h.reads[i].transaction == r.transaction; i-- {
		if saw := h.maker(&h.reads[i]); saw != none && h.writes[saw].transaction == by {
			return true
		}
	}
	return false
}
