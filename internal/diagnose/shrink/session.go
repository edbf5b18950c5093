package shrink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/reports/runreport"
)

const (
	defaultLimit   = time.Minute     // of shrinking; in real time, its minimum
	defaultLengths = 20              // the default limit in real time, in lengths of the run
	attemptSlack   = 5 * time.Minute // how much longer than the run an attempt may take
	seedsPerPass   = 8               // Search.Seeds where trials repeat
	confirmations  = 10              // the most replays of the smallest run
)

// ErrNotReproduced is returned if the violation did not recur in any attempt.
var ErrNotReproduced = errors.New("the violation did not recur")

// Options configure [Finding.Shrink]. All are optional.
type Options struct {
	// For limits the search and the final replays together. The search uses all of its share unless
	// it reaches a minimum; see [Search.Run]. The default is one minute in a simulation, and otherwise
	// 20 times the run's length or one minute, whichever is longer. A trial that is running at the
	// limit is stopped, except for the first replay of a run that repeats.
	For time.Duration
	// Parent is the directory in which the new run directory is created. The default is "runs".
	Parent string
	// Command returns the command that replays the given run directory, for its report.
	Command func(dir string) string
	// Progress receives the size of the smallest run so far.
	Progress io.Writer
}

// A Result describes the smallest run that a search found.
type Result struct {
	// Run is the smallest run. Its Dir is a new run directory with a report.
	Run *history.Run
	// Check is the result of checking Run, and Violation the violation in it that was preserved.
	Check     checker.Result
	Violation anomaly.Violation
	From, To  Size
	// Attempts is the number of trials that the search ran.
	Attempts int
	// Limit is the time limit, and TimedOut reports whether the search used all of its share.
	Limit    time.Duration
	TimedOut bool
	// The violation recurred in Reproduced of Replays further replays of Run: ten, or as many as
	// the time limit allowed.
	Reproduced, Replays int

	plan *history.Run
}

// Recurrence says how reliably the smallest run fails, as in "in 9 of 10 replays".
func (r Result) Recurrence() string {
	if r.Replays == 0 {
		return "during the search; no time was left for further replays"
	}
	return fmt.Sprintf("in %d of %s", r.Reproduced, plural.Count(r.Replays, "replay"))
}

// WritePlan writes the files that are needed to replay the smallest run and to confirm its fix, without
// its logs and report, to a directory such as one under testdata.
// It leaves out the test's own flags, which may hold credentials.
func (r Result) WritePlan(dir string) error {
	plan := *r.plan
	plan.Manifest.TestFlags, plan.Manifest.Source.Test.LDFlags, plan.Manifest.Command = nil, "", ""
	if err := runfiles.WriteRun(dir, &plan); err != nil {
		return err
	}
	similar, err := fixcheck.Read(r.Run.Dir)
	return cmp.Or(err, similar.Write(dir))
}

// Shrink searches for the smallest run that still shows the violation, and saves it. The binary must
// know the run's target. If it repeats, the search starts from an exact replay, so the result is at
// worst the run itself. When ctx ends, the smallest run so far is saved.
//
// With ErrNotReproduced, only From, Attempts, Limit and TimedOut of the result are set.
func (f *Finding) Shrink(ctx context.Context, binary pool.Binary, options Options) (Result, error) {
	m := f.Run.Manifest
	length, limit := m.Quiet+m.Faults+m.Recovery, defaultLimit
	s := &session{finding: f, outcomes: map[*history.Run]*pool.Outcome{}}
	search := Search{Tries: 3, Enough: 2, Seeds: 1, Parallel: 1}
	if m.Virtual {
		search.Tries, search.Parallel = 2, runtime.GOMAXPROCS(0)
	} else {
		limit = max(limit, defaultLengths*length)
	}
	if binary.Repeats {
		search.Tries, search.Enough, search.Seeds = 1, 1, seedsPerPass
	}
	if options.For < 0 {
		return Result{}, fmt.Errorf("shrink: the time limit must not be negative, got %v", options.For)
	}
	result := Result{From: SizeOf(f.Run), Limit: cmp.Or(options.For, limit)}
	searching, stop := context.WithCancel(ctx)
	defer stop()
	var err error
	if s.pool, err = worker.NewPool(searching, binary, search.Parallel, length+attemptSlack); err != nil {
		return result, err
	}
	defer s.pool.Close()

	progress := live.To(cmp.Or(options.Progress, io.Discard))
	if m.Age > 0 { // outside the time limit
		fmt.Fprintf(progress, "aging a cluster by %s …\n", plural.Count(m.Age, "write"))
		if _, err := s.pool.Prepare(spec.Trial{Replay: f.Run.Dir}); err != nil {
			return result, err
		}
	}
	s.budget = newBudget(result.Limit, m.Virtual)
	hide := progress.Show(func() string { return s.status(result.Limit) })
	result.TimedOut = s.search(searching, stop, search, binary.Repeats)
	hide()
	result.Attempts = s.attempts
	if err := s.failure(ctx); err != nil {
		return result, err
	}
	if err := s.save(&result, options); err != nil {
		return result, err
	}
	if err := s.confirm(ctx, binary, progress, &result); err != nil || m.Virtual || result.Replays == 0 {
		return result, err
	}
	// In real time, no two replays are the same, so they serve as similar runs.
	similar := fixcheck.Record{Seed: result.Run.Manifest.Seed, Replayed: fixcheck.Tally{Failed: result.Reproduced, Runs: result.Replays}}
	if result.Check.AsClaimed != checker.NotAsClaimed {
		similar.Only = result.Violation.Anomaly
	}
	return result, similar.Write(result.Run.Dir)
}

