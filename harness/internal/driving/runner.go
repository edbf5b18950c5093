// Package driving runs the drivers of a trial, and records their runs as operations.
package driving

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/assertions"
	"github.com/rashomon-io/rashomon/harness/internal/guard"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/record/driverrun"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

const (
	// maxRuns limits the runs before the end of the faults.
	maxRuns = 10_000
	// A driver starts at least minGap after the one before it. One that has failed is repeated after retryPause.
	minGap, retryPause = 10 * time.Millisecond, 200 * time.Millisecond
	// anytimePause separates the runs of the drivers that run beside all others.
	anytimePause = 500 * time.Millisecond
)

// Config is what a Runner needs of a trial.
type Config struct {
	Cluster cluster.Cluster // with the clients' addresses
	Serving func() []cluster.Node
	Guard   *guard.Guard
	Secrets *secrets.Set
	Tally   *assertions.Tally
	Dir     string // the run directory
	Seed    uint64
	Random  *rand.Rand
	// Rate limits the runs that start in a second, unless it is negative.
	Rate float64
	// LeaderOnly means that a load may fail at all nodes but one.
	LeaderOnly bool
	Logf       func(format string, args ...any)
}

// A Recording is where runs are recorded once the trial has begun.
type Recording struct {
	Recorder *history.Recorder
	// NewProcess returns the number of a process that no client will have.
	NewProcess func() int
	// Completed, if not nil, receives every run that has ended.
	Completed func(*history.Operation)
}

// A Runner runs the drivers of one trial. Its methods are called in the order New, Prepare, Start, Healed, Finish and Close.
type Runner struct {
	Config
	plan                    drivers.Plan
	dir                     string // which the drivers share
	budget                  logBudget
	runs                    atomic.Int64
	succeeded, unsuccessful atomic.Int64
	frequent                bool         // see ShowsService
	turn                    atomic.Int64 // selects the node of the next run

	recording *Recording
	lanes     chan *history.Lane // that are not in use
	healed    chan struct{}
	ended     chan struct{} // closed when the plan's Once has ended
	stop      func()        // starts no further runs
	kill      func()
	running   sync.WaitGroup
	unended   atomic.Pointer[string] // describes a run that did not end by itself
}

// New returns the runner of the plan that the source makes.
func New(ctx context.Context, source drivers.Source, c Config) (_ *Runner, err error) {
	r := &Runner{
		Config: c, lanes: make(chan *history.Lane, drivers.MaxParallel+2), healed: make(chan struct{}), ended: make(chan struct{}),
		stop: func() {}, kill: func() {},
	}
	r.plan, err = guard.Call(ctx, c.Guard, "the target's drivers", func(ctx context.Context) (drivers.Plan, error) { return source(ctx, c.Cluster, c.Random) })
	if err != nil {
		return nil, err
	}
	var expected strings.Builder
	for _, name := range r.plan.Expected {
		expected.WriteString(assertion(name, false))
	}
	if err := cmp.Or(os.MkdirAll(r.logs(), 0o777), c.Tally.Scan(driverrun.LogsDir, strings.NewReader(expected.String()))); err != nil {
		return nil, err
	}
	// The name is the same in every trial, which a simulation needs.
	r.dir = filepath.Join(c.Dir, "driver-files")
	if r.dir, err = filepath.Abs(r.dir); err != nil {
		return nil, err
	}
	return r, os.Mkdir(r.dir, 0o777)
}

func (r *Runner) logs() string { return filepath.Join(r.Dir, history.LogsDir, driverrun.LogsDir) }

// Start starts the drivers that run during the faults.
func (r *Runner) Start(ctx context.Context, recording Recording) {
	r.recording = &recording
	ctx, r.kill = context.WithCancel(ctx)
	starting, stop := context.WithCancel(ctx)
	r.stop = stop
	repeated, anytime := r.plan.Parallel, rand.New(rand.NewPCG(r.Random.Uint64(), 0))
	if r.plan.Load != nil {
		repeated = []drivers.Driver{*r.plan.Load}
	}
	if r.plan.Once != nil {
		r.running.Go(func() {
			defer close(r.ended)
			r.load(ctx, r.plan.Once)
		})
	}
	if all := slices.Concat(repeated, r.plan.Serial); len(all) > 0 {
		r.running.Go(func() { r.repeat(ctx, starting, all, len(repeated)) })
	}
	if len(r.plan.Anytime) > 0 {
		r.running.Go(func() {
			for concurrently.Sleep(starting, anytimePause) && r.runs.Load() < maxRuns {
				r.load(ctx, &r.plan.Anytime[anytime.IntN(len(r.plan.Anytime))])
			}
		})
	}
}

