package failedrun

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/base/yamlfile"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// completeRecord checks a stored record, and gives a new one its seed and the trial that found the run.
func (r *Run) completeRecord() (err error) {
	for _, stored := range []json.RawMessage{r.Similar.Trial, r.Similar.Hunt} {
		if err := json.Unmarshal(stored, new(spec.Trial)); stored != nil && err != nil {
			return fmt.Errorf("%s: %w", filepath.Join(r.Dir, fixcheck.File), err)
		}
	}
	if r.Similar.Counted() {
		return nil
	}
	origin := cmp.Or(r.seed, r.origin())
	r.Similar.Seed = r.Manifest.Seed
	if origin != nil && r.Similar.Trial == nil { // A shrunk run has that of the run which it came from.
		r.Similar.Seed = cmp.Or(r.Manifest.Seed, origin.Seed)
		r.Similar.Trial, err = json.Marshal(origin)
	}
	return err
}

// origin returns the trial that draws the run's faults again, or nil if the seed has not determined those.
func (r *Run) origin() *spec.Trial {
	asked, trial := r.Manifest.Request, r.redrawn()
	if asked == nil || trial == nil {
		return nil
	}
	trial.Parameters = trial.WithRequest(*asked)
	trial.Interval = asked.Interval
	return trial
}

// redrawn returns a trial with the run's settings and kinds of faults, or nil if those are unknown.
func (r *Run) redrawn() *spec.Trial {
	trial, err := spec.Trial{Replay: r.Dir}.WithReplayed()
	if err != nil || r.Manifest.Replayed && r.Manifest.Request == nil {
		return nil
	}
	trial.Target, trial.Replay, trial.Nemesis = "", "", r.Manifest.Nemesis
	return &trial
}

// similar returns a similar run of a replay.
func (r *Run) similar(replay spec.Trial, redrawn bool, seed uint64) spec.Trial {
	if !redrawn {
		replay.Seed = seed
		return replay
	}
	var trial spec.Trial
	_ = json.Unmarshal(r.Similar.Trial, &trial) // completeRecord has tried
	trial.Seed, trial.Target = cmp.Or(seed, trial.Seed), cmp.Or(replay.Target, r.Manifest.Asked())
	if r.Manifest.Test != "" {
		trial.Target = replay.Target
	}
	if yamlfile.HasExtension(trial.Workload) {
		trial.Workload = cmp.Or(r.Manifest.WorkloadFile, trial.Workload)
	}
	return checkedLike(replay, trial)
}

// runner returns the runner of a replay's similar runs. It passes the one that a check shows to keep.
func (r *Run) runner(replay spec.Trial, keep func(spec.Trial, pool.Outcome)) (fixcheck.Runner, error) {
	replayers, err := r.start()
	if err == nil {
		_, err = replayers.pool.Prepare(r.similar(replay, r.Manifest.Version == 0, 1)) // aging is outside the limits
	}
	if err != nil {
		return fixcheck.Runner{}, err
	}
	run := func(trial spec.Trial) fixcheck.Outcome {
		outcome := replayers.pool.Inspect(trial, nil)
		judged := judge(outcome, r.Similar.Only)
		judged.Release = func(shown bool) {
			if shown {
				keep(trial, outcome)
			}
			outcome.Discard()
		}
		return judged
	}
	return fixcheck.Runner{
		Parallel: replayers.parallel, Virtual: replayers.virtual, OnlyRedrawn: r.Manifest.Version == 0, Show: replayers.progress.Show,
		UseAllTime: r.options.UseAllTime, Shrunk: r.Manifest.Replayed && (r.seed == nil || replayers.virtual), Hunt: r.hunter(replay, keep),
		Run:       func(redrawn bool, seed uint64) fixcheck.Outcome { return run(r.similar(replay, redrawn, seed)) },
		Control:   func(seed uint64) fixcheck.Outcome { return run(r.control(replay, seed, asControl)) },
		Faultless: func(seed uint64) fixcheck.Outcome { return run(r.control(replay, seed, withoutFaults)) },
		Promised:  fixcheck.Promised(r.Dir),
		Whole: func(seed uint64) fixcheck.Outcome {
			return fixcheck.WithFullLoad(r.Dir, func(dir string) fixcheck.Outcome {
				return run(checkedLike(replay, spec.Trial{Replay: dir, Target: replay.Target, Seed: seed}))
			})
		},
	}, nil
}

