package failedrun

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// DefaultExplainLimit is the default time limit of [Run.Explain].
const DefaultExplainLimit = 5 * time.Minute

// The parts of that limit. Continuations come first, and get at least half of the time.
const (
	// One part in reportShare is kept for stopping the replays and writing the report.
	reportShare = 50
	// One part in countingShare is kept for similar runs, if too few of them have failed.
	countingShare = 6
	// The search for the needed events may take one part in causeShare, and from minCauseReplays to maxCauseReplays.
	causeShare, minCauseReplays, maxCauseReplays = 4, 10, 600
	// A trace takes about as long as traceReplays plain replays.
	traceReplays = 2
	// A search needs about usualContinuations to locate a sharp jump.
	usualContinuations = 60
)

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

// Explain searches for the moment at which the violation became likely, and saves that with its trace. If the run's counts
// could not confirm a fix, it also adds to them. The explanation's Version is zero unless it was saved.
//
// All replays end within the limit, except for the first, which shows how much time the others need. Builds and aging do
// not count. If the context ends, Explain concludes from what it has.
func (r *Run) Explain(limit time.Duration) (runfiles.Explanation, error) {
	c, replayers, err := r.inspect()
	if err != nil {
		return runfiles.Explanation{}, err
	}
	x, err := newExplainer(replayers, c, limit)
	if err != nil {
		return runfiles.Explanation{}, err
	}
	defer r.stopReplaysAt(x.end)()
	var counting time.Duration
	if !r.Similar.Sufficient() {
		counting = limit / countingShare
	}
	explanation, err := x.explain(counting)
	if explanation.Version == 0 {
		return explanation, err
	}
	if counting > 0 && err == nil && x.fits(x.end) {
		err = r.Count(counting/2, time.Until(x.end))
	}
	return explanation, errors.Join(err, r.report())
}

// newExplainer replays a simulated case once, to learn which code it runs and how long a replay takes.
func newExplainer(r *replayers, c *Case, limit time.Duration) (*explainer, error) {
	if _, err := r.pool.Prepare(spec.Trial{Replay: c.Run.Dir}); err != nil { // aging is outside the limit
		return nil, err
	}
	began := time.Now()
	x := &explainer{
		replayers: r, c: c, slot: c.Slot(), limit: limit, end: began.Add(limit - limit/reportShare),
		search: search{length: c.withoutWaits(c.Length()), end: c.withoutWaits(c.At()), random: rand.New(rand.NewPCG(c.Run.Manifest.Seed, 0))},
	}
	outcome, err := r.replayExactly(c, inspect.Plan{Slot: x.slot})
	if err != nil {
		return nil, err
	}
	defer outcome.Discard()
	original, err := codecoverage.ReadTimeline(outcome.Dir)
	if err != nil {
		return nil, err
	}
	x.firstTook = time.Since(began)
	x.ranking = newRanking(original, x.slot, x.search.end)
	x.planned, err = c.planned()
	return x, err
}

// explain runs the search, and writes the explanation and its trace to the run directory. It leaves the spare time
// unused, unless the continuations would then get less than half.
func (x *explainer) explain(spare time.Duration) (runfiles.Explanation, error) {
	left := time.Until(x.end)
	x.continueUntil(time.Now().Add(min(max(left/2, 2*x.firstTook), left)))
	deadline := x.end.Add(-spare - traceReplays*x.replayTime())
	found, err := x.neededEvents(min(x.limit/causeShare, time.Until(deadline)))
	if err != nil && x.ctx.Err() == nil {
		return runfiles.Explanation{}, err
	}
	x.continueUntil(deadline)
	x.takeResults(0)
	if len(x.search.samples) == 0 && x.firstErr != nil {
		return runfiles.Explanation{}, fmt.Errorf("cannot continue the run: %w", x.firstErr)
	}
	if x.ctx.Err() != nil && !x.outOfTime() {
		earlier, err := ReadExplanation(x.c.Run.Dir)
		if len(x.search.samples) == 0 || err == nil && earlier.Unclear == "" { // an interrupted search knows less
			return runfiles.Explanation{}, x.ctx.Err()
		}
	}
	e := x.conclude(found)
	if err := runfiles.WriteJSON(filepath.Join(x.c.Run.Dir, runfiles.ExplanationFile), e); err != nil || !x.fits(x.end) {
		return e, err
	}
	if _, err := x.trace(x.c, e.Window()...); x.ctx.Err() == nil {
		return e, err
	}
	return e, nil
}

// neededEvents returns the events that the violation needs. It searches for them if they are uncertain, and if the time
// allows a better search than the one that the run has had.
func (x *explainer) neededEvents(allowed time.Duration) (cause.Cause, error) {
	found, known := cause.Read(x.c.Run.Dir).Find(x.c.Violation)
	uncertain := found.Undecided > 0 || slices.ContainsFunc(found.Events, func(e cause.Event) bool { return !e.Needed })
	allowed -= (traceReplays + 1) * x.replayTime() // the search begins with a trace, and finishes its last replays
	improves := !known || uncertain && allowed > briefBudget.time
	if !improves || allowed*time.Duration(x.parallel) < minCauseReplays*x.replayTime() {
		return found, nil
	}
	better, err := x.examine(x.c, budget{replays: maxCauseReplays, time: allowed})
	if err != nil || x.ctx.Err() != nil {
		return found, err
	}
	return better, nil
}

