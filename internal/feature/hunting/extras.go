package hunting

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/feature/trialloop"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
	"github.com/rashomon-io/rashomon/internal/world/inspect"
)

// leastSeedsForExtras is the length from which a passing hunt of a simulated Go package runs further trials.
const leastSeedsForExtras = 20

// runExtras looks for leaks and data races, as long as the hunt passes. MustSurvive is as for checkLeaks.
func (s *search) runExtras(ctx context.Context, totals *tally, mustSurvive bool) (err error) {
	passes := func() bool { return err == nil && totals.result().Conformance() == checker.AsClaimed }
	if passes() && ctx.Err() == nil {
		err = s.checkLeaks(ctx, totals, mustSurvive)
	}
	switch {
	case !passes():
	case ctx.Err() != nil:
		totals.skipped = []string{"leaks and data races, because the hunt was interrupted"}
	case s.raceWorker == nil:
		totals.skipped = append(totals.skipped, "data races, which only go test -race and rashomon hunt without --world look for")
	default:
		err = s.checkRaces(ctx, totals)
	}
	return err
}

// runExtra runs a trial that is none of the seeds. It has the hunt's claim and timeouts, but its own load and faults.
// The plan may be nil. The run's directory lasts until release is called.
func (s *search) runExtra(ctx context.Context, binary pool.Binary, trial spec.Trial, plan *inspect.Plan) (run trialloop.Run, release func() error) {
	const longest = 5 * time.Minute // for a build, or for minutes of virtual time
	fixed := s.config.Fixed
	fixed.Replay, fixed.Waits, fixed.Operations, fixed.Rate, fixed.SyncTime, fixed.Age = "", nil, 0, 0, 0, 0
	trial = trial.Or(fixed).Or(spec.Trial{Workload: s.workload, Seed: s.firstSeed})
	workers, err := worker.NewPool(ctx, binary, 1, s.workers.Limit+longest)
	if err != nil {
		return trialloop.Run{Outcome: pool.Outcome{Err: err}}, func() error { return nil }
	}
	return trialloop.NewRun(trial, workers.Inspect(trial, plan)), workers.Close
}
