package banks

import (
	"context"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/sums"
	"github.com/rashomon-io/rashomon/harness/history"
)

// fewSteps is the size of a bank that Porcupine decides at once.
const fewSteps = 12

// findsOrder reports whether package sums finds a linearization in a quarter of the time that is left.
// The initial balances must be known, and every read must be within its bounds.
func (b *bank) findsOrder(ctx context.Context) bool {
	ctx, cancel := court.Share(ctx, 4)
	defer cancel()
	h := sums.History{Initial: b.rules.Balances, Overdraft: b.rules.Negative}
	for _, s := range b.steps {
		var step sums.Step
		step.Call, step.Return = s.Interval()
		if s.Kind == history.ReadAll {
			step.Balances = s.Output.Ints()
		} else {
			step.Move = sums.Move{From: int(s.Input.At(0)), To: int(s.Input.At(1)), Amount: s.Input.At(2)}
			step.Refused = s.Outcome == history.Fail
		}
		h.Steps = append(h.Steps, step)
	}
	return h.Linearizable(ctx)
}
