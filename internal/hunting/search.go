package hunting

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/describe/typedmodel"
	"github.com/rashomon-io/rashomon/internal/diagnose/failedrun"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/search/mix"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// defaultRepeatEvery is the default of Options.RepeatEvery.
const defaultRepeatEvery = 100

// A search is one hunt, with everything resolved.
type search struct {
	options    Options
	workers    *trialloop.Workers
	config     mix.Config
	firstSeed  uint64
	workload   string // the first one that the target supports
	profileDir string // where run writes the coverage profile; may be empty

	counts bool // whether examine counts the similar runs of a scenario
	// choosesSeeds means that a test has left the number of seeds open.
	choosesSeeds bool
	mix          *mix.Mix // of the seeds; nil before a hunt, and for a single trial
	// raceWorker returns the worker for real processes. It is nil if run must not start any to look for data races.
	raceWorker func(context.Context) (pool.Binary, error)
	// wantsRaces means that the user has asked for the race detector, so even a short simulated hunt looks for races.
	wantsRaces bool
	relay      *relay // nil unless a test hunts
	// urgent receives what the user must see at once. A test without -v shows no progress.
	urgent io.Writer
}

func newSearch(options Options, binary pool.Binary, config mix.Config) *search {
	workers := &trialloop.Workers{Binary: binary, Virtual: worker.IsVirtual(config.Trial.World), Limit: worker.Limit(config.Trial)}
	return &search{options: options, workers: workers, config: config, firstSeed: cmp.Or(config.Fixed.Seed, spec.RandomSeed()), urgent: options.Progress}
}

func (s *search) newTally(firstSeed uint64) *tally {
	totals := newTally(s.config.Trial.Target.String(), firstSeed, s.options)
	totals.relay = s.relay
	return totals
}

// announce prints a failure before the work that delays the summary.
func (s *search) announce(e Example) {
	summary.Announce(s.urgent, s.config.Trial.Target.String(), e.Title(), e.Dir)
}

func (s *search) run(ctx context.Context) (Result, error) {
	s.config.Ages, s.config.Run = s.workers.Ages, s.workers.Run
	s.config.KeepsGoing = s.options.KeepGoing
	if _, own := s.config.Trial.Workload.(*typedmodel.Workload); own { // its initial state is that of a new cluster
		s.config.Ages = nil
	}
	engine := cmp.Or(s.config.Fixed.Engine, s.config.Trial.Options.Engine)
	s.config.Workloads = xslices.Filter(s.config.Workloads, func(w harness.Workload) bool { return capability.CheckEngine(ctx, w, engine) == nil })
	series := &trialloop.Series{Workers: s.workers, Mix: mix.New(ctx, s.config)}
	s.workers.Limit += series.Mix.Longest()
	s.mix = series.Mix
	possibleEpisodes, ruledOut := series.Mix.Episodes()
	if s.choosesSeeds && len(possibleEpisodes) > 0 {
		s.options.Seeds = min(s.options.Seeds, checkEpisodeSeeds)
	}
	totals := s.newTally(s.firstSeed)
	totals.expected = series.Mix.NamedFaults()
	totals.hunts = true
	unused := series.Mix.Workloads()
	err := s.runSeeds(ctx, series, totals, func(run trialloop.Run) (last bool) {
		unused = slices.DeleteFunc(unused, func(name string) bool { return name == run.Trial.Workload })
		return totals.Trials == 0
	})
	if err == nil && totals.Trials >= leastSeedsForExtras && s.workers.Virtual && programs.UsesPackages(s.config.Trial.Target) {
		err = s.runExtras(ctx, totals)
	} else if err == nil {
		err = s.checkWantedRaces(ctx, totals)
	}
	result := totals.result()
	result.Code, result.replaced = codeCoverage(&totals.code, s.profileDir), series.Mix.Replaced()
	result.episodes.possible, result.episodes.ruledOut = possibleEpisodes, ruledOut
	result.listUninjected(series.Mix.Requested())
	result.listUnused(unused)
	if series.Mix.IgnoresDeletes() {
		result.skipped = append(result.skipped, "deletes, because the client only inherits that method from an embedded value")
	}
	if err == nil {
		s.announceAndExamine(ctx, &result)
	}
	result.Interrupted = ctx.Err() != nil
	if err == nil {
		result.Page, err = s.writePage(result, totals.seeds)
	}
	return result, err
}

