package hunt

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/hunt/internal/mix"
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/oneline"
	"github.com/rashomon-io/rashomon/internal/worker"
)

// defaultRepeatEvery is the default of Options.RepeatEvery.
const defaultRepeatEvery = 100

// A search is one hunt, with everything resolved.
type search struct {
	options       Options
	binary        pool.Binary
	config        mix.Config
	replayCommand func(dir string) string // the reproduce command of a shrunk run; may be nil
	workload      string                  // the first one that the target supports
	// savesPasses makes runEach save a trial that passes, with its report. passed is then its directory.
	savesPasses bool
	passed      string
}

// A seedRun is a trial and its outcome.
type seedRun struct {
	pool.Outcome
	trial  spec.Trial
	second *pool.Outcome // of the same trial, if it ran twice
}

// cutShort reports whether the end of the hunt may have interrupted the trial or its check.
func (r seedRun) cutShort(ended error) bool {
	return errors.Is(r.Err, ended) || r.Err == nil && r.Result.Verdict == checker.Unknown
}

func (s *search) run(ctx context.Context) (Result, error) {
	config := s.config
	config.FirstSeed = cmp.Or(config.Fixed.Seed, spec.RandomSeed())
	config.Fixed.Seed, config.Families, config.Repeats = 0, s.options.Catalog.FamiliesOf(config.Trial.Target), s.binary.Repeats
	mixer := mix.New(ctx, config)

	running, stop := context.WithCancel(ctx)
	defer stop()
	workers, err := pool.New(running, s.binary, s.options.Parallel, worker.Limit(config.Trial)+mixer.Longest())
	if err != nil {
		return Result{}, err
	}
	defer workers.Close()

	totals := newTally(config.Trial.Target.String(), config.FirstSeed, s.options)
	hideProgress := live.To(s.options.Progress).Show(totals.progress)
	for run := range s.start(running, workers, mixer, config.FirstSeed) {
		if running.Err() != nil && run.cutShort(running.Err()) {
			continue
		}
		news, addErr := totals.add(run)
		if news != "" {
			oneline.Fprintf(s.options.Progress, "%s\n", news)
		}
		err = cmp.Or(err, addErr)
		if err != nil || totals.Trials == 0 || totals.violated() && !s.options.KeepGoing {
			stop()
		}
	}
	hideProgress()
	result := totals.result()
	result.accountFor(mixer.Requested())
	if err == nil && s.options.Shrink > 0 {
		s.shrink(ctx, result.Findings)
	}
	result.Interrupted = ctx.Err() != nil
	return result, err
}

// runEach runs the trials one after another, until one violates the claim or cannot be run.
func (s *search) runEach(ctx context.Context, trials []spec.Trial) (Result, error) {
	workers, err := pool.New(ctx, s.binary, 1, worker.Limit(s.config.Trial))
	if err != nil {
		return Result{}, err
	}
	defer workers.Close()
	totals := newTally(s.config.Trial.Target.String(), trials[0].Seed, s.options)
	for _, trial := range trials {
		run := seedRun{Outcome: worker.Run(workers, trial), trial: trial}
		if ctx.Err() != nil && run.cutShort(ctx.Err()) {
			break
		}
		if s.savesPasses && run.Err == nil && run.Result.AsClaimed == checker.AsClaimed {
			if s.passed, err = totals.saveWithReport(run); err != nil {
				break
			}
		}
		if _, err = totals.add(run); err != nil || totals.violated() || len(totals.NotRun) > 0 {
			break
		}
	}
	result := totals.result()
	result.Interrupted = ctx.Err() != nil
	return result, err
}

// start runs the seeds until all have run, the time is up or ctx ends. Then it closes the channel.
func (s *search) start(ctx context.Context, workers *pool.Pool, mixer *mix.Mix, first uint64) <-chan seedRun {
	runs := make(chan seedRun)
	began := time.Now()
	virtual := worker.IsVirtual(s.config.Trial.World)
	var next atomic.Int64
	var running sync.WaitGroup
	for range s.options.Parallel {
		running.Go(func() {
			for ctx.Err() == nil && (s.options.For == 0 || time.Since(began) < s.options.For) {
				i := next.Add(1) - 1
				if i >= int64(s.options.Seeds) {
					return
				}
				seed := first + uint64(i)
				trial, err := mixer.Draw(ctx, seed)
				if err != nil { // ctx has ended
					return
				}
				run := seedRun{Outcome: worker.Run(workers, trial), trial: trial}
				mixer.Learn(seed, run.Dir)
				if virtual && i%int64(cmp.Or(s.options.RepeatEvery, defaultRepeatEvery)) == 0 && run.Err == nil {
					run.second = new(worker.Run(workers, trial))
				}
				runs <- run
			}
		})
	}
	go func() {
		running.Wait()
		close(runs)
	}()
	return runs
}
