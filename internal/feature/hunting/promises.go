package hunting

import (
	"fmt"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/execution/promises"
	"github.com/rashomon-io/rashomon/internal/execution/summary"
	"github.com/rashomon-io/rashomon/internal/record/claims"
)

// addPromises stores the totals. If no trial has exercised a required promise, the trials that needed it are undecided.
func (r *Result) addPromises(totals promises.Tally) {
	var worst promises.Total
	for _, total := range totals {
		r.Promises = append(r.Promises, total.Promise)
		if total.Status == checker.NotChecked && total.Waiting > worst.Waiting {
			worst = *total
		}
		switch {
		case claims.IsKnown(total.Name):
			if total.Status == checker.Broken || len(r.Unexpected) == 0 { // A failed hunt may have stopped too soon to see it.
				r.known = append(r.known, summary.KnownRow(total.Promise, plural.Count(total.Trials, "trial")))
			}
		case total.Name == claims.TrueAnswers:
			r.client = fmt.Sprintf("with seed %d, %s", total.Seed, total.Detail)
		case total.Status == checker.Broken && !total.Required:
			r.tolerated = append(r.tolerated, fmt.Sprintf("in %s, first with seed %d: %s", plural.Count(total.Trials, "trial"), total.Seed, total.Detail))
		}
	}
	if worst.Waiting > 0 {
		r.Undecided[worst.Name+" was never checked: "+worst.Detail] = worst.Waiting
	}
}