// control returns the trial that found a replay's run, with a change that removes its faults.
func (r *Run) control(replay spec.Trial, seed uint64, change func(spec.Trial) spec.Trial) spec.Trial {
	trial := r.similar(replay, true, seed)
	if recorded, err := (spec.Trial{Replay: r.Dir}).WithReplayed(); err == nil && r.Similar.Trial == nil {
		recorded.Target, recorded.Replay, recorded.Seed = trial.Target, "", seed
		trial = recorded
	}
	return checkedLike(replay, change(trial))
}

func withoutFaults(t spec.Trial) spec.Trial {
	t.Nemesis, t.Interval, t.Waits = faulttext.None, 0, nil
	return t
}

// asControl returns the control run for a failure of the trial: a short, light load without faults.
func asControl(t spec.Trial) spec.Trial {
	t = withoutFaults(t)
	t.Concurrency, t.Operations, t.Timeout = 0, 0, 0
	t.Rate = fixcheck.LightRate
	t.Duration = time.Second
	return t
}

// checkedLike returns the trial with the engine and the budget that a replay sets.
func checkedLike(replay, trial spec.Trial) spec.Trial {
	return spec.Trial{Engine: replay.Engine, CheckTime: replay.CheckTime, CheckMemoryMiB: replay.CheckMemoryMiB}.Or(trial)
}

// judge returns whether a replay counts as failing. Only is as in a [fixcheck.Record].
func judge(outcome pool.Outcome, only anomaly.Name) fixcheck.Outcome {
	judged := fixcheck.OutcomeIn(outcome.Dir, outcome.Result, only, outcome.Err)
	if death, died := errors.AsType[*pool.Death](outcome.Err); died && death.OfNode && cmp.Or(only, anomaly.NodeCrashed) == anomaly.NodeCrashed {
		judged.Failures = []anomaly.Violation{{Anomaly: anomaly.NodeCrashed}}
		judged.Err, judged.Unchecked = nil, nil
	}
	return judged
}

// Count adds to the counts of similar runs, as [fixcheck.Runner.Count] does, and saves them. The bug must still be there.
func (r *Run) Count(usual, limit time.Duration) error {
	if r.seed == nil && !r.Similar.Counted() {
		if c, err := r.Case(); err == nil { // a saved plan has no result
			r.Similar.Only = c.only
		}
	}
	runner, err := r.runner(spec.Trial{Replay: r.Dir}, nil)
	if err != nil {
		return err
	}
	runner.Count(r.replayers.ctx, &r.Similar, usual, limit)
	return r.Similar.Write(r.Dir)
}

// CanConfirm reports whether a replay changes at most the target of its run, so that [Run.Confirm] may follow it.
func CanConfirm(replay spec.Trial) bool {
	replay, err := replay.WithReplayed()
	if err != nil {
		return false
	}
	recorded, err := spec.Trial{Replay: replay.Replay}.WithReplayed()
	changes := replay.ChangesFrom(recorded)
	return err == nil && !changes.Run && !changes.Claim
}

// WithCounts returns the run whose similar runs check a fix of this one, and its replay. That is the run itself, unless
// only the run that it was shrunk to has counts, and those suffice.
func (r *Run) WithCounts(replay spec.Trial) (*Run, spec.Trial) {
	if r.Similar.Counted() || r.Similar.Shrunk == "" {
		return r, replay
	}
	small, err := Open(r.ctx, filepath.Join(r.Dir, r.Similar.Shrunk), r.options)
	r.Warn("open the shrunk run of", err)
	if err != nil || !small.Similar.Sufficient() {
		return r, replay
	}
	return small, checkedLike(replay, spec.Trial{Replay: small.Dir, Target: replay.Target, Consent: replay.Consent})
}

// Confirm follows a replay in which the violation has not recurred, and whose target may differ from the run's. It runs
// similar runs as [fixcheck.Runner.Check] does, and passes the failing run to show to keep. A later call of keep replaces
// an earlier one. Failed has the replay's outcomes if [Run.FailsOtherwise] holds for them.
func (r *Run) Confirm(replay spec.Trial, most int, limit time.Duration, keep func(spec.Trial, pool.Outcome), failed ...fixcheck.Outcome) (fixcheck.Check, error) {
	runner, err := r.runner(replay, keep)
	if err != nil {
		return fixcheck.Check{}, err
	}
	runner.Original = fixcheck.OriginalIn(r.Dir, r.Similar.Only)
	return runner.Check(r.ctx, r.Similar, most, limit, failed...), nil
}

// FailsOtherwise reports whether replays have failed, but only with violations that differ from the run's.
func (r *Run) FailsOtherwise(replays ...fixcheck.Outcome) bool {
	return fixcheck.OriginalIn(r.Dir, r.Similar.Only).DiffersFrom(replays...)
}
