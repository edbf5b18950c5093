package hunting

import (
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/promises"
)

// A workloadTally adds up the evidence of each workload by itself. A trial of registers shows nothing about sets.
type workloadTally map[string]*promises.Tally

func (w workloadTally) add(workload string, seed uint64, trial checker.Promises) {
	if w[workload] == nil {
		w[workload] = &promises.Tally{}
	}
	w[workload].Add(seed, trial)
}

// refine adds what no trial of a workload tested to the hunt's list. That is not needed for a single workload.
func (w workloadTally) refine(list counts.NotTested) counts.NotTested {
	if len(w) < 2 {
		return list
	}
	for _, workload := range slices.Sorted(maps.Keys(w)) {
		totals := w[workload].Promises()
		if promises.TestedTooLittle(totals) {
			list = append(list, counts.Untested{Text: "no trial of some workloads tested enough", Feature: workload})
			continue
		}
		for _, p := range totals {
			if p.Named && p.Status == checker.NotChecked {
				list = append(list, counts.Untested{Text: fmt.Sprintf("%q was not checked for some workloads", p.Name), Feature: workload})
			}
		}
	}
	return list
}

// neverTested returns a promise for each workload that tested too little in all of several trials. The user has written
// its operations, and they may never work.
func (w workloadTally) neverTested() (open checker.Promises) {
	const enoughTrials = 3 // Fewer may all have drawn faults under which nothing is served.
	for _, workload := range slices.Sorted(maps.Keys(w)) {
		total := xslices.Find(*w[workload], func(total *promises.Total) bool { return total.Name == claims.TestedEnough })
		if len(w) > 1 && promises.TestedTooLittle(w[workload].Promises()) && total.Trials >= enoughTrials {
			open = append(open, checker.Promise{
				Name: claims.Runs(workload), Status: checker.NotChecked, Required: true,
				Detail: fmt.Sprintf("No trial of the %s workload tested enough. %s", workload, total.Detail),
			})
		}
	}
	return open
}