// A session runs the candidates of one search in worker processes.
type session struct {
	finding *Finding
	pool    *worker.Pool
	budget  budget
	took    atomic.Int64 // the duration of the latest replay that showed the violation

	mu       sync.Mutex
	attempts int
	best     *history.Run                   // nil until the violation has recurred
	outcomes map[*history.Run]*pool.Outcome // of best, and of candidates that may replace it
	checked  bool                           // whether any attempt had a verdict
	firstErr error                          // of the first attempt without a verdict
}

// search looks for the best candidate and reports whether it ran out of time. Stop ends ctx and the
// pool's trials.
func (s *session) search(ctx context.Context, stop func(), search Search, repeats bool) bool {
	run := s.finding.Run
	var timedOut atomic.Bool
	repeated := repeats && s.record(run, s.replay(s.pool, run.Dir))
	timer := time.AfterFunc(time.Until(s.budget.end), func() {
		timedOut.Store(true)
		stop()
	})
	defer timer.Stop()
	search.Better = func(candidate *history.Run) {
		s.better(candidate)
		timer.Reset(time.Until(s.budget.searchEnd(s.replayTime())))
	}
	if repeats { // in real time, attempts are too slow to retry these candidates in each pass
		search.violationOf, search.moments = s.violationOf, explainedMoments(run.Dir)
		found, _ := cause.Read(run.Dir).Find(s.finding.Violation)
		search.needed = found.Faults
	}
	if repeated {
		search.Better(run)
	}
	ctx, cancel := context.WithDeadline(ctx, s.budget.end) // with which the search persists
	defer cancel()
	search.Violates = func(ctx context.Context, candidate *history.Run) bool {
		violates := s.violates(ctx, candidate)
		if s.cannotRun() {
			cancel()
		}
		return violates
	}
	search.Run(ctx, run, s.finding.similar)
	return timedOut.Load() || errors.Is(ctx.Err(), context.DeadlineExceeded)
}

func (s *session) replay(workers *worker.Pool, dir string) pool.Outcome {
	began := time.Now()
	outcome := workers.Run(spec.Trial{Replay: dir})
	if _, violates := s.finding.in(outcome.Result); violates {
		s.took.Store(int64(time.Since(began)))
	}
	return outcome
}

// replayTime estimates how long a replay of the best candidate takes.
func (s *session) replayTime() time.Duration { return time.Duration(s.took.Load()) }

// violates implements Search.Violates.
func (s *session) violates(ctx context.Context, candidate *history.Run) bool {
	if s.finding.Violation.Anomaly == anomaly.NoRecovery {
		if original, _ := settle.OneRound(s.finding.Run, nil); !outlastsRecovery(candidate, original) {
			return false
		}
	}
	attempt := *candidate
	if !candidate.Manifest.Virtual { // only the final replays can afford the whole wait
		attempt.Manifest.Timeouts.Settle = settle.ShortTimeout(s.finding.Run)
	}
	dir, err := s.pool.TempDir()
	if err == nil {
		defer os.RemoveAll(dir)
		err = runfiles.WriteRun(dir, &attempt)
	}
	if err != nil {
		return s.record(candidate, pool.Outcome{Err: err})
	}
	outcome := s.replay(s.pool, dir)
	if _, violates := s.finding.in(outcome.Result); violates && outcome.Result.Statistics.Settling < 0 && !candidate.Manifest.Virtual {
		s.took.Add(int64(cmp.Or(candidate.Manifest.Timeouts.Settle, settle.DefaultTimeout) - attempt.Manifest.Timeouts.Settle))
	}
	if ctx.Err() != nil { // it may have been cut short
		outcome.Discard()
		return false
	}
	return s.record(candidate, outcome)
}

