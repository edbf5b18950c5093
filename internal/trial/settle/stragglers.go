package settle

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
)

// A Straggler is a final read that lacked an update.
type Straggler struct {
	Worker int
	Read   history.Operation
	// Since is about when the oldest update that it lacked was acknowledged.
	Since time.Duration
}

func stragglerOf(worker int, r *account.Read, gap account.Gap) *Straggler {
	if gap.Count == 0 || r.Op.Kind == history.ReadLog { // of which a pass has several pages
		return nil
	}
	s := &Straggler{worker, *r.Op, r.Op.Invoke}
	for _, u := range gap.Updates {
		s.Since = min(s.Since, u.Complete)
	}
	return s
}

// Repeats reports whether a repetition of the read had the same answer. A set may list its elements in any order.
func (s Straggler) Repeats(o *history.Operation) bool {
	if o.Outcome != history.OK {
		return false
	}
	return slices.Equal(slices.Sorted(slices.Values(account.Scalars(o.Output))), slices.Sorted(slices.Values(account.Scalars(s.Read.Output))))
}

// stragglers returns each node's read that is furthest behind, among those that other nodes answered differently.
func (r *round) stragglers(different map[question]map[uint64]bool) []Straggler {
	var all []Straggler
	for who, a := range r.answers {
		if a.straggler != nil && len(different[who.question]) > 1 {
			all = append(all, *a.straggler)
		}
	}
	slices.SortFunc(all, func(a, b Straggler) int {
		return cmp.Or(cmp.Compare(a.Read.Node, b.Read.Node), cmp.Compare(a.Since, b.Since), cmp.Compare(a.Read.Invoke, b.Read.Invoke), cmp.Compare(a.Worker, b.Worker))
	})
	return slices.CompactFunc(all, func(a, b Straggler) bool { return a.Read.Node == b.Read.Node })
}