// runSeeds adds the trials of the series to totals, until one fails or the options' limits are reached. It passes each to
// added, which may also end them.
func (s *search) runSeeds(ctx context.Context, series *trialloop.Series, totals *tally, added func(trialloop.Run) (last bool)) error {
	if s.options.KeepGoing {
		totals.announce = s.announce
	}
	running, stop := context.WithCancel(ctx)
	defer stop()
	started := 0
	loop := trialloop.Loop{
		Workers: []*trialloop.Workers{s.workers}, Parallel: s.options.Parallel, RepeatEvery: cmp.Or(s.options.RepeatEvery, defaultRepeatEvery),
		Next: func() (*trialloop.Series, uint64) {
			started++
			if started > s.options.Seeds {
				return nil, 0
			}
			return series, s.firstSeed + uint64(started-1)
		},
		Done: func(run trialloop.Run) error {
			if stoppedByHunt := running.Err() != nil && ctx.Err() == nil; stoppedByHunt && errors.Is(run.Err, context.Canceled) {
				return nil // Its violation would make the result depend on how far the trial had come.
			}
			news, err := totals.add(run)
			if news != "" {
				oneline.Fprintf(s.options.Progress, "%s\n", news)
			}
			if added(run) || totals.violated() && !s.options.KeepGoing {
				stop()
			}
			return err
		},
	}
	if s.options.For > 0 {
		loop.Deadline = time.Now().Add(s.options.For)
	}
	if s.options.Seeds > 1 || series.Mix != nil { // A single run reports its own progress.
		defer live.To(s.options.Progress).Show(totals.progress)()
	}
	return loop.Run(running)
}

// runEach runs the trials one after another, until one violates the claim or cannot be run.
func (s *search) runEach(ctx context.Context, each []spec.Trial) (Result, error) {
	totals := s.newTally(each[0].Seed)
	err := s.runInTurn(ctx, totals, each...)
	result := totals.result()
	result.Interrupted = ctx.Err() != nil
	return result, err
}

// runInTurn is like runEach, but adds the trials to totals.
func (s *search) runInTurn(ctx context.Context, totals *tally, each ...spec.Trial) error {
	loop := trialloop.Loop{
		Workers: []*trialloop.Workers{s.workers}, Parallel: 1,
		Next: func() (*trialloop.Series, uint64) {
			if len(each) == 0 || totals.violated() || len(totals.NotRun) > 0 {
				return nil, 0
			}
			trial := each[0]
			each = each[1:]
			return &trialloop.Series{Workers: s.workers, Trial: trial}, trial.Seed
		},
		Done: func(run trialloop.Run) error {
			_, err := totals.add(run)
			return err
		},
	}
	return loop.Run(ctx)
}

// runDefault runs the trial that the run command would, and saves it whatever its result.
func (s *search) runDefault(ctx context.Context) (Result, error) {
	trial := s.unvaried()
	trial.Seed = s.firstSeed
	totals := s.newTally(trial.Seed)
	totals.savesAll = true
	stopWaiting := s.adviseIfSlow()
	err := s.runInTurn(ctx, totals, trial)
	stopWaiting()
	return s.conclude(ctx, totals, err)
}

// unvaried returns what a trial that no seed varies takes from the defaults, because the test's own trial leaves it open.
func (s *search) unvaried() spec.Trial {
	own := s.config.Trial
	defaults := own.Target.Defaults
	defaults.Workload = cmp.Or(defaults.Workload, s.workload)
	defaults.Nemesis = cmp.Or(defaults.Nemesis, spec.DefaultNemesis)
	if own.Workload != nil {
		defaults.Workload = own.Workload.Name()
	}
	if own.Nemesis != nil {
		defaults.Nemesis, defaults.Interval = "", 0
	}
	return spec.Trial{Parameters: own.Parameters}.WithDefaults(defaults)
}

// conclude looks for data races and examines the findings, unless the trials have ended with an error.
func (s *search) conclude(ctx context.Context, totals *tally, err error) (Result, error) {
	if err == nil {
		err = s.checkWantedRaces(ctx, totals)
	}
	result := totals.result()
	result.Interrupted = ctx.Err() != nil
	if err == nil {
		s.announceAndExamine(ctx, &result)
	}
	return result, err
}

// open opens a run or a saved failure that the hunt's workers replay.
func (s *search) open(ctx context.Context, dir string) (*failedrun.Run, error) {
	options := failedrun.Options{Worker: s.workers.Binary, Catalog: s.options.Catalog, Report: s.options.Report, Progress: s.options.Progress}
	if s.config.Trial.Nemesis == nil || s.config.Trial.Nemesis.Name() != driverrun.ScenarioNemesis {
		options.Hunt = &s.config
	}
	return failedrun.Open(ctx, dir, options)
}
