// Package failedrun has the steps that follow a failure: tracing, explaining and shrinking the run, counting how often
// similar runs fail, debugging it, and confirming a fix. Commands, hunts, campaigns and Go tests all take them through [Run].
package failedrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/diagnose/shrink"
	"github.com/rashomon-io/rashomon/internal/search/mix"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// Options say how a run is replayed. All are optional.
type Options struct {
	// Anomaly selects the violation, as in [Load].
	Anomaly anomaly.Name
	// Worker replays the run. By default it is the test that recorded the run, or else this program with the Catalog.
	Worker  pool.Binary
	Catalog spec.Catalog
	// Hunt configures the hunt in the check of a fix, in place of the Catalog. It is for the target of a test.
	Hunt *mix.Config
	// Report writes a run's report again after a step has added to it.
	Report   func(dir string) error
	Progress io.Writer
	// UseAllTime lets the check of a fix go on until its limit, even if no number of passes could confirm the fix.
	UseAllTime bool
}

// A Run is a run directory with a violation, or a failure that a test has saved.
type Run struct {
	Dir string // absolute
	// Manifest has the present paths of the run's files. It is zero if only a seed was saved.
	Manifest history.Manifest
	// Similar says how often similar runs have failed. It may have no counts.
	Similar fixcheck.Record

	name      string // of the directory, as the user gave it
	ctx       context.Context
	options   Options
	seed      *spec.Trial     // the trial that found a saved failure
	failure   *Case           // set by Case
	finding   *shrink.Finding // set by Finding
	replayers *replayers      // set by start
	inherited *findings       // see replayers
	remove    func()          // deletes a worker that was built for the run; may be nil
}

// Open opens a directory. The error wraps [fs.ErrNotExist] if that has neither a run nor a saved failure. Steps end early
// when ctx does. The caller must close the result.
func Open(ctx context.Context, dir string, options Options) (_ *Run, err error) {
	r := &Run{name: dir, ctx: ctx, options: options}
	r.options.Progress = cmp.Or(options.Progress, io.Discard)
	if r.Dir, err = worker.FindRun(dir); err != nil {
		return nil, err
	}
	if r.seed, err = readSeed(r.Dir); err != nil {
		return nil, err
	}
	r.Manifest, err = history.ReadManifest(r.Dir)
	if err != nil && (r.seed == nil || !errors.Is(err, fs.ErrNotExist)) {
		return nil, err
	}
	if r.Similar, err = fixcheck.Read(r.Dir); err != nil {
		return nil, err
	}
	r.Manifest.Source.Resolve(r.Dir, &r.Manifest.File, &r.Manifest.WorkloadFile)
	return r, r.completeRecord()
}

// Close ends the run's processes.
func (r *Run) Close() {
	if r.replayers != nil {
		r.replayers.close()
	}
	if r.remove != nil {
		r.remove()
	}
}

// Case reads the run's history and selects its violation.
func (r *Run) Case() (_ *Case, err error) {
	err = r.refuseSaved()
	if err == nil && r.failure == nil {
		r.failure, err = Load(r.Dir, r.options.Anomaly)
	}
	return r.failure, err
}

func (r *Run) refuseSaved() error {
	if r.seed != nil {
		return fmt.Errorf("%s is a failure that a test saved, not a run; run the test, and use the run that its failure message names", r.name)
	}
	return nil
}

// start returns the processes that replay the run.
func (r *Run) start() (*replayers, error) {
	err := r.Build()
	if err == nil && r.replayers == nil {
		m := r.Manifest
		m.Virtual = m.Virtual || r.options.Worker.Repeats // a saved seed has no manifest
		r.replayers, err = start(r.ctx, r.options.Worker, m, r.options.Progress, r.replayLimit())
	}
	return r.replayers, err
}

// stopReplaysAt ends the replays that are running at a deadline. The replayers must have been started, and the caller
// must call release when its step is over.
func (r *Run) stopReplaysAt(deadline time.Time) (release func()) {
	replayers := r.replayers
	timer := time.AfterFunc(time.Until(deadline), func() { replayers.stop(errOutOfTime) })
	return func() {
		if !timer.Stop() { // a later step starts new ones
			replayers.close()
			r.replayers = nil
		}
	}
}

// inspect returns the case and its processes.
func (r *Run) inspect() (*Case, *replayers, error) {
	c, err := r.Case()
	if err != nil {
		return nil, nil, err
	}
	replayers, err := r.start()
	return c, replayers, err
}

func (r *Run) report() error {
	if r.options.Report == nil {
		return nil
	}
	return r.options.Report(r.Dir)
}

// Warn prints the error of a step without which the violation still stands, unless the step was interrupted.
func (r *Run) Warn(step string, err error) {
	if err != nil && r.ctx.Err() == nil {
		oneline.Fprintf(r.options.Progress, "could not %s %s: %s\n", step, r.Dir, oneline.Error(err))
	}
}

// Trace adds the evidence of a replay to the run's report, and the events that its violation needs. It does nothing unless
// the run can be replayed exactly.
//
// If the run's context has a deadline, the search leaves half of the time until then to the later steps.
func (r *Run) Trace() error {
	limit := briefBudget
	limit.time, limit.patience = min(limit.time, r.timeLeft()/2), min(limit.patience, r.timeLeft()/2)
	return r.trace(limit)
}

// Within returns a context for [Open] that ends all steps after a time. Unlike at an interrupt, they save what they have.
func Within(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, limit, errOutOfTime)
}

func (r *Run) timeLeft() time.Duration {
	if deadline, ok := r.ctx.Deadline(); ok {
		return time.Until(deadline)
	}
	return history.Never
}

func (r *Run) trace(limit budget) error {
	if err := r.Build(); err != nil || !r.options.Worker.Repeats || r.options.Report == nil {
		return err
	}
	c, replayers, err := r.inspect()
	if err != nil {
		return err
	}
	shown := *c
	shown.Violation = c.foremost
	replayers.inherited = r.inherited
	_, err = replayers.examine(&shown, limit)
	return errors.Join(err, r.report())
}
