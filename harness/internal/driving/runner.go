// Package driving runs the drivers of a trial, and records their runs as operations.
//
// Target files, rashomontest and package antithesis only make plans, which a drivers.Source returns. Each run is one
// operation (see package driverrun), which the checker separates from those of the clients. The check runs once. A load
// is spread over the nodes at which it worked before the faults. A trial without a client is one of drivers with an
// empty plan.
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
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

const (
	// A driver starts at least minGap after the one before it.
	minGap = 10 * time.Millisecond
	// A driver that has failed is repeated after retryPause.
	retryPause = 200 * time.Millisecond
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
	Limits     limits.Limits
	// Recovery is the length of the recovery phase.
	Recovery time.Duration
	// Bound is the claimed limit on outages, or 0.
	Bound time.Duration
	Logf  func(format string, args ...any)
}

// A Recording is where runs are recorded once the trial has begun.
type Recording struct {
	Recorder *recording.Recorder
	// NewProcess returns the number of a process that no client will have.
	NewProcess func() int
	// Faulty reports whether a fault is in effect.
	Faulty func() bool
	// Completed, if not nil, receives every run that has ended.
	Completed func(*history.Operation)
}

// A Runner runs the drivers of one trial. Its methods are called in the order New, Prepare, Start, Healed, Drain, Retry,
// Check and Close.
type Runner struct {
	Config
	driverrun.Traits
	Ledger *service.Ledger

	plan                    drivers.Plan
	dir                     string // which the drivers share
	budget                  logBudget
	runs                    atomic.Int64
	succeeded, unsuccessful atomic.Int64
	addresses               addresses
	healedAt                atomic.Int64   // a time.Duration
	working                 []cluster.Node // where the load worked before the faults; nil unless it was tried at several

	recording *Recording
	lanes     chan *recording.Lane // that are not in use
	healed    chan struct{}
	ended     chan struct{} // closed when the plan's Once has ended
	stop      func()        // starts no further runs
	kill      func()
	running   sync.WaitGroup
	announce  sync.Once              // the wait for recovery
	unended   atomic.Pointer[string] // describes a run that did not end by itself
}

// New returns the runner of the plan that the source makes.
func New(ctx context.Context, source drivers.Source, c Config) (_ *Runner, err error) {
	r := &Runner{
		Config: c, lanes: make(chan *recording.Lane, drivers.MaxParallel+2), healed: make(chan struct{}), ended: make(chan struct{}),
		stop: func() {}, kill: func() {}, Ledger: service.NewLedger(c.LeaderOnly),
		addresses: addresses{running: map[cluster.Node]int{}, ended: map[cluster.Node]time.Time{}},
	}
	r.plan, err = guard.Call(ctx, c.Guard, "the target's drivers", func(ctx context.Context) (drivers.Plan, error) {
		return source(ctx, c.Cluster, c.Random)
	})
	if err != nil {
		return nil, err
	}
	r.Background = r.plan.Background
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
	anytime := rand.New(rand.NewPCG(r.Random.Uint64(), 0))
	repeated := r.plan.Parallel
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
			for concurrently.Sleep(starting, anytimePause) {
				r.load(ctx, &r.plan.Anytime[anytime.IntN(len(r.plan.Anytime))])
			}
		})
	}
}

