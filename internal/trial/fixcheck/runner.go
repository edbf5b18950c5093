package fixcheck

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

const (
	// Each kind of similar run is run usualRuns times, if there is time. The better kind is then run until enoughFailures
	// have failed, up to maxCountedRuns times.
	usualRuns      = 50
	enoughFailures = 10
	maxCountedRuns = 500
	// probeRuns is the number of runs of each kind after which only the better one continues.
	probeRuns = 8
	// A check that has decided goes on until it has as many runs as before, but only for moreRunsLimit, or until
	// maxCheckFailures have failed.
	moreRunsLimit    = 20 * time.Second
	maxCheckFailures = 5
	// realTimeRuns is the number of runs in a check without counts in real time. In simulation, it is usualRuns of each kind.
	realTimeRuns = 2
)

// MaxCountTime is the limit of [Runner.Count] if the user has set none.
const MaxCountTime = 2 * time.Minute

// Failures returns the violations with which a run counts as failing, the foremost first. Only is as in a [Record].
func Failures(result checker.Result, claim history.Claim, only anomaly.Name) []anomaly.Violation {
	if only == "" && result.AsClaimed != checker.NotAsClaimed {
		return nil
	}
	return slices.DeleteFunc(result.Foremost(claim), func(v anomaly.Violation) bool { return only != "" && v.Anomaly != only })
}

// An Outcome is how a similar run has ended.
type Outcome struct {
	Failures []anomaly.Violation
	Verdict  checker.Verdict
	Err      error
	// Unchecked names a promise that the run could not decide. Thin says why it may have tested too little.
	Unchecked error
	Thin      string
	// NotChecked has the names of all promises that it did not check, including those that it could not exercise.
	NotChecked []string
	// Held has the names of the promises that it checked, and that held.
	Held []string
	// Families are those of the faults that a seed of a hunt has injected, under its Workload.
	Families []string
	Workload string
	// Release disposes of the run's files. Keep is true for the run that a check shows, which replaces an earlier one.
	Release func(keep bool)

	run        *history.Run // without its history; nil if it is unknown
	causes     cause.Record // empty unless the run has been traced
	unexpected []string     // the titles of the violations that contradict the claim
}

// Decided reports whether the run counts as a failure or as a pass. A thin run counts as a pass.
func (o Outcome) Decided() bool {
	return len(o.Failures) > 0 || o.Err == nil && o.Unchecked == nil
}

// A Runner runs the similar runs of one failure.
type Runner struct {
	// Run runs one of either kind. Parallel calls may be under way. A redrawn run with seed 0 is the one that was found.
	Run      func(redrawn bool, seed uint64) Outcome
	Parallel int
	Virtual  bool
	Original Original
	// Control runs a control run.
	Control func(seed uint64) Outcome
	// Faultless, if not nil, runs the trial that found the failure without its faults.
	Faultless func(seed uint64) Outcome
	// Whole runs the failure's faults with a full load, if no similar run has checked one of Promised.
	Whole    func(seed uint64) Outcome
	Promised []string
	// Shrunk makes a check try the run that was found, too.
	Shrunk bool
	// Hunt, if not nil, hunts until done returns true, that many seeds have run, or no more may start.
	Hunt func(ctx context.Context, seeds int, deadline time.Time, done func(Outcome) (stop bool)) error
	// OnlyRedrawn is for a failure of which only the seed was saved.
	OnlyRedrawn bool
	// UseAllTime lets a check that cannot confirm the fix look for a failure until its limit.
	UseAllTime bool
	// Show, if not nil, displays a status until hide is called.
	Show func(status func() string) (hide func())
}

// loop starts runs for as long as next allows. It calls next, done and status one at a time. Started is the number of
// earlier runs, which also selects the seed. Done reports whether to keep the run.
func (r Runner) loop(ctx context.Context, record *Record, started int, next func(started int) (redrawn, more bool), done func(redrawn bool, o Outcome) bool, status func() string) {
	var mu sync.Mutex
	if r.Show != nil {
		defer r.Show(func() string {
			mu.Lock()
			defer mu.Unlock()
			return status()
		})()
	}
	var all sync.WaitGroup
	for range max(r.Parallel, 1) {
		all.Go(func() {
			mu.Lock()
			defer mu.Unlock()
			for ctx.Err() == nil {
				redrawn, more := next(started)
				if !more {
					return
				}
				started++
				seed := max(record.Seed+uint64(started), 1)
				redrawn = record.Trial != nil && (redrawn || r.OnlyRedrawn)
				mu.Unlock()
				outcome := r.Run(redrawn, seed)
				mu.Lock()
				cutShort := ctx.Err() != nil && len(outcome.Failures) == 0
				outcome.Release(!cutShort && done(redrawn, outcome))
			}
		})
	}
	all.Wait()
}

