package experiment

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
)

// An Outcome is what has become of one trial.
type Outcome struct {
	Seed uint64
	// Run needs no history. It may be nil if the Result has no verdict.
	Run    *history.Run
	Result checker.Result
	// Err says why there is no verdict, or what went wrong after it.
	Err error
	// Measuring marks the trial that measured the system.
	Measuring bool
}

// Checked reports whether the trial has a verdict.
func (o Outcome) Checked() bool { return o.Run != nil && o.Result.Verdict != "" }

func (o Outcome) violated() bool { return o.Result.AsClaimed == checker.NotAsClaimed }

// addsFigures reports whether a measuring trial has a case, or has waited for a failover in vain.
func (o Outcome) addsFigures() bool {
	isClockCase := func(e history.Event) bool { return e.Case == cases.Clock }
	return o.Checked() && (o.Result.Shows(anomaly.NoFailover) || slices.ContainsFunc(o.Run.Events, isClockCase))
}

// OutcomeOf returns the outcome of a worker's run that has been saved in dir.
func OutcomeOf(run trialloop.Run, dir string) Outcome {
	outcome := Outcome{Result: run.Result, Err: run.Err}
	if run.Err != nil && run.Dir != dir { // The worker's directory is temporary.
		outcome.Err = errors.New(strings.ReplaceAll(run.Err.Error(), run.Dir, dir) + "; the partial run is in " + dir)
	}
	recorded, err := history.ReadOptions{Pack: true, LeaveSteps: true}.ReadRun(dir)
	if err != nil {
		return Outcome{Err: cmp.Or(outcome.Err, err)}
	}
	recorded.History = history.History{}
	outcome.Run = recorded
	return outcome
}
