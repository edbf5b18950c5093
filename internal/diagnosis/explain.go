package diagnosis

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/codecoverage"
	"github.com/rashomon-io/rashomon/internal/fileversion"
	"github.com/rashomon-io/rashomon/internal/inspect"
)

// DefaultExplainLimit is the default time limit of [Replayers.Explain].
const DefaultExplainLimit = 5 * time.Minute

// briefCatchUp is how long a continuation waits for its replicas. Those that have diverged may never catch up, and the whole
// wait would cost more than the rest of the run.
const briefCatchUp = 3 * time.Second

// Explain searches for the moment at which a simulated case's violation became likely, and writes the explanation and its
// trace to the run directory. It starts no continuation that would probably end after the limit. If the context ends, it
// concludes from what it has.
func (r *Replayers) Explain(c *Case, limit time.Duration) (history.Explanation, error) {
	if _, err := r.pool.Prepare(spec.Trial{Replay: c.Run.Dir}); err != nil { // aging is outside the limit
		return history.Explanation{}, err
	}
	began := time.Now()
	x := &explainer{
		Replayers: r, c: c, slot: c.Length()/(codecoverage.NumSlots-2) + 1,
		search: search{length: c.Length(), end: max(c.At(), 1), random: rand.New(rand.NewPCG(c.Run.Manifest.Seed, 0))}, //nolint:gosec // It only varies the times.
	}
	outcome, err := r.replayExactly(c, inspect.Plan{Slot: x.slot})
	if err != nil {
		return history.Explanation{}, err
	}
	original, err := codecoverage.ReadTimeline(outcome.Dir)
	if outcome.Discard(); err != nil {
		return history.Explanation{}, err
	}
	x.ranking = newRanking(original, x.slot)
	x.deadline = began.Add(limit - 2*time.Since(began)) // for the last continuation and the trace
	hide := r.progress.Show(x.status)
	r.repeat(x.step)
	x.takeResults(0)
	hide()
	if len(x.search.samples) == 0 && x.firstErr != nil {
		return history.Explanation{}, fmt.Errorf("cannot continue the run: %w", x.firstErr)
	}
	e := x.search.conclude()
	e.Version, e.Anomaly = fileversion.Explanation, string(c.Violation.Anomaly)
	var window []inspect.Span
	if e.Unclear == "" {
		passing, failing := x.search.compared(e.Before.To, e.After.From)
		e.Lines = x.ranking.rank(passing, failing, e.From, e.To)
		if len(e.Lines) > 0 && e.Lines[0].Time > e.To { // the code does not differ yet at the jump
			at, margin := e.Lines[0].Time+x.slot/2, max(x.search.margin(), x.slot/2)
			e.From, e.To = at-margin, min(at+margin, e.Length)
		}
		window = []inspect.Span{{From: e.From, To: e.To}}
	}
	if err = history.WriteJSON(filepath.Join(c.Run.Dir, history.ExplanationFile), e); r.ctx.Err() == nil {
		err = errors.Join(err, r.Trace(c, window...))
	}
	return e, err
}

// ReadExplanation reads the explanation of a run directory.
func ReadExplanation(dir string) (e history.Explanation, err error) {
	err = fileversion.Read(filepath.Join(dir, history.ExplanationFile), fileversion.Explanation, &e)
	return e, err
}

// An explainer runs the continuations that a search asks for.
//
// The search gets each result exactly when it chooses the continuation that comes lag places later. An explanation that
// finishes in time therefore does not depend on which continuations were faster.
type explainer struct {
	*Replayers
	c        *Case
	slot     time.Duration
	ranking  *ranking
	deadline time.Time

	choosing sync.Mutex // guards the next three
	pending  []chan result
	seeds    uint64
	finished bool

	mu       sync.Mutex // guards the rest
	search   search
	firstErr error
}

// minLag is the least number of continuations that may run at once. More than there are cores keeps those busy.
const minLag = 4

type result struct {
	continuation
	failed, decided bool
	ran             []execution
	err             error
}

// step runs one continuation, and reports whether more are needed.
func (x *explainer) step() bool {
	x.choosing.Lock()
	if !x.finished {
		x.takeResults(max(minLag, 2*x.parallel) - 1)
	}
	x.mu.Lock()
	next, needed := x.search.next()
	x.mu.Unlock()
	if x.finished = x.finished || !needed || time.Now().After(x.deadline); x.finished {
		x.choosing.Unlock()
		return false
	}
	x.seeds++
	done, seed := make(chan result, 1), x.seeds
	x.pending = append(x.pending, done)
	x.choosing.Unlock()
	done <- x.run(next, seed)
	return true
}

// takeResults passes the oldest results to the search, until that many are left.
func (x *explainer) takeResults(left int) {
	for ; len(x.pending) > left; x.pending = x.pending[1:] {
		r := <-x.pending[0]
		x.mu.Lock()
		if x.firstErr = cmp.Or(x.firstErr, r.err); r.decided {
			x.search.add(r.continuation, r.failed, r.ran)
		}
		x.mu.Unlock()
	}
}

func (x *explainer) run(next continuation, seed uint64) result {
	plan := inspect.Plan{Seed: seed, At: next.at, End: next.end, Slot: x.slot}
	if x.c.Violation.Anomaly != anomaly.NoCatchUp {
		plan.CatchUp = briefCatchUp
	}
	outcome := x.pool.Inspect(spec.Trial{Replay: x.c.Run.Dir}, &plan)
	defer outcome.Discard()
	code, err := codecoverage.ReadTimeline(outcome.Dir)
	failed := failure(outcome, x.c.only) != ""
	return result{next, failed, (failed || passed(outcome)) && err == nil && x.ctx.Err() == nil, x.ranking.compact(code), cmp.Or(outcome.Err, err)}
}

func (x *explainer) status() string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return fmt.Sprintf("explaining: %s (at most %.0f s left)", x.search.status(), max(time.Until(x.deadline), 0).Seconds())
}
