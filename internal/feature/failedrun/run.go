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
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/harness/shrink"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
)

// Options say how a run is replayed. All are optional.
type Options struct {
	// Anomaly selects the violation, as in [Load].
	Anomaly anomaly.Name
	// Worker replays the run. By default it is the test that recorded the run, or else this program with the Catalog.
	Worker  pool.Binary
	Catalog spec.Catalog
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
	remove    func()          // deletes a worker that was built for the run; may be nil
}

// Open opens a directory. The error wraps [fs.ErrNotExist] if that has neither a run nor a saved failure. Steps end early
// when ctx does. The caller must close the result.
func Open(ctx context.Context, dir string, options Options) (_ *Run, err error) {
	r := &Run{name: dir, ctx: ctx, options: options}
	r.options.Progress = cmp.Or(options.Progress, io.Discard)
	if r.Dir, err = filepath.Abs(dir); err == nil {
		r.Dir, err = filepath.EvalSymlinks(r.Dir) // runs/latest will point to another run
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s does not exist; give a run directory, such as runs/%s", dir, history.LatestLink)
	}
	if err = cmp.Or(err, fileversion.CheckDir(dir)); err != nil {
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
func (r *Run) Trace() error { return r.trace(briefBudget) }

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
	_, err = replayers.examine(&shown, limit)
	return errors.Join(err, r.report())
}

// A Shrunk is the smallest run that [Run.Shrink] has found.
type Shrunk struct {
	shrink.Result
	Anomaly anomaly.Name // the one that was kept
	Similar fixcheck.Record
}

// Shrink saves the smallest run that shows the same violation in a new directory in parent, with its evidence and the
// counts of its similar runs. The limit and the errors are those of [shrink.Finding.Shrink], so the evidence takes further time.
func (r *Run) Shrink(limit time.Duration, parent string) (Shrunk, error) {
	return r.shrink(limit, parent, func(small *Run, searched time.Duration) error {
		small.Warn("trace", small.Trace())
		return small.Count(searched/2, fixcheck.MaxCountTime)
	})
}

// shortLimit is the least time limit that holds. A shorter one would rarely leave enough failed runs to confirm a fix,
// so tracing and counting may each use the difference.
const shortLimit = 30 * time.Second

// ShrinkWithin is like [Run.Shrink], but gives the search only half of the limit, and the evidence what remains. The time
// begins when the run's worker has been built.
func (r *Run) ShrinkWithin(limit time.Duration, parent string) (Shrunk, error) {
	if _, err := r.Finding(); err != nil || !r.Manifest.Virtual {
		return r.Shrink(limit, parent)
	}
	if err := r.Build(); err != nil {
		return Shrunk{}, err
	}
	end := time.Now().Add(limit)
	return r.shrink(limit/2, parent, func(small *Run, _ time.Duration) error {
		left := func() time.Duration { return max(time.Until(end), shortLimit-limit) }
		small.Warn("trace", small.trace(budget{replays: briefBudget.replays, time: min(briefBudget.time, left()/2)}))
		return small.Count(time.Until(end)/2, left())
	})
}

// shrink searches for as long as the limit. If the run is simulated, it then passes the result to addEvidence.
func (r *Run) shrink(limit time.Duration, parent string, addEvidence func(small *Run, searched time.Duration) error) (shrunk Shrunk, err error) {
	finding, err := r.Finding()
	if err == nil {
		shrunk.Anomaly, err = finding.Violation.Anomaly, r.Build()
	}
	if err != nil {
		return shrunk, err
	}
	shrunk.Result, err = finding.Shrink(r.ctx, r.options.Worker, shrink.Options{For: limit, Parent: parent, Command: r.replayCommand, Progress: r.options.Progress})
	if err != nil {
		return shrunk, err
	}
	small, err := Open(r.ctx, shrunk.Run.Dir, r.options)
	if err != nil {
		return shrunk, err
	}
	defer small.Close()
	if r.Manifest.Virtual && r.ctx.Err() == nil { // in real time, the final replays of the search are the counts
		small.Similar.Trial = r.Similar.Trial
		err = errors.Join(addEvidence(small, shrunk.Limit), small.report())
	}
	shrunk.Similar = small.Similar
	return shrunk, err
}

// Finding reads the run as [Run.Shrink] does.
func (r *Run) Finding() (_ *shrink.Finding, err error) {
	err = r.refuseSaved()
	if err == nil && r.finding == nil {
		r.finding, err = shrink.Load(r.name, r.options.Anomaly)
	}
	return r.finding, err
}
