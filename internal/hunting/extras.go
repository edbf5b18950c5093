package hunting

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// leastSeedsForExtras is the length from which a passing hunt of a simulated Go package runs further trials.
const leastSeedsForExtras = 20

// runExtras looks for leaks and data races, as long as the hunt passes.
func (s *search) runExtras(ctx context.Context, totals *tally) (err error) {
	passes := func() bool { return err == nil && totals.result().Conformance() == checker.AsClaimed }
	if passes() && ctx.Err() == nil {
		err = s.checkLeaks(ctx, totals)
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

// extraFaults returns the nemesis of a trial that is none of the seeds. The system must survive it, so it has those of the wanted
// faults that the seeds had, and could have had in any variant. It is "" if only the user's own words remain.
func (s *search) extraFaults(totals *tally, wanted ...faulttext.Fault) string {
	if s.mix == nil {
		return ""
	}
	allowed := xslices.FilterMap(wanted, func(f faulttext.Fault) (string, bool) {
		return f.String(), totals.Faults[f.Family] > 0 && s.mix.AllowsAny(f.Family)
	})
	if len(allowed) == 0 && s.mix.ChoosesVictims() {
		return faulttext.None
	}
	return faulttext.Join(allowed...)
}

// hasFailed reports whether a trial has a violation that its claim does not accept.
func hasFailed(run trialloop.Run) bool {
	return run.Result.AsClaimed == checker.NotAsClaimed || run.Crash != nil && run.Crash.Known == ""
}

// addExtra adds a finding that the hunt's workers cannot replay, so that it is neither shrunk nor saved as a test's failure.
func (s *search) addExtra(totals *tally, run trialloop.Run, found Example) (err error) {
	found.Trial = run.Trial
	found.Dir, err = totals.copy(run, s.options.Report)
	totals.extras = append(totals.extras, Finding{Example: found, Seeds: 1, FirstSeed: run.Trial.Seed, FoundAfter: time.Since(totals.began)})
	totals.Unexpected = append(totals.Unexpected, found.Title())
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
