package search

import "github.com/rashomon-io/rashomon/checker/internal/models/register"

// try lets each effect happen that may follow c.
func (r *registerPass) try(c []uint64) {
	copy(r.before, c)
	for _, k := range r.available {
		if o := r.returning; !r.useful.contains(r.classes[k].to) && (o.kind != write || o.class != k) {
			continue
		}
		if slot, ok := r.writeOf(r.before, k); ok {
			r.happen(k, slot)
		}
	}
	for _, k := range r.swapsFrom[r.before[0]] {
		slots, n := r.swapsOf(r.before, k)
		for _, slot := range slots[:n] {
			if slot >= 0 || r.useful.contains(r.classes[k].to) {
				r.happen(k, slot)
			}
		}
	}
}

// writeOf returns the slot of the write of a class that happens next. In a rough
// pass one of unknown outcome happens first if there are plenty, but not before
// the operation that returns.
func (r *registerPass) writeOf(c []uint64, k int32) (slot int32, ok bool) {
	if o := r.returning; r.rough() && r.left(c, k) >= r.plenty() && (o.kind != write || o.class != k) {
		r.now.outgrown = true
		return -1, true
	}
	return r.first(c, k)
}

// swapsOf returns the slots of the swaps of a class of which one happens next:
// the first, and also the first that is not done. In a rough pass, one that is
// done does not happen if it is replaceable.
func (r *registerPass) swapsOf(c []uint64, k int32) (slots [2]int32, n int) {
	slot, ok := r.first(c, k)
	if !ok {
		return slots, 0
	}
	done := r.layout.done(c)
	if slot >= 0 && !done.has(slot) {
		slots[0] = slot
		return slots, 1
	}
	if r.rough() && r.replaceable(c, k) {
		r.now.outgrown = true
	} else {
		slots[0], n = slot, 1
	}
	if slot < 0 {
		return slots, n
	}
	for _, i := range r.open[k] {
		if slot := r.operations[i].slot; !done.has(slot) {
			slots[n] = slot
			return slots, n + 1
		}
	}
	return slots, n
}

// replaceable: a write may happen instead of a swap of a class. When joining it
// must be one of those that are never used up.
func (r *registerPass) replaceable(c []uint64, k int32) bool {
	w := r.writesTo[r.classes[k].to]
	if w < 0 {
		return false
	}
	slot, ok := r.writeOf(c, w)
	return ok && (slot < 0 || !r.now.join)
}

// swapFollows: a swap may be the next effect after c.
func (r *registerPass) swapFollows(c []uint64) bool {
	for _, k := range r.swapsFrom[c[0]] {
		if _, n := r.swapsOf(c, k); n > 0 {
			return true
		}
	}
	return false
}

// plenty is how many operations of one effect and unknown outcome may be treated
// as if there were no end of them.
func (r *registerPass) plenty() int {
	if r.now.join {
		return 1
	}
	return 8
}

// rough: the pass saves effort where operations of unknown outcome are concerned,
// and is not exact then: dropping, it uses some that it need not; joining, it
// never uses them up.
func (r *registerPass) rough() bool { return r.level <= r.maxRough }

// happen lets an operation of a class take effect after the configuration
// before, and keeps the outcome unless that is useless or hopeless. The slot is
// -1 if the operation is of unknown outcome.
func (r *registerPass) happen(k int32, slot int32) {
	class := r.classes[k]
	copy(r.after, r.before)
	r.after[0] = uint64(class.to)
	done, spent := r.layout.done(r.after), r.layout.spent(r.after)
	hit, notHit := r.hit[class.to], r.notHit[class.to]
	isWrite := class.from == register.None
	observed := false
	for w := range done {
		newly := (hit[w] | r.excluders[w]&^notHit[w]) &^ done[w]
		observed = observed || newly&^r.writes[w] != 0
		done[w] |= newly
		if isWrite {
			done[w] |= r.writes[w]
		}
	}
	switch {
	case slot < 0 && r.rough() && r.now.join:
		r.now.outgrown = true
	case slot < 0:
		class.spend(r.after)
	default:
		done.set(slot)
		spent.set(slot)
	}
	o := r.returning
	returns := o.writes() && spent.has(o.slot) || !o.writes() && done.has(o.slot)
	if isWrite && !returns && !observed && !r.swapFollows(r.after) {
		return
	}
	if r.hopeless(r.after, register.Value(r.before[0])) {
		return
	}
	if returns {
		r.settle(r.after)
	} else {
		r.todo = r.trying.add(r.after, r.todo)
	}
}
