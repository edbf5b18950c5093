package failedrun

import (
	"cmp"
	"context"
	"encoding/json"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/search/mix"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// FoundByHunt records what all seeds of the hunt that found the run have shared. The check of a fix may then use all the
// faults that this hunt could, and otherwise only those of the run.
func (r *Run) FoundByHunt(shared spec.Trial) (err error) {
	shared.Target, shared.Consent, shared.Seed = "", "", 0
	if r.Similar.Hunt, err = json.Marshal(shared); err != nil {
		return err
	}
	return r.Similar.Write(r.Dir)
}

// huntedLike returns what the seeds of a hunt for the run's bug share, which includes its workload. If the hunt that found
// the run has varied that, a second trial leaves it open, because a fix may cover only one kind of request.
func (r *Run) huntedLike(replay spec.Trial) []spec.Trial {
	found := r.similar(replay, true, 0)
	if r.Similar.Hunt == nil {
		found.Nodes = cmp.Or(found.Nodes, len(r.Manifest.Nodes))
		return []spec.Trial{found}
	}
	var shared spec.Trial
	_ = json.Unmarshal(r.Similar.Hunt, &shared) // completeRecord has tried
	open := checkedLike(replay, spec.Trial{Target: found.Target, World: found.World, Settings: found.Settings, Seed: found.Seed}.Or(shared))
	own := spec.Trial{Workload: found.Workload}.Or(open)
	if shared.Workload != "" {
		return []spec.Trial{own}
	}
	return []spec.Trial{own, open}
}

// configureHunt returns the configuration of a hunt whose seeds share a trial.
func (r *Run) configureHunt(shared spec.Trial) (mix.Config, error) {
	if r.options.Hunt != nil {
		config := *r.options.Hunt
		config.Fixed = shared
		return config, nil
	}
	fixed, example, err := mix.Resolve(r.ctx, shared, r.options.Catalog)
	if err != nil {
		return mix.Config{}, err
	}
	return mix.NewConfig(r.options.Catalog, fixed, example, r.options.Worker.Repeats), nil
}

// hunter implements [fixcheck.Runner.Hunt]. It returns nil if the trial that found the run is unknown or cannot vary.
func (r *Run) hunter(replay spec.Trial, keep func(spec.Trial, pool.Outcome)) func(context.Context, int, time.Time, func(fixcheck.Outcome) bool) error {
	ofOtherProgram := r.options.Hunt == nil && (r.Manifest.Test != "" || r.options.Catalog.Target == nil)
	if r.Similar.Trial == nil || ofOtherProgram || driverrun.IsScenario(r.Manifest) {
		return nil
	}
	return func(ctx context.Context, seeds int, deadline time.Time, done func(fixcheck.Outcome) bool) error {
		shared := r.huntedLike(replay)
		workers := &trialloop.Workers{Binary: r.options.Worker, Virtual: r.replayers.virtual}
		var series []*trialloop.Series
		for _, trial := range shared {
			config, err := r.configureHunt(trial)
			if err != nil {
				return err
			}
			config.Ages, config.Run, config.KeepsGoing = nil, workers.Run, false
			choices := mix.New(ctx, config)
			series = append(series, &trialloop.Series{Workers: workers, Mix: choices})
			workers.Limit = max(workers.Limit, r.replayLimit()+choices.Longest())
		}
		ctx, stop := context.WithCancel(ctx)
		defer stop()
		started := 0
		loop := trialloop.Loop{
			Workers: []*trialloop.Workers{workers}, Deadline: deadline,
			Next: func() (*trialloop.Series, uint64) {
				if started == seeds {
					return nil, 0
				}
				turn, round := started%len(series), started/len(series)
				started++
				return series[turn], shared[turn].Seed + uint64(1+turn*seeds+round)
			},
			Done: func(run trialloop.Run) error {
				outcome := judge(run.Outcome, r.Similar.Only)
				events, _ := runfiles.EventsIn(filepath.Join(run.Dir, history.NemesisFile)) // A trial that did not begin has none.
				outcome.Families = xslices.FilterMap(events, func(e history.Event) (string, bool) { return e.Family, e.Type == history.Inject })
				outcome.Workload = run.Trial.Workload
				outcome.Release = func(shown bool) {
					if shown {
						keep(run.Trial, run.Outcome)
					}
				}
				if done(outcome) {
					stop()
				}
				return nil
			},
		}
		return loop.Run(ctx)
	}
}
