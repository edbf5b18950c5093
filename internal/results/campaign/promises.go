package campaign

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/results/promises"
)

// poolEvidence returns a copy of the runs, in which those pass that other runs of their target make up for.
func poolEvidence(runs []Run) []Run {
	tallies := map[string]*promises.Tally{}
	for _, run := range runs {
		if tallies[run.Cell.Target] == nil {
			tallies[run.Cell.Target] = new(promises.Tally)
		}
		tallies[run.Cell.Target].Add(run.Seed, run.Promises)
	}
	pooled := slices.Clone(runs)
	for i, run := range runs {
		if run.AsClaimed == checker.Undecided && tallies[run.Cell.Target].MakesUpFor(run.Promises) {
			pooled[i].AsClaimed, pooled[i].Why = checker.AsClaimed, ""
		}
	}
	return pooled
}

// totalPromises adds up the promises of the runs.
func totalPromises(runs []Run) checker.Promises {
	var tally promises.Tally
	for _, run := range runs {
		tally.Add(run.Seed, run.Promises)
	}
	return tally.Promises()
}
