package transactions

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/harness/history"
)

// order finds the versions of each object, and which of them each read saw. A list tells
// all its versions up to itself (Kingsbury & Alvaro 2020: traceability), so the longest one
// that was read tells the order of all that was ever seen.
func (h *observation) order() error {
	lists := h.hasLists() // if not, no read needs to fetch its object, which is a cache miss
	for i := 0; lists && i < len(h.reads); i++ {
		r := &h.reads[i]
		if x := &h.objects[r.key]; x.observer == none || len(r.text) > len(x.longest) {
			x.longest, x.observer = r.text, r.transaction
		}
	}
	for key := range h.objects {
		x := &h.objects[key]
		if x.list && x.register {
			return court.Reason(fmt.Sprintf("%s is used both as a list and as a register; use separate keys", name(x.name)))
		}
		if x.list && !h.versions(int32(key)) {
			return court.Reason(fmt.Sprintf("a list read from %s has a non-integer element", name(x.name)))
		}
	}
	soonest := h.soonest()
	for i := range h.reads {
		r, find := &h.reads[i], h.lookUp
		if lists && h.objects[r.key].list {
			find = h.place
		}
		if !find(r) {
			return court.Reason(fmt.Sprintf("%s was read as %.40s; want integers", name(h.objects[r.key].name), r.text))
		}
		h.foreseen(r, soonest)
	}
	return nil
}

// versions finds who made each version of a list; false if its elements are no integers.
func (h *observation) versions(key int32) bool {
	x := &h.objects[key]
	aborted := int32(none) // the last write that is in the list although it failed
	var repeated []int32
	sound := elements(x.longest, func(value int64) {
		id := h.writer(x.observer, element{key, value})
		switch {
		case id == none:
			h.phantom(x.observer, key, value)
			x.order = append(x.order, none)
			return
		case h.writes[id].place > 0:
			repeated = append(repeated, id)
			x.order = append(x.order, none)
			return
		}
		w := &h.writes[id]
		w.place = int32(len(x.order)) + 1
		x.order = append(x.order, id)
		switch {
		case h.failed(w.transaction):
			aborted = id
			return
		case aborted != none:
			h.dirty(aborted, id)
			aborted = none
		}
		h.committed[w.transaction] = true
	})
	x.agreed = int32(len(x.order))
	h.repeated(x, repeated)
	return sound
}

// writer returns the write that a transaction saw; none if there is none. What was written again
// after a failure, and seen before that, is of the transaction that had failed.
func (h *observation) writer(reader int32, version element) int32 {
	id, known := h.writeOf(version)
	if !known {
		return none
	}
	failures := h.failures[version]
	if len(failures) > 0 && h.timed && h.operations[reader].Complete < h.operations[h.writes[id].transaction].Invoke {
		return failures[0]
	}
	return id
}

// repeated tells of writes that a list has again: as often as others failed to make them, these
// were there, too. Which of the places is whose, nobody knows.
func (h *observation) repeated(x *object, again []int32) {
	times := map[int32]int{}
	for _, id := range again {
		w := &h.writes[id]
		failures := h.failures[element{w.key, w.value}]
		if times[id]++; times[id] > len(failures) {
			h.find(finding{name: anomaly.DuplicateElements, told: []int32{x.observer, w.transaction}, keys: []int32{w.key}, text: func(n *narrator) string {
				return fmt.Sprintf("%s saw %d twice in %s, but %s appended it only once", n.who(x.observer), w.value, name(x.name), n.who(w.transaction))
			}})
			continue
		}
		failed := h.writes[failures[times[id]-1]].transaction
		h.find(finding{name: anomaly.G1a, told: []int32{x.observer, failed, w.transaction}, keys: []int32{w.key}, text: func(n *narrator) string {
			return fmt.Sprintf("%s saw %d twice in %s: %s appended it once, and %s appended it in a transaction that failed", n.who(x.observer), w.value, name(x.name), n.who(w.transaction), n.who(failed))
		}})
		if w.place > 0 {
			x.order[w.place-1], w.place = none, none
		}
	}
}

// dirty: a committed version was made of one that was rolled back (Kingsbury & Alvaro
// 2020: dirty update).
func (h *observation) dirty(aborted, id int32) {
	failed, w := h.writes[aborted], h.writes[id]
	observer := h.objects[w.key].observer
	h.failure(failed, finding{name: anomaly.DirtyUpdate, told: []int32{w.transaction, failed.transaction, observer}, keys: []int32{w.key}, text: func(n *narrator) string {
		return fmt.Sprintf("%s appended %d to %s after the %d appended by %s, whose transaction had failed", n.who(w.transaction), w.value, name(h.objects[w.key].name), failed.value, n.who(failed.transaction))
	}})
}

// failure notes a finding about a write that had failed. If it was made again later, only time
// tells that it was not that one.
func (h *observation) failure(w write, f finding) {
	if len(h.failures[element{w.key, w.value}]) > 0 {
		f.shown, f.scope = fmt.Sprint(w.value), realTimes
	}
	h.find(f)
}

func (h *observation) phantom(reader, key int32, value int64) {
	h.find(finding{name: anomaly.PhantomRead, told: []int32{reader}, keys: []int32{key}, shown: fmt.Sprint(value), text: func(n *narrator) string {
		return fmt.Sprintf("%s saw %d in %s, but no transaction ever wrote that value", n.who(reader), value, name(h.objects[key].name))
	}})
}

