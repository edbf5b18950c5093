package nodetest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

const (
	// maxRounds ends the faults of a trial whose bug no longer shows.
	maxRounds = 30
	// recorded is the time in which the recorder writes an operation to the history.
	recorded = 200 * time.Millisecond
)

// RunUntil is like [Run] for a bug that is a race inside the nodes, which neither a script nor, without the patched
// runtime, a seed can decide. The faults phase repeats the trial's schedule, for the trial's Duration each time, until
// the history has one of the anomalies, or any if none is named. They must be visible without the final reads.
func RunUntil(t testing.TB, trial harness.Trial, anomalies ...anomaly.Name) (*history.Run, checker.Result) {
	t.Helper()
	trial.Dir = runDir(t)
	trial.Nemesis = rounds{trial.Nemesis, trial.Duration, func(ctx context.Context) bool {
		run, err := history.ReadRun(trial.Dir)
		return err == nil && Shows(trial.Workload.Check(ctx, run, checker.Options{}), anomalies...)
	}}
	trial.Duration = time.Millisecond
	return Run(t, trial)
}

// rounds plays a nemesis again and again until done returns true.
type rounds struct {
	harness.Nemesis
	length time.Duration
	done   func(context.Context) bool
}

func (r rounds) Play(ctx context.Context, stage harness.Stage) error {
	ctx = context.WithoutCancel(ctx)
	record, latest := stage.Record, 0
	for range maxRounds {
		earlier := latest // Each round numbers its faults from 1.
		stage.Duration = r.length
		stage.Record = func(event history.Event) {
			if event.Fault > 0 {
				event.Fault += earlier
				latest = max(latest, event.Fault)
			}
			record(event)
		}
		round, cancel := context.WithTimeout(ctx, r.length)
		err := r.Nemesis.Play(round, stage)
		<-round.Done()
		cancel()
		time.Sleep(recorded)
		if err != nil || r.done(ctx) {
			return err
		}
	}
	return fmt.Errorf("the bug did not show in %d rounds", maxRounds)
}
