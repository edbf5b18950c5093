package harness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/base/rundir"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

const (
	finalBudget   = 60 * time.Second       // for the final operations
	lastLook      = 250 * time.Millisecond // for a node to end that the last operations bring down
	progressEvery = limits.Silence         // while the cluster is not ready
)

// Run runs the trial and judges it. What it recorded stays in trial.Dir, also
// when it fails or ctx ends; the returned run has that directory's name. An
// error means that the trial could not be carried out, not that the target
// misbehaved: that is what the result says. An error beside a result that has a
// verdict is of what came after: the report could not be written, the cluster not
// be removed, or the trial not be finished after it had shown a violation.
func Run(ctx context.Context, trial Trial) (*history.Run, checker.Result, error) {
	plan, err := resolve(ctx, trial)
	if err != nil {
		return nil, checker.Result{}, err
	}
	return plan.run(ctx)
}

// run is [Run] for a trial that has been resolved.
func (t *trialPlan) run(ctx context.Context) (*history.Run, checker.Result, error) {
	none := checker.Result{}
	t, err := t.makeDir()
	if err != nil {
		return nil, none, err
	}
	unlink, err := t.linkOldDisks()
	if err != nil {
		return nil, none, err
	}
	defer unlink()
	garbage, restore := watchGarbage(t.deterministic())
	defer restore()
	last := t.attemptUntilFinal(ctx, garbage)
	recorded, result, err := last.recorded, last.result, last.err
	checked := err == nil
	if wasCutShort(ctx, result, err) {
		if partial, found, proven, unwritten := t.partialCheck().conclude(ctx); proven {
			recorded, result, checked = partial, found, unwritten == nil
			err = errors.Join(err, unwritten)
		}
	}
	if checked && t.Report != nil {
		if failed := t.Report(t.Dir); failed != nil {
			err = errors.Join(err, fmt.Errorf("write the report for %s: %w", t.Dir, failed))
		}
	}
	return recorded, result, errors.Join(err, last.left)
}

// makeDir makes the run directory, if that is not another run's already, and returns the plan that has it.
func (t *trialPlan) makeDir() (*trialPlan, error) {
	if t.Dir == "" {
		dir, err := runfiles.CreateDir("runs", t.Target.String()+"-"+t.Workload.Name(), time.Now())
		if err != nil {
			return nil, err
		}
		t = t.inDir(dir)
	}
	if _, err := os.Stat(filepath.Join(t.Dir, history.HistoryFile)); err == nil {
		return nil, fmt.Errorf("trial: %s already contains a run; choose another directory", t.Dir)
	}
	if err := rundir.Make(t.Dir); err != nil {
		return nil, err
	}
	return t, os.MkdirAll(filepath.Join(t.Dir, history.LogsDir), 0o755)
}
