package compare

import (
	"cmp"
	"context"
	"path/filepath"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/compare/experiment"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/internal/worlds"
	"github.com/rashomon-io/rashomon/reports/runreport"
)

// A runner runs the trials of one system.
type runner struct {
	System
	workers *trialloop.Workers // nil if they run in this process
}

// forExperiment prepares the system that has this number, counted from 1. If that fails, its trials return the error.
func (s System) forExperiment(ctx context.Context, number int, options Options) experiment.System {
	r, system := runner{System: s}, experiment.System{Name: s.Name}
	example, err := s.openTrial(options.Seed)
	if err == nil {
		system.Name, system.Example = example.Target.String(), example
		if s.leavesSizeOpen(example) {
			system.Example.Nodes = 0
		}
	}
	if err == nil && options.Workers && s.described != nil && worker.IsVirtual(example.World) {
		r.workers = &trialloop.Workers{Virtual: true, Limit: worker.Limit(example)}
		r.workers.Binary, err = worker.Self(ctx, s.program, example, options.Progress)
	}
	in := func(dir string, seeded bool) func(context.Context, spec.Trial) experiment.Outcome {
		return func(ctx context.Context, timing spec.Trial) experiment.Outcome {
			switch {
			case err != nil:
				return experiment.Outcome{Err: err}
			case seeded:
				return r.run(ctx, timing, filepath.Join(dir, trialloop.SeededDir(number, s.Name, timing.Seed)))
			}
			return r.run(ctx, timing, filepath.Join(dir, trialloop.NumberedDir(number, s.Name)))
		}
	}
	system.Measure = in(filepath.Join(options.Dir, experiment.MeasurementsDir), false)
	system.Run = in(options.Dir, options.Repeat > 1)
	return system
}

// leavesSizeOpen reports whether the trial's number of nodes is only the catalog's default.
func (s System) leavesSizeOpen(trial harness.Trial) bool {
	target := trial.Target
	return s.described != nil && s.described.Nodes == 0 && s.described.Replay == "" &&
		target.Defaults.Nodes == 0 && len(target.Services.Names) == 0 && len(target.Roles) == 0 && !isAttached(trial)
}

func isAttached(trial harness.Trial) bool {
	_, attached := trial.World.(worlds.Standing)
	return attached
}

// run runs one trial, and leaves it in dir.
func (r runner) run(ctx context.Context, timing spec.Trial, dir string) (outcome experiment.Outcome) {
	if r.workers != nil {
		return r.runInWorker(ctx, timing.Or(*r.described), dir)
	}
	trial, err := r.openTrial(timing.Seed)
	if err == nil {
		trial, err = withTiming(trial, timing)
	}
	if err != nil {
		return experiment.Outcome{Err: err}
	}
	if r.program != "" {
		trial.Command = timing.Or(*r.described).Command(r.program)
		caller.Of(&trial).Repeat = nil
	}
	trial.Dir = dir
	outcome.Run, outcome.Result, outcome.Err = harness.Run(ctx, trial)
	if outcome.Run != nil {
		outcome.Run.History = history.History{} // to save memory; reports read it again
	}
	return outcome
}

func (r runner) runInWorker(ctx context.Context, trial spec.Trial, dir string) (outcome experiment.Outcome) {
	err := r.workers.RunOne(ctx, trial, func(run trialloop.Run) error {
		if run.NoManifest != nil {
			return cmp.Or(run.Err, run.NoManifest)
		}
		err := run.Save(dir, runreport.Write)
		outcome = experiment.OutcomeOf(run, dir)
		return err
	})
	outcome.Err = cmp.Or(err, outcome.Err)
	return outcome
}
