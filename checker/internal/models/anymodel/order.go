package anymodel

import (
	"context"

	"github.com/rashomon-io/rashomon/checker/internal/models/search"
)

// An ordering is a valid order of some operations of an object.
type ordering struct {
	operations []int // indices of Problem.Operations
	longest    bool  // there is no longer one
}

// noteOrder keeps the order of a depth-first search of all operations, unless a better one is known.
func (o *object) noteOrder(found search.Answer) {
	longest := found.Verdict != search.Unknown
	if o.best.longest || !longest && len(found.Order) <= len(o.best.operations) {
		return
	}
	o.best = ordering{make([]int, len(found.Order)), longest}
	for place, i := range found.Order {
		o.best.operations[place] = o.order[i]
	}
}

// findOrder searches depth first, if another method has decided and does not know the longest order.
func (o *object) findOrder(ctx context.Context, bytes uint64) {
	if o.best.longest || o.verdict == search.Unknown || ctx.Err() != nil {
		return
	}
	r := o.runner(ctx)
	model := r.knowing()
	o.noteOrder(r.answer(search.NewDepthFirst(model, o.spans, search.NewMemory(bytes))))
}
