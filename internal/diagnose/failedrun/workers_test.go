package failedrun

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// The kinds of replays.
const (
	firstReplay = "first"
	continued   = "continuation"
	traced      = "trace"
	similarRun  = "similar"
)

// fakeWorkers replay a run whose violation is decided at fakeCause, and whose similar runs never fail.
type fakeWorkers struct {
	ctx  context.Context
	dir  string // has what every replay leaves
	cost func(kind string) time.Duration

	mu   sync.Mutex
	done map[string]int // the replays that have finished, by kind
}

const fakeCause = 7 * time.Second

var fakeViolation = anomaly.Violation{Anomaly: anomaly.StaleRead, Time: violatedAt}

func (*fakeWorkers) Prepare(spec.Trial) (aging.Plan, error) { return aging.Plan{}, nil }
func (w *fakeWorkers) TempDir() (string, error)             { return os.MkdirTemp(w.dir, "") }
func (*fakeWorkers) Close() error                           { return nil }

func (w *fakeWorkers) Inspect(trial spec.Trial, plan *inspect.Plan) pool.Outcome {
	kind := continued
	switch {
	case plan == nil:
		kind = similarRun
	case plan.Spans != nil:
		kind = traced
	case plan.CatchUp == 0:
		kind = firstReplay
	}
	select {
	case <-time.After(w.cost(kind)):
	case <-w.ctx.Done():
		return pool.Outcome{Err: w.ctx.Err()}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.done[kind]++
	result := checker.Result{Verdict: checker.Valid, AsClaimed: checker.AsClaimed}
	if kind == continued && (plan.At >= fakeCause || strings.HasPrefix(trial.Replay, w.dir)) {
		result = checker.Result{Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed, Violations: []anomaly.Violation{fakeViolation}}
	}
	return pool.Outcome{Dir: w.dir, Result: result}
}

// runStep takes a step of a run with two fake workers on a fake clock. It returns the replays that finished, and the time taken.
func runStep(t *testing.T, cost func(kind string) time.Duration, step func(*Run) error) (done map[string]int, took time.Duration) {
	t.Helper()
	recorded := &history.Run{
		Dir: t.TempDir(), Manifest: history.Manifest{Seed: 1, Virtual: true},
		Events: []history.Event{{Type: history.PhaseBegins, Phase: history.Recovery, Time: runLength}},
	}
	w := &fakeWorkers{dir: t.TempDir(), cost: cost, done: map[string]int{}}
	for _, err := range []error{
		runfiles.WriteRun(recorded.Dir, recorded), runfiles.WriteRun(w.dir, recorded),
		runfiles.WriteJSON(filepath.Join(w.dir, inspect.TraceFile), inspect.Trace{Version: fileversion.Trace}),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancelCause(t.Context())
		w.ctx = ctx
		r := &Run{
			Dir: recorded.Dir, ctx: t.Context(), options: Options{Worker: pool.Binary{Path: "fake"}},
			failure:   &Case{Run: recorded, Violation: fakeViolation, foremost: fakeViolation},
			replayers: &replayers{ctx: ctx, stop: stop, pool: w, repeats: true, virtual: true, parallel: 2, progress: live.To(io.Discard)},
		}
		defer r.Close()
		began := time.Now()
		if err := step(r); err != nil {
			t.Fatal(err)
		}
		took = time.Since(began)
	})
	return w.done, took
}

func always(cost time.Duration) func(string) time.Duration {
	return func(string) time.Duration { return cost }
}

// slow returns costs in which one kind of replay differs from the others.
func slow(slowKind string, usual, cost time.Duration) func(string) time.Duration {
	return func(kind string) time.Duration {
		if kind == slowKind {
			return cost
		}
		return usual
	}
}