// place finds the version of a list that a read saw; false if its elements are no integers.
func (h *observation) place(r *read) bool {
	x := &h.objects[r.key]
	if !begins(x.longest, r.text) {
		return h.incompatible(r)
	}
	r.place = int32(count(r.text))
	for i := r.place - 1; i >= 0; i-- {
		switch id := x.order[i]; {
		case id == none:
			return true
		case h.failed(h.writes[id].transaction):
			h.aborted(r.transaction, id)
		default:
			h.intermediate(r, id)
			return true
		}
	}
	return true
}

// soonest returns, for each append, the one that comes first in the list among it and its
// transaction's later appends to that key; none if no read has any of them.
func (h *observation) soonest() []int32 {
	if !h.hasLists() {
		return nil
	}
	first := make([]int32, len(h.writes))
	for id, w := range slices.Backward(h.writes) {
		if first[id] = none; w.next != none {
			first[id] = first[w.next]
		}
		if w.place > 0 && (first[id] == none || w.place < h.writes[first[id]].place) {
			first[id] = int32(id)
		}
	}
	return first
}

// foreseen: a transaction saw what it wrote only afterwards. It depends on itself, which is the
// shortest circular information flow (G1c).
func (h *observation) foreseen(r *read, soonest []int32) {
	if r.next == none {
		return
	}
	id, reader := r.place-1, r.transaction
	if h.objects[r.key].list {
		if id = soonest[r.next]; id == none || h.writes[id].place > r.place {
			return
		}
	} else if id < r.next || h.writes[id].transaction != reader {
		return
	}
	w := h.writes[id]
	h.find(finding{name: anomaly.G1c, told: []int32{reader}, keys: []int32{r.key}, text: func(n *narrator) string {
		return fmt.Sprintf("%s saw %d in %s, which the same transaction wrote only afterwards", n.who(reader), w.value, name(h.objects[w.key].name))
	}})
}

// aborted: a committed transaction saw what one wrote that had failed (Adya et al. 2000:
// G1a).
func (h *observation) aborted(reader, id int32) {
	w := h.writes[id]
	h.failure(w, finding{name: anomaly.G1a, told: []int32{reader, w.transaction}, keys: []int32{w.key}, text: func(n *narrator) string {
		return fmt.Sprintf("%s saw the %d that %s wrote to %s, in a transaction that failed", n.who(reader), w.value, n.who(w.transaction), name(h.objects[w.key].name))
	}})
}

// intermediate: a transaction saw what another wrote, and wrote over before it committed
// (Adya et al. 2000: G1b).
func (h *observation) intermediate(r *read, id int32) {
	w, reader := h.writes[id], r.transaction
	if w.next == none || w.transaction == reader {
		return
	}
	h.find(finding{name: anomaly.G1b, told: []int32{reader, w.transaction}, keys: []int32{w.key}, text: func(n *narrator) string {
		return fmt.Sprintf("%s saw the %d that %s wrote to %s, but not that transaction's next write to the same key", n.who(reader), w.value, n.who(w.transaction), name(h.objects[w.key].name))
	}})
}

// incompatible: two transactions read lists of which neither begins with the other. One of
// them is no version in any order, so it was never committed (Kingsbury & Alvaro 2020:
// incompatible orders). It is told so unless the read shows itself what was not committed.
func (h *observation) incompatible(r *read) (sound bool) {
	x, reader, key := &h.objects[r.key], r.transaction, r.key
	common, shown := difference(r.text, x.longest)
	x.agreed = min(x.agreed, common)
	committed := true
	sound = elements(r.text, func(value int64) { committed = h.source(r, value) != none && committed })
	if !sound || !committed {
		return sound
	}
	other := x.observer
	here, there, _ := strings.Cut(shown, ",")
	h.find(finding{name: anomaly.IncompatibleOrder, told: []int32{reader, other}, keys: []int32{key}, shown: shown, text: func(n *narrator) string {
		return fmt.Sprintf("%s saw %s in %s where %s saw %s", n.who(reader), here, name(h.objects[key].name), n.who(other), there)
	}})
	return true
}

// source returns the write that a read saw; none if no committed transaction made it.
func (h *observation) source(r *read, value int64) int32 {
	id := h.writer(r.transaction, element{r.key, value})
	switch {
	case id == none:
		h.phantom(r.transaction, r.key, value)
	case h.failed(h.writes[id].transaction):
		h.aborted(r.transaction, id)
	default:
		return id
	}
	return none
}

// lookUp finds who wrote the value that a register's read saw; false if that is no integer.
// The place is that of the write, from 1, and 0 for nothing.
func (h *observation) lookUp(r *read) bool {
	if r.place = 0; r.text == "" {
		return true
	}
	value, err := strconv.ParseInt(r.text, 10, 64)
	if err != nil {
		return false
	}
	id := h.source(r, value)
	if r.place = none; id != none {
		r.place = id + 1
		h.committed[h.writes[id].transaction] = true
		h.intermediate(r, id)
	}
	return true
}

// acknowledged reports whether a transaction's client was told that it had committed.
func (h *observation) acknowledged(t int32) bool { return h.operations[t].Outcome == history.OK }