// repeat runs random ones of the drivers until starting ends. The first so many may run beside each other.
func (r *Runner) repeat(ctx, starting context.Context, all []drivers.Driver, parallel int) {
	slots := make(chan struct{}, max(r.plan.Width, 1))
	gap := max(minGap, time.Duration(float64(time.Second)/r.Rate))
	for {
		chosen := r.Random.IntN(len(all))
		needed := 1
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
	node := r.next()
	endsSoon := r.Quick && !d.Checks
	if failures := r.failures(node); failures > 0 && node != r.home() { // A node that hangs must not hold up the load.
		d = r.hurried(*d, time.Duration(failures)*time.Second)
	} else if r.Bound > 0 && endsSoon && len(r.Serving()) > 1 {
		// Only another node can show whether a hang is an outage.
		d = r.hurried(*d, r.Bound/time.Duration(len(r.Serving())))
	}
	run := r.call(ctx, d, driverrun.Load, node)
	if run.Outcome == history.Info && r.plan.Load == nil { // A repeated load has a later run that succeeds.
		r.unended.CompareAndSwap(nil, new(fmt.Sprintf("%s did not finish (%s)", d.Name, run.Error)))
	}
	return run
}

// Play runs the driver of a scenario, which chooses its nodes itself.
func (r *Runner) Play(ctx context.Context, d *drivers.Driver) {
	r.call(ctx, d, driverrun.Scenario, "")
}

// Health returns the plan's health check of a node, or nil.
func (r *Runner) Health(node cluster.Node) func(context.Context) error {
	return r.plan.Health[node]
}

// Describe counts the runs so far. It may be called at any time.
func (r *Runner) Describe() string {
	succeeded, others := r.succeeded.Load(), r.unsuccessful.Load()
	return fmt.Sprintf("drivers: %d running, %d succeeded, %d did not", r.runs.Load()-succeeded-others, succeeded, others)
}

// Ended returns a channel that is closed when a driver that runs once has ended.
func (r *Runner) Ended() <-chan struct{} { return r.ended }

// Healed tells the runner that the faults are over.
func (r *Runner) Healed(now time.Duration) {
	r.healedAt.Store(int64(now))
	close(r.healed)
}

// Drain starts no more runs, and waits for those that have begun.
func (r *Runner) Drain(ctx context.Context) {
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
}

// Retry runs the drivers whose recovery is in question once more, one at a time. A load is tried at those of the nodes
// that have yet to serve it, and last at the node of the check.
func (r *Runner) Retry(ctx context.Context, nodes []cluster.Node) {
	succeeds := func(d *drivers.Driver, node cluster.Node) bool {
		run := r.call(ctx, d, driverrun.Recovery, node)
		if !run.Succeeded() {
			r.announce.Do(func() { r.Logf("waiting for the system to recover: %s", run.Problem()) })
			concurrently.Sleep(ctx, service.Pause(retryPause, run.Invoke-time.Duration(r.healedAt.Load())))
		}
		return run.Succeeded()
	}
	for _, d := range slices.Concat(r.plan.Parallel, r.plan.Serial, r.plan.Anytime) {
		if r.Ledger.Status(service.Scope{Group: service.Runs, Kind: history.Kind(d.Name)}, 0).Failures > 0 {
			succeeds(&d, r.home())
		}
	}
	if r.plan.Load == nil {
		return
	}
	failed := xslices.Count(r.unvisited(nodes), func(node cluster.Node) bool { return !succeeds(r.plan.Load, node) })
	for range len(r.Serving()) - failed {
		if succeeds(r.plan.Load, r.home()) {
			return
		}
	}
}

// Check runs the plan's check once, or records why it cannot. Unrecovered is nil if the drivers work again. The last command
// of a suite runs in any case, because it may be what tests recovery.
func (r *Runner) Check(ctx context.Context, unrecovered error) {
	var obstacle error
	if unended := r.unended.Load(); unended != nil && !r.plan.Interrupts {
		obstacle = errors.New(*unended)
	} else if r.plan.Load != nil {
		obstacle = unrecovered
	}
	switch {
	case r.plan.Check == nil || ctx.Err() != nil:
		return
	case obstacle == nil:
		r.settle(ctx)
		r.call(ctx, r.plan.Check, driverrun.Check, r.home())
		return
	}
	input := driverrun.Input{Purpose: driverrun.Check, Checks: true}
	o := history.Operation{Kind: history.DriverRun, Key: r.plan.Check.Name, Input: history.JSON(input)}
	complete := r.invoke(&o)
	o.Outcome = history.Fail
	o.Error = "it was left out, because " + obstacle.Error()
	complete()
}

// settle gives the nodes time to replicate, if the load has run at several or the check may ask some that it has not visited.
// A check may consume what it reads, so it cannot be repeated instead.
func (r *Runner) settle(ctx context.Context) {
	if r.working == nil {
		return
	}
	wait := r.untilReplicated() + r.Limits.Cache()
	if wait > limits.Silence && !r.Limits.Virtual {
		r.Logf("waiting %v for the nodes to settle before the check (--settle-timeout) …", wait.Round(time.Second))
	}
	concurrently.Sleep(ctx, wait)
}

// Close kills the running drivers, and removes their directory.
func (r *Runner) Close() error {
	r.kill()
	r.running.Wait()
	return os.RemoveAll(r.dir)
}