// conclude returns what the continuations and the needed events show.
func (x *explainer) conclude(found cause.Cause) runfiles.Explanation {
	e := x.search.conclude()
	e.Version, e.Anomaly = fileversion.Explanation, string(x.c.Violation.Anomaly)
	if e.Unclear == "" {
		e.Lines = x.ranking.rank(x.search.evidence(e))
	}
	e.Lines = x.ranking.withEvents(e.Lines, found.Events)
	if e.Unclear == "" {
		x.search.setWindow(&e, e.Lines, x.slot)
		return e
	}
	if x.completed == 0 {
		e.Unclear = "not even one continuation fits in the time limit"
	} else if len(x.search.samples) < x.completed && len(x.search.samples) < surveySamples { // the search has begun again
		e.Unclear = fmt.Sprintf("only %d continuations were run; allow more time", x.completed)
	}
	rounds := time.Duration((usualContinuations + x.parallel - 1) / x.parallel)
	enough := 2 * (1 + traceReplays + rounds) * x.replayTime()
	if !x.finished && enough > x.limit {
		e.Unclear += fmt.Sprintf(" (a replay takes %.1f s, so --for %s should suffice)", x.replayTime().Seconds(), roundedUp(enough))
	}
	return e
}

// roundedUp returns a duration in whole seconds or minutes.
func roundedUp(d time.Duration) string {
	if d < 2*time.Minute {
		return fmt.Sprintf("%ds", d/time.Second+1)
	}
	return fmt.Sprintf("%dm", d/time.Minute+1)
}

// ReadExplanation reads the explanation of a run directory.
func ReadExplanation(dir string) (e runfiles.Explanation, err error) {
	err = fileversion.Read(filepath.Join(dir, runfiles.ExplanationFile), fileversion.Explanation, &e)
	return e, err
}

// An explainer runs the continuations that a search asks for.
//
// The search gets each result exactly when it chooses the continuation that comes lag places later. An explanation that
// finishes in time therefore does not depend on which continuations were faster.
type explainer struct {
	*replayers
	c       *Case
	planned *history.Run // what is abridged
	slot    time.Duration
	ranking *ranking

	limit     time.Duration
	end       time.Time     // of all replays
	firstTook time.Duration // the replay of the original

	choosing sync.Mutex // guards the next three
	pending  []chan result
	seeds    uint64
	finished bool // the search needs no more continuations

	mu        sync.Mutex // guards the rest
	search    search
	firstErr  error
	completed int
	took      time.Duration // the sum for the completed continuations
}

// replayTime estimates how long the next replay takes. Those that run side by side may be slower than the first.
func (x *explainer) replayTime() time.Duration {
	x.mu.Lock()
	defer x.mu.Unlock()
	return max(x.firstTook, x.took/time.Duration(max(x.completed, 1)))
}

// fits reports whether a replay that starts now will probably end by a deadline.
func (x *explainer) fits(deadline time.Time) bool {
	return x.ctx.Err() == nil && x.replayTime() <= time.Until(deadline)
}

// continueUntil runs continuations for as long as they are needed and fit.
func (x *explainer) continueUntil(deadline time.Time) {
	defer x.progress.Show(x.status)()
	concurrently.Do(xslices.Indices[int](x.parallel), func(int) {
		for x.step(deadline) {
		}
	})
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

// step runs one continuation, and reports whether there was one to run.
func (x *explainer) step(deadline time.Time) bool {
	x.choosing.Lock()
	if !x.finished {
		x.takeResults(max(minLag, 2*x.parallel) - 1)
	}
	if x.finished || !x.fits(deadline) {
		x.choosing.Unlock()
		return false
	}
	x.mu.Lock()
	next, needed := x.search.next()
	x.mu.Unlock()
	if !needed {
		x.finished = true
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
			err = runfiles.WriteRun(dir, abridge(x.planned, next.at, next.end, seed))
		}
		if err != nil {
			return result{err: err}
		}
	} else {
		plan.Seed, plan.At, plan.End = seed, next.at, next.end
	}
	began := time.Now()
	outcome := x.pool.Inspect(spec.Trial{Replay: dir}, &plan)
	defer outcome.Discard()
	if x.ctx.Err() != nil {
		return result{}
	}
	x.mu.Lock()
	x.completed++
	x.took += time.Since(began)
	x.mu.Unlock()
	timeline, err := codecoverage.ReadTimeline(outcome.Dir)
	r, first := result{continuation: next, err: cmp.Or(outcome.Err, err)}, history.Never
	judged := judge(outcome, x.c.only)
	for _, v := range judged.Failures {
		at := cmp.Or(v.At(), history.Never)
		r.violated, first = append(r.violated, at), min(first, at)
	}
	r.decided = judged.Decided() && err == nil
	r.ran = x.ranking.compact(timeline, first)
	return r
}

func (x *explainer) status() string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return fmt.Sprintf("explaining: %s (at most %.0f s left)", x.search.status(), max(time.Until(x.end), 0).Seconds())
}
