package failedrun

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/node/inputs"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// replayers are the processes that replay a case. Their target may have changed since it was recorded.
type replayers struct {
	ctx      context.Context
	stop     context.CancelCauseFunc // ends ctx, and with it all replays
	pool     workers
	repeats  bool
	virtual  bool
	parallel int
	progress *live.Display

	// inherited are the findings for the run that the case was shrunk from, and found its own. Both may be nil.
	inherited, found *findings
}

// workers are the methods of a [worker.Pool] that replayers use.
type workers interface {
	Prepare(spec.Trial) (aging.Plan, error)
	Inspect(spec.Trial, *inspect.Plan) pool.Outcome
	TempDir() (string, error)
	Close() error
}

// start returns replayers for runs like the manifest's, which must be closed. They stop when ctx ends.
func start(ctx context.Context, binary pool.Binary, m history.Manifest, progress io.Writer, limit time.Duration) (_ *replayers, err error) {
	r := &replayers{repeats: binary.Repeats, virtual: m.Virtual, parallel: 1, progress: live.To(progress)}
	if m.Virtual {
		r.parallel = runtime.GOMAXPROCS(0)
	}
	r.ctx, r.stop = context.WithCancelCause(ctx)
	if r.pool, err = worker.NewPool(r.ctx, binary, r.parallel, limit); err != nil {
		r.stop(err)
		return nil, err
	}
	return r, nil
}

func (r *replayers) close() {
	_ = r.pool.Close() // which fails only to remove temporary files
	r.stop(nil)
}

// errOutOfTime is the cause with which a step's time limit stops the replayers.
var errOutOfTime = errors.New("the time limit has passed")

func (r *replayers) outOfTime() bool { return errors.Is(context.Cause(r.ctx), errOutOfTime) }

// ErrDiffers means that the replay of a run has another history.
var ErrDiffers = errors.New("the replay differs from the recorded run; if the code or Rashomon has changed, or if harness.Run " +
	"recorded it without the deterministic runtime, shrink the run and use the result")

// CanInspect returns an error unless a run can be replayed exactly.
func CanInspect(m history.Manifest) error {
	if !m.Virtual {
		return fmt.Errorf("only a simulated run can be replayed exactly, and this one is of the %q world; run the trial with --world sim", m.World)
	}
	return nil
}

// replayExactly replays the whole case with an inspection that does not branch. Unless there is an error, the caller must
// discard the outcome.
func (r *replayers) replayExactly(c *Case, plan inspect.Plan) (pool.Outcome, error) {
	if !r.repeats {
		return pool.Outcome{}, cmp.Or(CanInspect(c.Run.Manifest), errors.New(worker.NotDeterministic))
	}
	outcome := r.pool.Inspect(spec.Trial{Replay: c.Run.Dir}, &plan)
	err := outcome.Err
	if err == nil && !sameFile(filepath.Join(c.Run.Dir, history.HistoryFile), filepath.Join(outcome.Dir, history.HistoryFile)) {
		err = ErrDiffers
		if changes := inputs.Changes(filepath.Join(c.Run.Dir, history.LogsDir), filepath.Join(outcome.Dir, history.LogsDir)); changes != "" {
			err = fmt.Errorf("%s: %w", changes, err)
		}
	}
	if err != nil {
		outcome.Discard()
	}
	return outcome, err
}

// sameFile reports whether two files have the same contents.
func sameFile(a, b string) bool {
	first, unread := os.ReadFile(a)
	second, err := os.ReadFile(b)
	return unread == nil && err == nil && bytes.Equal(first, second)
}
