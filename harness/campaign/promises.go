package campaign

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/execution/promises"
)

// poolEvidence adds up the promises of a cell's runs. It also returns a copy of the runs, in which those
// pass that the others make up for.
func poolEvidence(runs []Run) (totals checker.Promises, pooled []Run) {
	var tally promises.Tally
	for _, run := range runs {
		tally.Add(run.Seed, run.Promises)
	}
	totals = xslices.Map(tally, func(total *promises.Total) checker.Promise { return total.Promise })
	for _, run := range runs {
		if run.AsClaimed == checker.Undecided && tally.MakesUpFor(run.Promises) {
			run.AsClaimed, run.Why = checker.AsClaimed, ""
		}
		pooled = append(pooled, run)
	}
	return totals, pooled
}

// flagUnchecked adds the caveat of each named promise that no run checked. If the claim differs by workload, only
// some of the runs have it.
func (t *Tally) flagUnchecked(runs []Run) {
	unchecked := map[string]bool{}
	for _, p := range t.Promises {
		unchecked[p.Name] = p.Named && p.Status == checker.NotChecked
	}
	for _, run := range runs {
		for _, caveat := range run.NotTested {
			if unchecked[caveat.Feature] && !slices.Contains(t.NotTested, caveat) {
				t.NotTested = append(t.NotTested, caveat)
			}
		}
	}
}
