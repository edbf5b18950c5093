package failedrun

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/world/aging"
	"github.com/rashomon-io/rashomon/internal/world/inspect"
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

// explainWith explains a run with two fake workers on a fake clock. It returns the replays that finished, and the time taken.
func explainWith(t *testing.T, limit time.Duration, cost func(kind string) time.Duration) (e history.Explanation, done map[string]int, took time.Duration) {
	t.Helper()
	recorded := &history.Run{
		Dir: t.TempDir(), Manifest: history.Manifest{Seed: 1, Virtual: true},
		Events: []history.Event{{Type: history.PhaseBegins, Phase: history.Recovery, Time: runLength}},
	}
	w := &fakeWorkers{dir: t.TempDir(), cost: cost, done: map[string]int{}}
	for _, err := range []error{
		history.WriteRun(recorded.Dir, recorded), history.WriteRun(w.dir, recorded),
		history.WriteJSON(filepath.Join(w.dir, inspect.TraceFile), inspect.Trace{Version: fileversion.Trace}),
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
		var err error
		if e, err = r.Explain(limit); err != nil {
			t.Fatal(err)
		}
		took = time.Since(began)
	})
	return e, w.done, took
}

func always(cost time.Duration) func(string) time.Duration {
	return func(string) time.Duration { return cost }
}

func TestExplainKeepsItsLimitAndRunsContinuations(t *testing.T) {
	const limit = 4 * time.Minute
	slow := func(slowKind string, usual, cost time.Duration) func(string) time.Duration {
		return func(kind string) time.Duration {
			if kind == slowKind {
				return cost
			}
			return usual
		}
	}
	for name, c := range map[string]struct {
		cost  func(string) time.Duration
		least map[string]int
	}{
		"fast replays":                {always(time.Second), map[string]int{continued: usualContinuations, traced: 2, similarRun: 2 * 40}},
		"slow replays":                {always(10 * time.Second), map[string]int{continued: 30, traced: 1, similarRun: 8}},
		"very slow replays":           {always(35 * time.Second), map[string]int{continued: 4, traced: 1}},
		"time for two replays":        {always(110 * time.Second), map[string]int{continued: 2}},
		"the trace never ends":        {slow(traced, 2*time.Second, time.Hour), map[string]int{continued: usualContinuations}},
		"similar runs never end":      {slow(similarRun, time.Second, time.Hour), map[string]int{continued: usualContinuations, traced: 2}},
		"the machine has become busy": {slow(firstReplay, 20*time.Second, time.Second), map[string]int{continued: 12, traced: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			_, done, took := explainWith(t, limit, c.cost)
			if took > limit {
				t.Errorf("took %v of the fake clock", took)
			}
			for kind, least := range c.least {
				if done[kind] < least {
					t.Errorf("finished %v, want at least %v", done, c.least)
				}
			}
		})
	}
}

func TestExplainNamesALimitThatSuffices(t *testing.T) {
	for cost, want := range map[time.Duration]string{
		20 * time.Second: "more time", 3 * time.Minute: "not even one continuation fits", 5 * time.Minute: "not even one continuation fits",
	} {
		e, _, took := explainWith(t, 4*time.Minute, always(cost))
		advice := regexp.MustCompile(`--for (\w+) should suffice`).FindStringSubmatch(e.Unclear)
		if advice == nil || !strings.Contains(e.Unclear, want) || took > max(4*time.Minute, cost) {
			t.Fatalf("with replays of %v: got %q after %v", cost, e, took)
		}
		limit, err := time.ParseDuration(advice[1])
		if err != nil {
			t.Fatal(err)
		}
		if e, _, _ := explainWith(t, limit, always(cost)); e.Unclear != "" || e.From > fakeCause || e.To < fakeCause {
			t.Errorf("with replays of %v and --for %v: got %q", cost, limit, e)
		}
	}
}