// Count adds runs to the record. It goes on after the usual time, until the limit at most, if too few have failed to
// confirm a fix. It finishes the runs that have begun.
func (r Runner) Count(ctx context.Context, record *Record, usual, limit time.Duration) {
	began, earlier, running := time.Now(), record.Replayed.Runs+record.Redrawn.Runs, 0
	r.loop(ctx, record, earlier, func(started int) (redrawn, more bool) {
		best, took := record.Best(), time.Since(began)
		hopeless := best.Failed == 0 && started >= 2*probeRuns
		late := took > usual && record.Sufficient() || took > 4*usual && hopeless || took > limit
		if best.Runs+running >= usualRuns && best.Failed >= enoughFailures || started >= maxCountedRuns || started > earlier && late {
			return false, false
		}
		running++
		if started < 2*probeRuns || best.Failed < 2 {
			return started%2 == 1, true
		}
		return record.redrawnIsBetter(), true
	}, func(redrawn bool, o Outcome) bool {
		running--
		if o.Decided() && redrawn {
			record.Redrawn.Add(len(o.Failures) > 0)
		} else if o.Decided() {
			record.Replayed.Add(len(o.Failures) > 0)
		}
		return false
	}, func() string { return countingStatus(record.Best()) })
}

func countingStatus(t Tally) string {
	if t.Runs == 0 {
		return "counting how often similar runs fail"
	}
	if t.Failed < leastFailures {
		return fmt.Sprintf("counting how often similar runs fail, until %d have: %s so far", leastFailures, t)
	}
	return fmt.Sprintf("counting how often similar runs fail: %s", t)
}

// Check runs similar runs until the failure recurs, the fix is confirmed, most have run, or the limit has passed. If the record
// has no counts, it runs a fixed number of both kinds instead. If they pass, the [Wider] runs follow.
//
// If most runs are too few to confirm the fix and ctx has a deadline, as in a test, more follow in the time that is left.
//
// A run that fails in another way than the original fails the check, but does not end it, since the original may yet recur.
// Replays has the outcomes of the replay, if that has failed in such a way.
func (r Runner) Check(ctx context.Context, before Record, most int, limit time.Duration, replays ...Outcome) Check {
	check, began := Check{Before: before.Best(), Uncounted: !before.Counted(), original: r.Original}, time.Now()
	check.ReplayFailed = len(replays) > 0
	for _, o := range replays {
		check.add(new(Tally), o, replayRun)
	}
	switch {
	case check.Uncounted && r.Virtual:
		most = 2 * usualRuns
	case check.Uncounted:
		most = realTimeRuns
	case !check.Before.ConfirmedBy(most) && !r.UseAllTime: // no number of passes would do, but a failure still decides
		most = min(most, max(check.Before.Runs, usualRuns))
	}
	spare := spareTime(ctx)
	if check.Uncounted || check.Before.ConfirmedBy(most) {
		spare = 0
	}
	check.planned = check.Before.passesNeeded(most)
	thin, unchecked := 0, slices.Clone(r.Promised)
	r.loop(ctx, &before, 0, func(started int) (redrawn, more bool) {
		took, useless := time.Since(began), check.Undecided+check.masked
		decided := check.recurred() || check.Before.ConfirmedBy(started-useless)
		done := decided && (started >= min(check.Before.Runs, usualRuns) || took > moreRunsLimit || check.Now.Failed >= maxCheckFailures)
		enough := started >= most && (took >= spare || started >= MaxRuns || check.Failure != "")
		hopeless := useless > max(check.Now.Runs-check.masked, probeRuns)
		done = done || enough || hopeless || started > 0 && took > limit
		return before.redrawnIsBetter() || check.Uncounted && started%2 == 1, !done
	}, func(_ bool, o Outcome) (keep bool) {
		if !o.Decided() {
			check.Undecided, check.Err = check.Undecided+1, cmp.Or(check.Err, o.Err, o.Unchecked)
			return false
		}
		if o.Thin != "" {
			thin++
		}
		unchecked = slices.DeleteFunc(unchecked, func(name string) bool { return !slices.Contains(o.NotChecked, name) })
		return check.add(&check.Now, o, similarRun)
	}, func() string { return "checking the fix: " + check.Progress() })
	if check.Passed() && 2*thin > check.Now.Runs {
		r.control(ctx, &check, before.Seed)
	}
	if check.Passed() && thin > 0 && len(unchecked) > 0 && ctx.Err() == nil {
		r.checkWhole(&check, before.Seed, unchecked[0])
	}
	check.Interrupted = ctx.Err() != nil
	if (check.Passed() || check.Differs()) && before.Trial != nil {
		r.tryOrigin(ctx, &check, before)
	}
	if check.Passed() && r.Hunt != nil {
		r.hunt(ctx, &check, limit)
	}
	if check.recurred() {
		r.tryWithoutFaults(ctx, &check, before.Seed)
	}
	return check
}

// spareTime returns three quarters of the time until the context's deadline, or 0 without one. Later tests need the rest.
func spareTime(ctx context.Context) time.Duration {
	deadline, ok := ctx.Deadline()
	if !ok {
		return 0
	}
	return time.Until(deadline) / 4 * 3
}

// AlwaysChecked reports whether the passing replay of a run is followed by a check even if nothing was counted. That is
// so for a shrunk simulated run of a bug: its similar runs are cheap, and a small change in timing can make it pass.
func AlwaysChecked(m history.Manifest) bool {
	return m.Virtual && m.Replayed && m.RecordedAnomaly != "" && !policy.Of(m.Claim).AllowsByName(anomaly.Name(m.RecordedAnomaly))
}
