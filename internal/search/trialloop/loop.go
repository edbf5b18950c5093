// Package trialloop is the loop of hunts and campaigns: it draws the next trial, runs it in a worker process and hands
// over its outcome. The caller decides which seed comes next and which runs to save or shrink.
package trialloop

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/search/mix"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// Workers are the processes that run the trials of one or more series.
type Workers struct {
	Binary  pool.Binary
	Virtual bool          // their world has virtual time
	Limit   time.Duration // for one trial, in real time

	pool *worker.Pool
}

// Ages implements the field of [mix.Config], while a [Loop] runs.
func (w *Workers) Ages(trial spec.Trial, writes int) ([]aging.Start, error) {
	return w.pool.Ages(trial, writes)
}

// Run implements the field of [mix.Config], while a [Loop] runs.
func (w *Workers) Run(trial spec.Trial) (checker.Result, error) {
	outcome := w.pool.Run(trial)
	defer outcome.Discard()
	return outcome.Result, outcome.Err
}

// RunOne runs a single trial, whose Duration extends the Limit, and passes it to done as [Loop] does. It returns an
// error if ctx has interrupted the trial.
func (w *Workers) RunOne(ctx context.Context, trial spec.Trial, done func(Run) error) error {
	series := &Series{Workers: &Workers{Binary: w.Binary, Virtual: w.Virtual, Limit: w.Limit + trial.Duration}, Trial: trial}
	finished := false
	loop := Loop{
		Workers: []*Workers{series.Workers}, Parallel: 1,
		Next: func() (*Series, uint64) {
			if series.started > 0 {
				return nil, 0
			}
			return series, trial.Seed
		},
		Done: func(run Run) error {
			finished = true
			return done(run)
		},
	}
	if err := loop.Run(ctx); err != nil || finished {
		return err
	}
	return fmt.Errorf("interrupted: %w", context.Cause(ctx))
}

// A Series is the trials of one target in one world, which differ by their seeds.
type Series struct {
	Workers *Workers
	// Mix chooses each seed's trial. If it is nil, every seed runs Trial.
	Mix   *mix.Mix
	Trial spec.Trial

	started uint64
}

// A Loop runs trials until there is no next one. It never calls Next and Done concurrently.
type Loop struct {
	Workers []*Workers
	// Parallel is the number of concurrent trials. If it is zero, simulated trials run one per CPU, and others alone.
	Parallel int
	// Deadline, if not zero, is the time after which no trial starts.
	Deadline time.Time
	// RepeatEvery, if positive, is the number of simulated trials of a series of which one runs twice.
	RepeatEvery int
	// Next returns the trial to start now, or a nil series if none is left.
	Next func() (series *Series, seed uint64)
	// Done receives each trial that was not interrupted, or that had shown a violation by then. The run's directory is
	// removed afterwards. An error ends the loop.
	Done func(Run) error

	calls   sync.Mutex   // held during Next and Done
	machine sync.RWMutex // held exclusively by a trial that must run alone
}

// Run runs the loop. If ctx ends, it stops the trials and returns nil.
func (l *Loop) Run(ctx context.Context) (err error) {
	group, ctx := errgroup.WithContext(ctx)
	most := 1
	for _, workers := range l.Workers {
		parallel := cmp.Or(l.Parallel, 1)
		if workers.Virtual {
			parallel = cmp.Or(l.Parallel, runtime.GOMAXPROCS(0))
		}
		if workers.pool, err = worker.NewPool(ctx, workers.Binary, parallel, workers.Limit); err != nil {
			return err
		}
		defer workers.pool.Close()
		most = max(most, parallel)
	}
	for range most {
		group.Go(func() (err error) {
			for err == nil && l.mayStart(ctx) {
				series, index, seed := l.next()
				if series == nil {
					break
				}
				err = l.run(ctx, series, index, seed)
			}
			return err
		})
	}
	return group.Wait()
}

func (l *Loop) mayStart(ctx context.Context) bool {
	return ctx.Err() == nil && (l.Deadline.IsZero() || time.Now().Before(l.Deadline))
}

// next also returns the number of the series' earlier trials.
func (l *Loop) next() (series *Series, index, seed uint64) {
	l.calls.Lock()
	defer l.calls.Unlock()
	series, seed = l.Next()
	if series != nil {
		index = series.started
		series.started++
	}
	return series, index, seed
}

func (l *Loop) run(ctx context.Context, series *Series, index, seed uint64) error {
	trial, workers, learn := series.Trial, series.Workers, func(string) {}
	trial.Seed = seed
	if series.Mix != nil {
		trial, _ = series.Mix.Draw(ctx, index, seed) // it fails only if ctx has ended
		learn = func(dir string) { series.Mix.Learn(index, dir) }
	}
	if workers.Virtual || l.Parallel > 0 {
		l.machine.RLock()
		defer l.machine.RUnlock()
	} else {
		l.machine.Lock()
		defer l.machine.Unlock()
	}
	if !l.mayStart(ctx) { // after waiting for the mix or the machine
		learn("")
		return nil
	}
	began := time.Now()
	run := NewRun(trial, workers.pool.Run(trial))
	if run.Err != nil && run.Crash == nil && run.Result.AsClaimed != checker.NotAsClaimed && series.Mix != nil && ctx.Err() == nil {
		if other, ok := series.Mix.Replace(index, trial, run.Err); ok {
			run.Discard()
			trial, run = other, NewRun(other, workers.pool.Run(other))
		}
	}
	defer run.Discard()
	learn(run.Dir)
	if series.Mix != nil {
		run.Result = series.Mix.Attribute(run.Result)
		run.Avoided = series.Mix.Avoided(seed)
	}
	run.Series, run.Began, run.Took = series, began, time.Since(began)
	if workers.Virtual && l.RepeatEvery > 0 && index%uint64(l.RepeatEvery) == 0 && run.Err == nil {
		if workers.Binary.Repeats { // Every step after a failure depends on such a replay.
			trial = spec.Trial{Replay: run.Dir}
		}
		run.Second = new(workers.pool.Run(trial))
		defer run.Second.Discard()
	}
	if ended := ctx.Err(); ended != nil && run.cutShort(ended) {
		return nil
	}
	l.calls.Lock()
	defer l.calls.Unlock()
	return l.Done(run)
}
