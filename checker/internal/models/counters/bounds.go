package counters

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// CheckBounds checks the guarantee history.CounterBounds: a read counts every increment that was acknowledged
// before its call, and none that was invoked after its return. It reports the first violation of each key.
func CheckBounds(ctx context.Context, run *history.Run, budget court.Budget) *model.Answer {
	answer := model.NewAnswer()
	answer.EachKey(ctx, run, budget, "counter", func(ctx context.Context, memory *court.Memory, key string, operations []*history.Operation) (model.Confirmed, error) {
		c, err := newCounter(key, history.Never, operations)
		if err != nil {
			return model.Confirmed{}, err
		}
		c.boundByIncrements()
		if first := slices.IndexFunc(c.reads, (*reading).behind); first >= 0 {
			return model.Confirm(ctx, memory, []model.Candidate{c.outside(c.reads[first])})
		}
		return model.Confirmed{}, nil
	})
	return answer
}

// claimsOnlyBounds reports whether no ordering could change whether the claim is kept.
func claimsOnlyBounds(claim policy.Policy) bool {
	return claim.OnlyGuarantees() && len(claim.Forbidden()) == 0 && claim.Has(history.CounterBounds)
}
