package transactions

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
)

// dependencies make the graph of what committed transactions did and saw.
func (h *observation) dependencies() *graph {
	transactions := int32(len(h.operations))
	g := &graph{transactions: transactions, nodes: transactions, edges: make([]edge, 0, len(h.writes)+2*len(h.reads)+4*len(h.operations))}
	for i := range h.objects {
		x := &h.objects[i]
		h.overwrites(g, x.order[:x.agreed])
	}
	latest := make([]*latecomers, len(h.objects))
	versions := make([]*latecomers, h.versionsOfRegisters())
	ordering, lists := h.needsOrder(), h.hasLists()
	for i := range h.reads {
		r := &h.reads[i]
		switch {
		case r.place == none:
		case lists && h.objects[r.key].list:
			if h.sawList(g, r) {
				lateAt(&latest[r.key]).seen(h, r)
			}
		case r.place > 0 && h.writes[r.place-1].transaction == r.transaction: // an anomaly by itself
		default:
			if r.place > 0 {
				h.saw(g, r.transaction, r.place-1)
			}
			if ordering || r.wrote != none {
				lateAt(&versions[h.version(r.key, r.place)]).seen(h, r)
			}
		}
	}
	if ordering || lists {
		h.unseen(latest, versions)
	}
	for _, l := range latest {
		l.link(h, g)
	}
	for _, l := range versions {
		switch {
		case ordering:
			l.link(h, g)
		case l != nil && len(l.readers) > 1: // below causal, visible and views need no rw edges of registers
			l.lostUpdate(h, l.readerSet())
		}
	}
	if ordering || !h.hasRegisters() {
		h.sessions(g)
		h.realTime(g)
	}
	g.finish()
	return g
}

// overwrites links the writers of a list's versions.
func (h *observation) overwrites(g *graph, order []int32) {
	before := int32(none)
	for _, id := range order {
		if !h.isLive(id) {
			continue
		}
		by := h.writes[id].transaction
		if before != none && before != by {
			g.add(before, by, id, ww)
		}
		before = by
	}
}

// saw links a transaction to the one whose write it saw.
func (h *observation) saw(g *graph, reader, id int32) {
	if by := h.writes[id].transaction; by != reader {
		g.add(by, reader, id, wr)
	}
}

// isLive: a committed transaction made that version.
func (h *observation) isLive(id int32) bool {
	return id != none && h.committed[h.writes[id].transaction]
}

// sawList links the reader of a list to who made the version that it saw, and to who made
// the next one. It returns true if nobody saw a next one.
func (h *observation) sawList(g *graph, r *read) bool {
	order, at := h.objects[r.key].order, r.place
	for at > 0 && order[at-1] != none && h.writes[order[at-1]].transaction == r.transaction {
		at--
	}
	by := int32(none)
	for i := at - 1; i >= 0 && by == none; i-- {
		if h.isLive(order[i]) {
			by = h.writes[order[i]].transaction
			h.saw(g, r.transaction, order[i])
		}
	}
	if at < r.place || at == int32(len(order)) { // it made the version itself, or that is the last
		return at == r.place
	}
	// Where the next version is none, or of who made this one, no level holds that minds who missed it.
	if id := order[at]; h.isLive(id) && h.writes[id].transaction != by && h.writes[id].transaction != r.transaction {
		g.add(r.transaction, h.writes[id].transaction, id, rw)
	}
	return false
}

// latecomers are the transactions that wrote to an object after a version of it, in an
// order that nobody saw, and those that saw the version.
type latecomers struct {
	made    int32 // the version: a write, or none
	readers []int32
	writes  []int32
}

func lateAt(l **latecomers) *latecomers {
	if *l == nil {
		*l = &latecomers{made: none}
	}
	return *l
}

// version numbers what a register may hold, by a read's place: a write, or nothing.
func (h *observation) version(key, place int32) int32 {
	if place == 0 {
		return int32(len(h.writes)) + 1 + key
	}
	return place
}

func (h *observation) versionsOfRegisters() int { return len(h.writes) + 1 + len(h.objects) }

// seen notes a reader of the version. What it wrote afterwards came after that: in a list by
// its nature, in a register because else, whoever wrote the version would be both before and
// after the reader, which no level admits that asks for more than PL-1.
func (l *latecomers) seen(h *observation, r *read) {
	l.readers = append(l.readers, r.transaction)
	if r.wrote != none && !h.objects[r.key].list {
		l.writes = append(l.writes, r.wrote)
	}
}

// unseen adds the writes that must come last because no read has them: to a list, those that
// the longest one lacks; to a register, all, after the version that holds nothing.
func (h *observation) unseen(latest, versions []*latecomers) {
	for id := range h.writes {
		w := &h.writes[id]
		x := &h.objects[w.key]
		switch {
		case !h.committed[w.transaction]:
		case x.register:
			if first := versions[h.version(w.key, 0)]; first != nil && w.next == none {
				first.writes = append(first.writes, int32(id))
			}
		case w.place == 0 && int(x.agreed) == len(x.order) && x.observer != none:
			l := lateAt(&latest[w.key])
			l.writes = append(l.writes, int32(id))
			for i := len(x.order) - 1; i >= 0 && l.made == none && len(l.writes) == 1; i-- {
				if h.isLive(x.order[i]) {
					l.made = x.order[i]
				}
			}
		}
	}
}

