package registers

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/harness/history"
)

// nameResurrections reports the lost deletes of a key as resurrected values. If it lost both
// deletes and writes, it gets a violation for each, because a claim may allow only one.
func (r *rewrite) nameResurrections(ctx context.Context, memory *court.Memory, h *object, v *verdict) {
	isLoss := func(c confirmed) bool { return c.name == anomaly.LostCommit }
	if !r.deleted[h.key] || !slices.ContainsFunc(v.found, isLoss) {
		return
	}
	f := h.facts(v.counts)
	for _, ofDelete := range []bool{true, false} {
		if slices.ContainsFunc(v.found, func(c confirmed) bool { return isLoss(c) && r.undoesDelete(c) == ofDelete }) {
			continue
		}
		observer, lost := f.proofOfLoss(func(w int32) bool { return r.isDelete(h.operation(w)) == ofDelete })
		if observer < 0 {
			continue
		}
		witness := h.origins().enclose(ctx, memory, candidate{anomaly: anomaly.LostCommit, told: []int32{observer, lost, h.firstObserver(h.steps[observer].From)}})
		if witness == nil {
			v.err = errHidden
			continue
		}
		c := confirmed{anomaly: anomaly.LostCommit, name: anomaly.LostCommit, told: []*history.Operation{h.operation(observer), h.operation(lost)}}
		part := witness.history()
		for i := range int32(len(part.steps)) {
			c.witness = append(c.witness, part.operation(i))
		}
		v.found = append(v.found, c)
	}
	for i, c := range v.found {
		if isLoss(c) && r.undoesDelete(c) {
			v.found[i].name, v.found[i].also = anomaly.Resurrected, []anomaly.Name{anomaly.LostCommit}
		}
	}
}

func (r *rewrite) isDelete(o *history.Operation) bool {
	recorded := r.original[o]
	return recorded != nil && recorded.Kind == history.Delete
}

// undoesDelete reports whether the update that a violation shows to be lost is a delete.
func (r *rewrite) undoesDelete(c confirmed) bool {
	return (c.anomaly == anomaly.LostCommit || c.anomaly == anomaly.Resurrected) && r.isDelete(c.told[1])
}

// proofOfLoss returns one of the wanted lost commits, and a final read or a swap that missed it.
// It returns -1 if there is none.
func (f *facts) proofOfLoss(wanted func(w int32) bool) (observer, lost int32) {
	oldest := int32(-1) // of the acknowledged swaps after w, the one that saw the oldest value
	for w := int32(len(f.steps)) - 1; w >= 0; w-- {
		s := &f.steps[w]
		if _, isLost := f.lost[w]; isLost && wanted(w) {
			if read, atEnd := f.missedAtEnd[w]; atEnd {
				return read, w
			}
			if oldest >= 0 && f.steps[oldest].Call > s.Ret && f.older(oldest, w) {
				return oldest, w
			}
		}
		if s.Observes() && s.Writes() && s.Ret != register.Never && (oldest < 0 || f.over(w) < f.over(oldest)) {
			oldest = w
		}
	}
	return -1, -1
}
