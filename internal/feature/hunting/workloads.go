package hunting

import (
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/execution/promises"
	"github.com/rashomon-io/rashomon/internal/record/claims"
)

// A workloadTally adds up the evidence of each workload by itself. A trial of registers shows nothing about sets.
type workloadTally map[string]*promises.Tally

func (w workloadTally) add(workload string, seed uint64, trial checker.Promises) {
	if w[workload] == nil {
		w[workload] = &promises.Tally{}
	}
	w[workload].Add(seed, trial)
}

// refine adds what no trial of a workload tested to a hunt's caveats, in place of those that name only the promise. That
// is not needed for a single workload.
func (w workloadTally) refine(caveats counts.NotTested) counts.NotTested {
	if len(w) < 2 {
		return caveats
	}
	caveats = slices.DeleteFunc(caveats, func(c counts.Untested) bool { return c.Text == claims.Unchecked })
	for _, workload := range slices.Sorted(maps.Keys(w)) {
		totals := xslices.Map(*w[workload], func(total *promises.Total) checker.Promise { return total.Promise })
		if promises.TestedTooLittle(totals) {
			caveats = append(caveats, counts.Untested{Text: "no trial of some workloads tested enough", Feature: workload})
			continue
		}
		for _, p := range totals {
			if p.Named && p.Status == checker.NotChecked {
				caveats = append(caveats, counts.Untested{Text: fmt.Sprintf("%q was not checked for some workloads", p.Name), Feature: workload})
			}
		}
	}
	return caveats
}
