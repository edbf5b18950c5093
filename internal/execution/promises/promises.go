// Package promises adds up what several trials showed of each promise, for hunts and campaigns.
package promises

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/claims"
)

// A Tally has a total for each promise of any trial.
type Tally []*Total

// A Total is a promise with the strongest status that it had in any trial, and the evidence of all such trials.
type Total struct {
	checker.Promise
	Seed    uint64 // the first one with that status
	Trials  int    // with that status
	Waiting int    // trials that pass once another one has exercised the promise
}

// strength orders the results of a promise. One that a trial left unchecked for another reason than a lack of occasion, such
// as a bound on outages beside a missing failover, has not held just because it did in other trials.
func strength(p checker.Promise) (rank int) {
	switch {
	case p.Status == checker.Broken:
		rank = 6
	case p.Status == checker.Held:
		rank = 2
	case p.Named && !p.Required && !p.Unexercised:
		rank = 4
	}
	if p.Required {
		rank++
	}
	return rank
}

// Add counts the promises of a trial. One that tested too little is no evidence that any of them holds.
func (t *Tally) Add(seed uint64, trial checker.Promises) {
	for _, p := range trial {
		if p.Status == checker.Held && TestedTooLittle(trial) {
			continue
		}
		if p.Status == checker.Held { // its margin is that of one trial
			p.Detail = ""
		}
		total := t.find(p.Name)
		switch {
		case total == nil:
			total = &Total{Promise: p, Seed: seed, Trials: 1}
			*t = append(*t, total)
		case strength(p) > strength(total.Promise):
			*total = Total{Promise: p, Seed: seed, Trials: 1}
		case strength(p) == strength(total.Promise):
			total.Evidence += p.Evidence
			total.Trials++
		}
		if p.Required && p.Unexercised && OnlyUnexercised(trial) {
			total.Waiting++
		}
	}
}

func (t *Tally) find(name string) *Total {
	return xslices.Find(*t, func(total *Total) bool { return total.Name == name })
}

// MakesUpFor reports whether an inconclusive trial counts as a pass, because others have checked every promise
// that it did not exercise. The trial must have been added.
func (t *Tally) MakesUpFor(trial checker.Promises) bool {
	return OnlyUnexercised(trial) && !slices.ContainsFunc(trial, func(p checker.Promise) bool {
		return p.Required && p.Status == checker.NotChecked && t.find(p.Name).Status == checker.NotChecked
	})
}

// OnlyUnexercised reports whether a trial is inconclusive only because it gave some promises no occasion to break, as one
// with a single node does for convergence.
func OnlyUnexercised(trial checker.Promises) bool {
	others := xslices.Filter(trial, func(p checker.Promise) bool { return !p.Unexercised })
	return trial.Conformance() == checker.Undecided && checker.Promises(others).Conformance() == checker.AsClaimed
}

// TestedTooLittle reports whether a trial is vacuous.
func TestedTooLittle(trial checker.Promises) bool {
	return slices.ContainsFunc(trial, func(p checker.Promise) bool { return p.Name == claims.TestedEnough && p.Status == checker.NotChecked })
}
