package checker

import (
	"context"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/weaker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// Keeps reports whether a run proves to keep a guarantee that it has not claimed, such as "monotonic reads". Model is
// the Model of the run's [Result]. Keeps does not search for a linearization, so it returns false for a guarantee that only
// such an order would prove, as it does when ctx ends or the check needs more memory than the limit.
func Keeps(ctx context.Context, run *history.Run, model, guarantee string, memoryBytes uint64) bool {
	claiming := *run
	claiming.Manifest.Claim = history.Claim{Guarantees: []string{guarantee}}
	unknown := weaker.Recorded(string(guarantees.Unknown), "")
	findings := weaker.Check(ctx, weaker.Trial{
		Run: &claiming, Policy: policy.Of(claiming.Manifest.Claim), Model: modeltable.Of(model),
		Budget:  court.Budget{MemoryBytes: memoryBytes},
		Tell:    func(string, *history.Operation) string { return "" },
		Ordered: unknown,
		Level:   func(string) weaker.Finding { return unknown },
	})
	verdict, _ := findings[0].Verdict()
	return guarantees.Verdict(verdict) == guarantees.Holds
}
