// Package diagnosis replays a failing run in order to collect evidence, to find its cause, to debug it, and to decide
// whether it has been fixed.
package diagnosis

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
	"github.com/rashomon-io/rashomon/internal/world/inspect"
)

// A Case is a recorded run with a violation.
type Case struct {
	Run       *history.Run // its Dir is absolute
	Violation anomaly.Violation
	// only, if not empty, is the one anomaly that makes a replay count as failing. Otherwise any unexpected violation
	// does, because one bug often causes several.
	only anomaly.Name
}

// Load reads a run directory. It selects the earliest violation with the given anomaly. An empty name selects the
// earliest unexpected violation, or else the earliest expected one.
func Load(dir string, name anomaly.Name) (*Case, error) {
	path, err := filepath.Abs(dir)
	if err == nil {
		path, err = filepath.EvalSymlinks(path) // runs/latest will point to another run
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s does not exist; give a run directory, such as runs/%s", dir, history.LatestLink)
	}
	if err = cmp.Or(err, fileversion.CheckDir(dir)); err != nil {
		return nil, err
	}
	run, err := history.ReadOptions{Pack: true, LeaveSteps: true}.ReadRun(path)
	if err != nil {
		return nil, err
	}
	var result checker.Result
	if err := fileversion.Read(filepath.Join(path, history.ResultFile), fileversion.Result, &result); err != nil {
		return nil, fmt.Errorf("the run has no result: %w", err)
	}
	c, claim := &Case{Run: run, only: name}, run.Manifest.Claim
	violations := result.Foremost(claim)
	if name == "" && result.AsClaimed != checker.NotAsClaimed && len(violations) > 0 {
		c.only = violations[0].Anomaly
	}
	unexpected := result.Unexpected(claim)
	selected := slices.DeleteFunc(slices.Clone(violations), func(v anomaly.Violation) bool {
		return c.only != "" && v.Anomaly != c.only || c.only == "" && v.Anomaly != violations[0].Anomaly && !slices.Contains(unexpected, v.Title())
	})
	switch {
	case len(violations) == 0:
		return nil, fmt.Errorf("%s has no violation (verdict: %s)", dir, result.Judgement())
	case len(selected) == 0:
		return nil, fmt.Errorf("%s has no anomaly %q; its first is %q", dir, name, violations[0].Anomaly)
	}
	c.Violation = slices.MinFunc(selected, func(a, b anomaly.Violation) int { return cmp.Compare(c.timeOf(a), c.timeOf(b)) })
	return c, nil
}

// Length returns the time at which the run ended.
func (c *Case) Length() time.Duration {
	var length time.Duration
	for _, event := range c.Run.Events {
		length = max(length, event.Time)
	}
	return length
}

// At returns when the violation was complete.
func (c *Case) At() time.Duration { return c.timeOf(c.Violation) }

func (c *Case) timeOf(v anomaly.Violation) time.Duration {
	if at := v.At(); at > 0 {
		return at
	}
	return c.Length()
}

// failures returns the violations with which a replay counts as failing, the foremost first.
func failures(outcome pool.Outcome, only anomaly.Name) []anomaly.Violation {
	if death, died := errors.AsType[*pool.Death](outcome.Err); died && death.OfNode && cmp.Or(only, anomaly.NodeCrashed) == anomaly.NodeCrashed {
		return []anomaly.Violation{{Anomaly: anomaly.NodeCrashed}}
	}
	manifest, _ := history.ReadManifest(outcome.Dir) // without one, there is no violation either
	if only == "" && outcome.Result.AsClaimed != checker.NotAsClaimed {
		return nil
	}
	return slices.DeleteFunc(outcome.Result.Foremost(manifest.Claim), func(v anomaly.Violation) bool { return only != "" && v.Anomaly != only })
}

// Replayers are the processes that replay a case. Their target may have changed since it was recorded.
type Replayers struct {
	ctx      context.Context
	pool     *worker.Pool
	repeats  bool
	parallel int
	progress *live.Display
}

// Start returns replayers for runs like the manifest's, which must be closed. They stop when ctx ends. Progress may be nil.
func Start(ctx context.Context, binary pool.Binary, m history.Manifest, progress io.Writer) (*Replayers, error) {
	return start(ctx, binary, m, progress, m.Quiet+m.Faults+m.Recovery+2*checker.DefaultBudget.Time+worker.Slack)
}

func start(ctx context.Context, binary pool.Binary, m history.Manifest, progress io.Writer, limit time.Duration) (_ *Replayers, err error) {
	r := &Replayers{ctx: ctx, repeats: binary.Repeats, parallel: 1, progress: live.To(cmp.Or(progress, io.Discard))}
	if m.Virtual {
		r.parallel = runtime.GOMAXPROCS(0)
	}
	r.pool, err = worker.NewPool(ctx, binary, r.parallel, limit)
	return r, err
}

// Close ends the processes.
func (r *Replayers) Close() { _ = r.pool.Close() } // which fails only to remove temporary files

// repeat calls step from as many goroutines as trials may run at once, until it returns false or the context ends.
func (r *Replayers) repeat(step func() bool) {
	var all sync.WaitGroup
	for range r.parallel {
		all.Go(func() {
			for r.ctx.Err() == nil && step() {
			}
		})
	}
	all.Wait()
}

// ErrDiffers means that the replay of a run has another history.
var ErrDiffers = errors.New("the replay differs from the recorded run; if the code or Rashomon has changed, run the trial again and use that run")

// CanInspect returns an error unless a run can be replayed exactly.
func CanInspect(m history.Manifest) error {
	if !m.Virtual {
		return fmt.Errorf("only a simulated run can be replayed exactly, and this one is of the %q world; run the trial with --world sim", m.World)
	}
	return nil
}

// replayExactly replays the whole case with an inspection that does not branch. Unless there is an error, the caller must
// discard the outcome.
func (r *Replayers) replayExactly(c *Case, plan inspect.Plan) (pool.Outcome, error) {
	if !r.repeats {
		return pool.Outcome{}, cmp.Or(CanInspect(c.Run.Manifest), errors.New(worker.NotDeterministic))
	}
	outcome := r.pool.Inspect(spec.Trial{Replay: c.Run.Dir}, &plan)
	err := outcome.Err
	if err == nil && !sameFile(filepath.Join(c.Run.Dir, history.HistoryFile), filepath.Join(outcome.Dir, history.HistoryFile)) {
		err = ErrDiffers
	}
	if err != nil {
		outcome.Discard()
	}
	return outcome, err
}

// sameFile reports whether two files have the same contents.
func sameFile(a, b string) bool {
	var files [2]*os.File
	for i, path := range [...]string{a, b} {
		file, err := os.Open(path) //nolint:gosec // The user names the run directory.
		if err != nil {
			return false
		}
		defer file.Close() //nolint:errcheck // It is only read.
		files[i] = file
	}
	for first, second := make([]byte, 64<<10), make([]byte, 64<<10); ; {
		n, err := io.ReadFull(files[0], first)
		m, _ := io.ReadFull(files[1], second)
		if same := bytes.Equal(first[:n], second[:m]); !same || err != nil {
			return same
		}
	}
}