// link puts the readers of the version, and who made it, before all who wrote later but
// themselves.
func (l *latecomers) link(h *observation, g *graph) {
	if l == nil || len(l.writes) == 0 {
		return
	}
	by := func(id int32) int32 { return h.writes[id].transaction }
	earlier := l.readerSet() // those that are before the others, by their place among them or none
	l.lostUpdate(h, earlier)
	if l.made != none {
		earlier[by(l.made)] = none
	}
	isLater := func(id int32) int {
		if _, known := earlier[by(id)]; known {
			return 0
		}
		return 1
	}
	slices.SortFunc(l.writes, func(a, b int32) int {
		return cmp.Or(isLater(a)-isLater(b), cmp.Compare(by(a), by(b)), cmp.Compare(a, b))
	})
	l.writes = slices.CompactFunc(l.writes, func(a, b int32) bool { return by(a) == by(b) })
	var both []int32 // writes of those who are earlier than all but themselves, the last one first
	for i, id := range l.writes {
		if isLater(id) == 0 {
			earlier[by(id)] = i
			both = append(both, id)
		}
	}
	slices.Reverse(both)
	behind, ahead := h.standFor(g, l.writes), h.standFor(g, both)
	for _, from := range slices.Sorted(maps.Keys(earlier)) {
		k := rw
		if l.made != none && from == by(l.made) {
			k = ww
		}
		at := earlier[from]
		if at+1 < len(behind) {
			g.add(from, behind[at+1], l.writes[at+1], k)
		}
		if at > 0 {
			g.add(from, ahead[len(both)-at], l.writes[at-1], k)
		}
	}
}

// readerSet maps each reader of the version to none.
func (l *latecomers) readerSet() map[int32]int {
	readers := make(map[int32]int, len(l.readers))
	for _, reader := range l.readers {
		readers[reader] = none
	}
	return readers
}

// standFor returns a node for each write, which stands for the transaction that wrote it and
// those of all that follow.
func (h *observation) standFor(g *graph, writes []int32) []int32 {
	nodes := make([]int32, len(writes))
	for i := len(writes) - 1; i >= 0; i-- {
		nodes[i] = g.node()
		g.add(nodes[i], h.writes[writes[i]].transaction, writes[i], then)
		if i+1 < len(nodes) {
			g.add(nodes[i], nodes[i+1], none, then)
		}
	}
	return nodes
}

// lostUpdate: two transactions changed the version that both had read, so that one took no
// notice of the other, whichever came first (Berenson et al. 1995: P4).
func (l *latecomers) lostUpdate(h *observation, readers map[int32]int) {
	first := int32(none)
	for _, id := range l.writes {
		a, b := first, h.writes[id]
		switch _, hadRead := readers[b.transaction]; {
		case !hadRead || a != none && h.writes[a].transaction == b.transaction:
		case a == none:
			first = id
		default:
			a := h.writes[a]
			h.find(finding{name: anomaly.LostUpdate, told: []int32{b.transaction, a.transaction}, keys: []int32{a.key}, text: func(n *narrator) string {
				return fmt.Sprintf("%s wrote %d to %s, and %s wrote %d, after both had read the same version of it: one update ignored the other",
					n.who(b.transaction), b.value, name(h.objects[a.key].name), n.who(a.transaction), a.value)
			}})
			return
		}
	}
}

// sessions link the transactions of each process in their order.
func (h *observation) sessions(g *graph) {
	last := map[int]int32{}
	for t, o := range h.operations {
		if !h.committed[t] {
			continue
		}
		if before, some := last[o.Process]; some && h.operations[before].Complete <= o.Invoke {
			g.add(before, int32(t), none, process)
		}
		if h.acknowledged(int32(t)) {
			last[o.Process] = int32(t)
		}
	}
}

// realTime links transactions to those that were invoked after their acknowledgement. Where
// others were acknowledged since the last invocation, a new node stands for all until then.
func (h *observation) realTime(g *graph) {
	over := h.byAcknowledgement()
	past := int32(none)
	for t, o := range h.operations {
		if !h.committed[t] {
			continue
		}
		if len(over) > 0 && h.operations[over[0]].Complete < o.Invoke {
			before := past
			past = g.node()
			if before != none {
				g.add(before, past, none, then)
			}
		}
		for ; len(over) > 0 && h.operations[over[0]].Complete < o.Invoke; over = over[1:] {
			g.add(over[0], past, none, realTime)
		}
		if past != none {
			g.add(past, int32(t), none, then)
		}
	}
}
