package transactions

import (
	"cmp"
	"slices"
)

// complete returns the history with an order of all writes to each key, as if all had been
// lists: first those whose order is known, then the others as they were acknowledged.
func (h *observation) complete() *observation {
	whole := *h
	whole.objects, whole.writes, whole.reads = slices.Clone(h.objects), slices.Clone(h.writes), slices.Clone(h.reads)
	var late []int32
	for id, w := range h.writes {
		switch {
		case !h.committed[w.transaction] || w.place != 0:
		case w.next == none || h.objects[w.key].list:
			late = append(late, int32(id))
		default: // its transaction wrote over it at once
			whole.writes[id].place = none
		}
	}
	slices.SortFunc(late, func(a, b int32) int {
		s, t := h.writes[a].transaction, h.writes[b].transaction
		return cmp.Or(cmp.Compare(h.operations[s].Complete, h.operations[t].Complete), cmp.Compare(s, t), cmp.Compare(a, b))
	})
	for i := range whole.objects {
		x := &whole.objects[i]
		x.order, x.list, x.register = slices.Clip(x.order), true, false
	}
	for _, id := range late {
		x := &whole.objects[h.writes[id].key]
		x.order = append(x.order, id)
		x.agreed = int32(len(x.order))
		whole.writes[id].place = x.agreed
	}
	for i := range whole.reads {
		if r := &whole.reads[i]; r.place > 0 && h.objects[r.key].register {
			r.place = whole.writes[r.place-1].place
		}
	}
	return &whole
}
