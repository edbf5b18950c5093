package harness

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/course"
	"github.com/rashomon-io/rashomon/harness/internal/garbage"
	"github.com/rashomon-io/rashomon/internal/base/rundir"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
)

// A Trial is one run of one target × workload × nemesis × seed. Its zero
// fields mean the target's Defaults, or else those of [Parameters].
type Trial struct {
	Target   Target
	Workload Workload
	Nemesis  Nemesis       // default: none in Run, and the default faults in package rashomontest
	World    cluster.World // default: whatever the Target brings
	// Fallback, if not nil, is the world in which the trial starts over if, once the cluster is ready,
	// its nodes turn out to connect to each other past World's links.
	Fallback cluster.World

	Parameters
	Seed    uint64 // default: drawn at random, and printed
	Options checker.Options

	// Dir is the run directory; default runs/<target>-<workload>-<time>.
	Dir string
	// Progress receives a line now and then; nil means silence.
	Progress io.Writer
	// Command is how to repeat the run, for its reports.
	Command string
	// Report, if not nil, is called with the run directory once result.json is
	// written, such as runreport.Write.
	Report func(dir string) error

	replay replaySource // set by Replay and Rerun
	callerHolder
}

type callerHolder = caller.Holder

// MaxConcurrency is the limit of Parameters.Concurrency.
const MaxConcurrency = 10_000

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
	if t.args.Visit != nil {
		return &history.Run{Dir: t.Dir}, none, t.visit(ctx)
	}
	unlink, err := t.linkOldDisks()
	if err != nil {
		return nil, none, err
	}
	defer unlink()
	collector, restore := garbage.Start(t.deterministic())
	defer restore()
	last := t.attemptUntilFinal(ctx, collector)
	recorded, result, err := last.recorded, last.result, last.err
	checked := err == nil
	if course.WasCutShort(ctx, result, err) {
		if partial, found, proven, unwritten := t.partialCheck().Conclude(ctx); proven {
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

// Summary describes a result in about 20 lines, as the command does: PASS, FAIL or INCONCLUSIVE with the
// reason, one violation with its witness and cause, what was not tested, and where the run is.
func Summary(run *history.Run, result checker.Result) string { return summary.Of(run, result).String() }
