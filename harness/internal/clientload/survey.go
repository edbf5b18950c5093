package clientload

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// Survey has the stopped workers try their generators' reads once, and returns the acknowledged
// ones. They stay out of the history. A worker gives up when a read times out.
func (l *Load) Survey(ctx context.Context, generator func(worker int) Generator) []history.Operation {
	l.unrecorded.Store(true)
	defer l.unrecorded.Store(false)
	answers := make([][]history.Operation, len(l.seats))
	l.run(ctx, l.ownSeats(), func(worker int) Generator {
		next, silent := generator(worker), false
		note := func(o *history.Operation) {
			silent = o != nil && o.Outcome == history.Info
			if o != nil && o.Outcome == history.OK {
				answers[worker] = append(answers[worker], *o)
			}
		}
		return func(r *Round, now time.Duration, previous *history.Operation) (Step, bool) {
			r.AfterOperation(note)
			step, ok := next(r, now, previous)
			return step, ok && !silent && !l.Kinds().OfOperation(&step.Operation).Updates
		}
	}, 1, 0)
	return slices.Concat(answers...)
}
