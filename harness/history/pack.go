package history

import (
	"cmp"
	"iter"
	"slices"
	"time"
)

// Pack returns operations in packed form. They must be ordered by Invoke. The result is nil
// unless all of them are operations of registers and no two were invoked at the same time.
func Pack(operations iter.Seq[*Operation]) *Packed {
	p := &Packed{byName: map[string]*packedKey{}}
	var pending []*Operation // by Complete, the earliest last
	var spare []*Operation
	completeUntil := func(now time.Duration) bool {
		for last := len(pending) - 1; last >= 0 && pending[last].Complete <= now; last-- {
			if p.complete(pending[last]) != nil {
				return false
			}
			pending, spare = pending[:last], append(spare, pending[last])
		}
		return true
	}
	for o := range operations {
		if o.Complete < o.Invoke || !completeUntil(o.Invoke) || p.invoke(o) != nil {
			return nil
		}
		if len(spare) == 0 {
			spare = append(spare, new(Operation))
		}
		own := spare[len(spare)-1]
		*own, spare = *o, spare[:len(spare)-1]
		at, _ := slices.BinarySearchFunc(pending, o.Complete, func(other *Operation, t time.Duration) int { return cmp.Compare(t, other.Complete) })
		pending = slices.Insert(pending, at, own)
	}
	if !completeUntil(Never) || p.finish(p.latest) != nil {
		return nil
	}
	return p
}