// repeat runs random ones of the drivers until starting ends. The first so many may run beside each other.
func (r *Runner) repeat(ctx, starting context.Context, all []drivers.Driver, parallel int) {
	slots := make(chan struct{}, max(r.plan.Width, 1))
	gap := max(minGap, time.Duration(float64(time.Second)/r.Rate))
	for r.runs.Load() < maxRuns {
		chosen, needed := r.Random.IntN(len(all)), 1
		if chosen >= parallel {
			needed = cap(slots)
		}
		for range needed {
			select {
			case slots <- struct{}{}:
			case <-starting.Done():
			}
		}
		if starting.Err() != nil {
			return
		}
		r.running.Go(func() {
			if !r.load(ctx, &all[chosen]).Succeeded() {
				concurrently.Sleep(starting, retryPause)
			}
			for range needed {
				<-slots
			}
		})
		concurrently.Sleep(starting, gap)
	}
}

// load runs a driver before the end of the faults.
func (r *Runner) load(ctx context.Context, d *drivers.Driver) driverrun.Run {
	run := r.call(ctx, d, driverrun.Load)
	if run.Outcome == history.Info && r.plan.Load == nil { // A repeated load has a later run that succeeds.
		r.unended.CompareAndSwap(nil, new(fmt.Sprintf("%s did not finish (%s)", d.Name, run.Error)))
	}
	return run
}

// ShowsService reports whether the load ends so often that its outcomes show when the system serves.
func (r *Runner) ShowsService() bool { return r.frequent }

// Describe counts the runs so far. It may be called at any time.
func (r *Runner) Describe() string {
	succeeded, others := r.succeeded.Load(), r.unsuccessful.Load()
	return fmt.Sprintf("drivers: %d running, %d succeeded, %d did not", r.runs.Load()-succeeded-others, succeeded, others)
}

// Ended returns a channel that is closed when a driver that runs once has ended.
func (r *Runner) Ended() <-chan struct{} { return r.ended }

// Healed tells the runner that the faults are over.
func (r *Runner) Healed() { close(r.healed) }

// Finish ends the load, waits at most for the timeout until the system has recovered, and runs the check.
func (r *Runner) Finish(ctx context.Context, recoveryTimeout time.Duration) {
	r.stop()
	if r.plan.Interrupts {
		r.kill()
	}
	stopReporting := concurrently.Start(ctx, func(ctx context.Context) {
		if concurrently.Sleep(ctx, 2*time.Second) {
			r.Logf("waiting for the running drivers to end …")
		}
	})
	r.running.Wait()
	stopReporting()

	var obstacle error
	if unended := r.unended.Load(); unended != nil && !r.plan.Interrupts {
		obstacle = errors.New(*unended)
	} else {
		obstacle = r.awaitRecovery(ctx, recoveryTimeout)
	}
	switch {
	case r.plan.Check == nil || ctx.Err() != nil:
	case obstacle == nil:
		r.call(ctx, r.plan.Check, driverrun.Check)
	default:
		o := history.Operation{Kind: history.DriverRun, Key: r.plan.Check.Name, Input: history.JSON(driverrun.Input{Purpose: driverrun.Check, Checks: true})}
		complete := r.invoke(&o)
		o.Outcome, o.Error = history.Fail, "was left out, because "+obstacle.Error()
		complete()
	}
}

// awaitRecovery repeats the load, or the plan's own test, until it succeeds.
func (r *Runner) awaitRecovery(ctx context.Context, timeout time.Duration) error {
	try := r.plan.Recovered
	if r.plan.Load != nil {
		try = func(ctx context.Context) error {
			if run := r.call(ctx, r.plan.Load, driverrun.Recovery); !run.Succeeded() {
				return errors.New(run.Problem())
			}
			return nil
		}
	}
	if try == nil {
		return nil
	}
	// Each node gets an attempt, even if those before it have used up the time.
	began, attempts := time.Now(), len(r.Serving())
	for attempt := 1; ; attempt++ {
		err := try(ctx)
		if err == nil {
			return nil
		}
		if attempt == 2 {
			r.Logf("waiting up to %v for the system to recover: %v", timeout.Round(time.Second), err)
		}
		pause := max(retryPause, time.Since(began)/10)
		if attempt >= attempts && time.Since(began) >= timeout || !concurrently.Sleep(ctx, pause) {
			return fmt.Errorf("the system did not recover: %w", err)
		}
	}
}

// Close kills the running drivers, and removes their directory.
func (r *Runner) Close() error {
	r.kill()
	r.running.Wait()
	return os.RemoveAll(r.dir)
}
