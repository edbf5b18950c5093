package hunt

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A promiseTally adds up what the trials showed of each promise.
type promiseTally struct {
	totals []*promiseTotal
}

type promiseTotal struct {
	checker.Promise
	seed    uint64 // the first one with the promise's status
	trials  int    // with that status
	waiting int    // trials that pass once another one has exercised the promise
}

// strength orders the statuses: the strongest one of any trial is that of the hunt.
func strength(p checker.Promise) int {
	rank := 2 * slices.Index([]checker.PromiseStatus{checker.NotChecked, checker.Held, checker.Broken}, p.Status)
	if p.Required {
		rank++
	}
	return rank
}

func (t *promiseTally) add(seed uint64, result checker.Result) {
	for _, p := range result.Promises {
		if p.Status == checker.Held && result.Vacuous != "" {
			continue
		}
		if p.Status == checker.Held { // its margin is that of one trial
			p.Detail = ""
		}
		total := xslices.Find(t.totals, func(total *promiseTotal) bool { return total.Name == p.Name })
		switch {
		case total == nil:
			total = &promiseTotal{Promise: p, seed: seed, trials: 1}
			t.totals = append(t.totals, total)
		case strength(p) > strength(total.Promise):
			*total = promiseTotal{Promise: p, seed: seed, trials: 1}
		case strength(p) == strength(total.Promise):
			total.Evidence += p.Evidence
			total.trials++
		}
		if p.Required && p.Unexercised && onlyUnexercised(result) {
			total.waiting++
		}
	}
}

// onlyUnexercised reports whether a trial is inconclusive only because it gave some promises no occasion to break, as one
// with a single node does for convergence.
func onlyUnexercised(result checker.Result) bool {
	others := xslices.Filter(result.Promises, func(p checker.Promise) bool { return !p.Unexercised })
	return result.Promises.Conformance() == checker.Undecided && checker.Promises(others).Conformance() == checker.AsClaimed
}

// addTo stores the totals. If no trial has exercised a required promise, the trials that needed it are undecided.
func (t *promiseTally) addTo(r *Result) {
	var worst promiseTotal
	for _, total := range t.totals {
		r.Promises = append(r.Promises, total.Promise)
		if total.Status == checker.NotChecked && total.waiting > worst.waiting {
			worst = *total
		}
		if total.Status == checker.Broken && !total.Required {
			r.tolerated = append(r.tolerated, fmt.Sprintf("in %s, first with seed %d: %s", plural.Count(total.trials, "trial"), total.seed, total.Detail))
		}
	}
	if worst.waiting > 0 {
		r.Undecided[worst.Name+" was never checked: "+worst.Detail] = worst.waiting
	}
}
