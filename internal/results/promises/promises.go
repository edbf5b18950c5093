// Package promises adds up what several trials showed of each promise, for hunts, comparisons and campaigns.
package promises

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Tally has a total for each promise of any trial.
type Tally []*Total

// A Total is a promise with the strongest status that it had in any trial, and the evidence of all such trials.
type Total struct {
	checker.Promise
	Seed   uint64 // the first one with that status
	Trials int    // with that status
}

// strength orders the results of a promise.
func strength(p checker.Promise) (rank int) {
	switch p.Status {
	case checker.Broken:
		rank = 4
	case checker.Held:
		rank = 2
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
			if !p.Named {
				continue
			}
			p = checker.Promise{Name: p.Name, Status: checker.NotChecked, Named: true, Required: true, Unexercised: true, Detail: "its trials tested too little"}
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
	}
}

// Expect adds promises of the command that no trial has mentioned.
func (t *Tally) Expect(promises checker.Promises) {
	for _, p := range promises {
		if t.find(p.Name) == nil {
			*t = append(*t, &Total{Promise: p})
		}
	}
}

// Promises returns the totals. Their Conformance is the verdict of a command whose trials have all been decided.
func (t Tally) Promises() checker.Promises {
	return xslices.Map(t, func(total *Total) checker.Promise { return total.Promise })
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
	enough := xslices.Find(trial, func(p checker.Promise) bool { return p.Name == claims.TestedEnough })
	return enough.Required && enough.Status == checker.NotChecked
}