// record counts an attempt and reports whether it shows the violation. It keeps the outcome only
// while the candidate is, or may become, the best one.
func (s *session) record(candidate *history.Run, outcome pool.Outcome) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.attempts++
	s.checked = s.checked || outcome.Result.Verdict != ""
	s.firstErr = cmp.Or(s.firstErr, outcome.Err)
	_, violates := s.finding.in(outcome.Result)
	if earlier := s.outcomes[candidate]; earlier != nil && (violates || candidate != s.best) {
		earlier.Discard()
		delete(s.outcomes, candidate)
	}
	if violates {
		s.outcomes[candidate] = &outcome
	} else {
		outcome.Discard()
	}
	return violates
}

// better implements Search.Better.
func (s *session) better(candidate *history.Run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.best = candidate
	for other, outcome := range s.outcomes {
		if other != candidate {
			outcome.Discard()
			delete(s.outcomes, other)
		}
	}
}

// violationOf implements Search.violationOf.
func (s *session) violationOf(best *history.Run) (anomaly.Violation, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.finding.in(s.outcomes[best].Result)
}

// explainedMoments returns the jump and the other moments of a run's explanation, if it has one.
func explainedMoments(dir string) []time.Duration {
	var e runfiles.Explanation
	err := fileversion.Read(filepath.Join(dir, runfiles.ExplanationFile), fileversion.Explanation, &e)
	if err != nil || e.Unclear != "" { // the search does without them
		return nil
	}
	return append(xslices.Map(e.Moments, func(i runfiles.Interval) time.Duration { return i.From }), e.After.From)
}

// cannotRun reports whether so many attempts have ended without any verdict that more are useless.
func (s *session) cannotRun() bool {
	const limit = 20
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.checked && s.attempts >= limit
}

func (s *session) status(limit time.Duration) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return fmt.Sprintf("smallest so far: %s (%s; the search has %v)", SizeOf(cmp.Or(s.best, s.finding.Run)), plural.Count(s.attempts, "attempt"), limit)
}

// failure returns why the search has no result, or nil if it has one.
func (s *session) failure(ctx context.Context) error {
	switch {
	case s.best != nil:
		return nil
	case ctx.Err() != nil:
		return errors.New("interrupted before the violation was reproduced")
	case !s.checked && s.firstErr != nil:
		return fmt.Errorf("cannot replay the run: %w", s.firstErr)
	}
	return ErrNotReproduced
}

// save copies the best candidate's run to a new directory and writes its report.
func (s *session) save(result *Result, options Options) error {
	from, outcome := s.finding.Run.Manifest, s.outcomes[s.best]
	dir, err := runfiles.CreateDir(cmp.Or(options.Parent, "runs"), from.System()+"-"+from.Workload+"-shrunk", time.Now())
	if err != nil {
		return err
	}
	if err := outcome.Keep(dir); err != nil {
		return err
	}
	run, err := history.ReadRun(dir)
	if err != nil {
		return err
	}
	plan := *s.best
	plan.Manifest.RecordedAnomaly, plan.Manifest.Source = string(s.finding.Violation.Anomaly), run.Manifest.Source
	run.Manifest.RecordedAnomaly, run.Manifest.Command = plan.Manifest.RecordedAnomaly, ""
	if options.Command != nil {
		run.Manifest.Command = options.Command(dir)
	}
	result.Run, result.Check, result.To, result.plan = run, outcome.Result, SizeOf(run), &plan
	result.Violation, _ = s.finding.in(outcome.Result)
	if plan.Manifest.Replayed {
		err = runfiles.WriteRun(filepath.Join(dir, runfiles.PlanDir), &plan)
	}
	return errors.Join(err, runfiles.WriteManifest(dir, run.Manifest), runreport.WriteRun(run, outcome.Result))
}

// confirm replays the saved run while there is time, and counts how often the violation recurs.
func (s *session) confirm(ctx context.Context, binary pool.Binary, progress *live.Display, result *Result) error {
	dir, err := filepath.Abs(result.Run.Dir)
	if err != nil || time.Until(s.budget.end) < s.replayTime() {
		return err
	}
	ctx, cancel := context.WithDeadline(ctx, s.budget.end)
	defer cancel()
	workers, err := worker.NewPool(ctx, binary, 1, result.Limit+attemptSlack)
	if err != nil {
		return err
	}
	defer workers.Close()
	workers.UseDisksOf(s.pool)
	fmt.Fprintf(progress, "shrunk to %s; replaying it up to %d times …\n", result.To, confirmations)
	for result.Replays < confirmations && time.Until(s.budget.end) >= s.replayTime() {
		outcome := s.replay(workers, dir)
		outcome.Discard()
		if ctx.Err() != nil {
			break
		}
		result.Replays++
		if _, recurred := s.finding.in(outcome.Result); recurred {
			result.Reproduced++
		}
		if s.replayTime() >= time.Second || !result.Run.Manifest.Virtual {
			fmt.Fprintf(progress, "replay %d: the violation has recurred in %d\n", result.Replays, result.Reproduced)
		}
	}
	return nil
}
