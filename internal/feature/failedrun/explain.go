package failedrun

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
	"github.com/rashomon-io/rashomon/internal/world/codecoverage"
	"github.com/rashomon-io/rashomon/internal/world/inspect"
)

// DefaultExplainLimit is the default time limit of [Run.Explain].
const DefaultExplainLimit = 5 * time.Minute

// The search for the needed events may take one part in causeShare of that time, and explainReplays.
const causeShare, explainReplays = 3, 600

// briefCatchUp is how long a continuation waits for its replicas. Those that have diverged may never catch up, and the whole
// wait would cost more than the rest of the run.
const briefCatchUp = 3 * time.Second

// briefRecovery is how long a continuation waits for the cluster to recover, if the original has crashed or has not recovered.
const briefRecovery = 20 * time.Second

// briefPlan returns a plan with short waits at the end, unless those are what shows the violation.
func (c *Case) briefPlan() inspect.Plan {
	plan, name := inspect.Plan{CatchUp: briefCatchUp}, c.Violation.Anomaly
	if name == anomaly.NoCatchUp {
		plan.CatchUp = 0
	} else if slices.Contains([]anomaly.Name{anomaly.NodeCrashed, anomaly.NoRestart, anomaly.NoRecovery}, name) {
		plan.Recovery = briefRecovery
	}
	return plan
}

// withoutWaits returns a time of the case, but none that is later than briefRecovery after its planned recovery phase.
func (c *Case) withoutWaits(at time.Duration) time.Duration {
	return max(min(at, min(c.Run.PhaseBegins(history.Recovery), at)+c.Run.Manifest.Recovery+briefRecovery), 1)
}

// Slot returns the resolution with which an explanation records when code runs. What follows the violation is in the last slot.
func (c *Case) Slot() time.Duration { return c.withoutWaits(c.At())/(codecoverage.NumSlots-2) + 1 }

// explain searches for the moment at which a simulated case's violation became likely, and writes the explanation and its
// trace to the run directory. It starts no continuation that would probably end after the limit. If the context ends, it
// concludes from what it has.
func (r *replayers) explain(c *Case, limit time.Duration) (history.Explanation, error) {
	if _, err := r.pool.Prepare(spec.Trial{Replay: c.Run.Dir}); err != nil { // aging is outside the limit
		return history.Explanation{}, err
	}
	began := time.Now()
	x := &explainer{
		replayers: r, c: c, slot: c.Slot(),
		search: search{length: c.withoutWaits(c.Length()), end: c.withoutWaits(c.At()), random: rand.New(rand.NewPCG(c.Run.Manifest.Seed, 0))},
	}
	outcome, err := r.replayExactly(c, inspect.Plan{Slot: x.slot})
	if err != nil {
		return history.Explanation{}, err
	}
	original, err := codecoverage.ReadTimeline(outcome.Dir)
	outcome.Discard()
	if err != nil {
		return history.Explanation{}, err
	}
	if x.planned, err = c.planned(); err != nil {
		return history.Explanation{}, err
	}
	x.ranking = newRanking(original, x.slot, x.search.end)
	x.deadline = began.Add(limit - 2*time.Since(began)) // for the last continuation and the trace
	found, known := cause.Read(c.Run.Dir).Find(c.Violation)
	if !known || found.Undecided > 0 || slices.ContainsFunc(found.Events, func(e cause.Event) bool { return !e.Needed }) {
		if found, err = r.examine(c, budget{explainReplays, limit / causeShare}); err != nil {
			return history.Explanation{}, err
		}
	}
	hide := r.progress.Show(x.status)
	var all sync.WaitGroup
	for range r.parallel {
		all.Go(func() {
			for r.ctx.Err() == nil && x.step() {
			}
		})
	}
	all.Wait()
	x.takeResults(0)
	hide()
	if len(x.search.samples) == 0 && x.firstErr != nil {
		return history.Explanation{}, fmt.Errorf("cannot continue the run: %w", x.firstErr)
	}
	e := x.search.conclude()
	e.Version, e.Anomaly = fileversion.Explanation, string(c.Violation.Anomaly)
	if e.Unclear == "" {
		e.Lines = x.ranking.rank(x.search.evidence(e))
	}
	e.Lines = x.ranking.withEvents(e.Lines, found.Events)
	if e.Unclear == "" {
		x.search.setWindow(&e, e.Lines, x.slot)
	}
	if earlier, err := ReadExplanation(c.Run.Dir); err == nil && earlier.Unclear == "" && r.ctx.Err() != nil {
		return history.Explanation{}, r.ctx.Err() // an interrupted search knows less
	}
	err = history.WriteJSON(filepath.Join(c.Run.Dir, history.ExplanationFile), e)
	if err == nil && r.ctx.Err() == nil {
		_, err = r.trace(c, e.Window()...)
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
	*replayers
	c        *Case
	planned  *history.Run // what is abridged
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
	decided  bool
	violated []time.Duration // when its violations were complete; history.Never if that is unknown
	ran      code
	err      error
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
	x.finished = x.finished || !needed || time.Now().After(x.deadline)
	if x.finished {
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
		x.firstErr = cmp.Or(x.firstErr, r.err)
		if r.decided {
			x.search.add(r.continuation, r.violated, r.ran)
		}
		x.mu.Unlock()
	}
}

func (x *explainer) run(next continuation, seed uint64) result {
	plan, dir := x.c.briefPlan(), x.c.Run.Dir
	plan.Slot = x.slot
	if next.abridged {
		var err error
		if dir, err = x.pool.TempDir(); err == nil {
			defer os.RemoveAll(dir) // The pool removes what is left.
			err = history.WriteRun(dir, abridge(x.planned, next.at, next.end, seed))
		}
		if err != nil {
			return result{err: err}
		}
	} else {
		plan.Seed, plan.At, plan.End = seed, next.at, next.end
	}
	outcome := x.pool.Inspect(spec.Trial{Replay: dir}, &plan)
	defer outcome.Discard()
	timeline, err := codecoverage.ReadTimeline(outcome.Dir)
	r, first := result{continuation: next, err: cmp.Or(outcome.Err, err)}, history.Never
	judged := judge(outcome, x.c.only)
	for _, v := range judged.Failures {
		at := cmp.Or(v.At(), history.Never)
		r.violated, first = append(r.violated, at), min(first, at)
	}
	r.decided = judged.Decided() && err == nil && x.ctx.Err() == nil
	r.ran = x.ranking.compact(timeline, first)
	return r
}

func (x *explainer) status() string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return fmt.Sprintf("explaining: %s (at most %.0f s left)", x.search.status(), max(time.Until(x.deadline), 0).Seconds())
}
