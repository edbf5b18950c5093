package transactions

import (
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/pieces"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
)

// search has Porcupine look for an order of all transactions, where neither a cycle nor the greedy
// order has told whether there is one. If there is none, it tells of the fewest transactions that
// were found for which that is so. It has a fifth of the time.
func (h *observation) search(ctx context.Context, memory *court.Memory, known *levels) error {
	ctx, cancel := court.Share(ctx, 5)
	defer cancel()
	f := finding{text: func(n *narrator) string {
		const most = 8 // there may be many if the time did not suffice to leave them out
		var all []string
		for _, t := range n.told[:min(most, len(n.told))] {
			all = append(all, n.who(t))
		}
		if more := len(n.told) - most; more > 0 {
			all = append(all, fmt.Sprintf("%d more", more))
		}
		return fmt.Sprintf("no ordering explains what %s read and wrote", sentence.And(all))
	}}
	for t := range int32(len(h.operations)) {
		if h.committed[t] {
			f.told = append(f.told, t)
		}
	}
	for key := range int32(len(h.objects)) {
		f.keys = append(f.keys, key)
	}
	if len(f.told) > longest {
		return errOpen
	}
	explained := func(told []int32, s scope) (bool, error) {
		part := f
		part.told = told
		return court.Linearizable[situation](ctx, memory, retell(h.witness(part), s))
	}
	switch possible, err := explained(f.told, realTimes); {
	case err != nil:
		return errOpen
	case possible:
		known.prove(history.StrictSerializable)
		return nil
	}
	pieces.Leave(ctx, len(f.told), func(from, to int) int {
		fewer := slices.Delete(slices.Clone(f.told), from, to)
		if possible, err := explained(fewer, realTimes); err == nil && !possible {
			f.told = fewer
		}
		return len(f.told)
	})
	for f.scope = anyOrder; f.scope < realTimes; f.scope++ {
		if possible, err := explained(f.told, f.scope); err == nil && !possible {
			break
		}
	}
	f.name = inScope(anomaly.G2Item, f.scope)
	h.find(f)
	return nil
}
