package diagnosis

import (
	"cmp"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
)

const (
	// Each kind of neighbour is run usualRuns times, if there is time. The better kind is then run until enoughFailures
	// have failed, up to maxRuns times.
	usualRuns      = 50
	enoughFailures = 10
	maxRuns        = 500
	// probeRuns is the number of runs of each kind after which only the better one continues.
	probeRuns = 8
	// leastFailures are enough for a test to confirm a fix.
	leastFailures = 4
)

// Neighbours is a [fixcheck.Record] with the trial of its redrawn neighbours.
type Neighbours struct {
	fixcheck.Record
	Trial *spec.Trial `json:"trial,omitempty"`
}

// redrawnIsBetter reports whether the redrawn neighbours have failed more often.
func (n *Neighbours) redrawnIsBetter() bool {
	return n.Trial != nil && n.Redrawn.Failed*max(n.Replayed.Runs, 1) > n.Replayed.Failed*n.Redrawn.Runs
}

// Best returns the tally of the kind that a check runs.
func (n *Neighbours) Best() fixcheck.Tally {
	if n.redrawnIsBetter() {
		return n.Redrawn
	}
	return n.Replayed
}

// neighbour returns the ith neighbour of a replay.
func (n *Neighbours) neighbour(replay spec.Trial, redrawn bool, i int) spec.Trial {
	trial := replay
	if redrawn {
		trial = *n.Trial
		trial.Target = cmp.Or(replay.Target, trial.Target)
	}
	trial.Seed = n.SeedOf(i)
	return trial
}

// Write stores the record in a directory.
func (n *Neighbours) Write(dir string) error {
	n.Version = fileversion.Neighbours
	return history.WriteJSON(filepath.Join(dir, fixcheck.File), n)
}

// ReadNeighbours returns the record in a directory, or nil if there is none.
func ReadNeighbours(dir string) (*Neighbours, error) {
	n := new(Neighbours)
	if found, err := fixcheck.Read(dir, n); !found {
		return nil, err
	}
	return n, nil
}

// Origin returns the trial with which the command line would draw a run's faults again, or nil if that is unknown.
func Origin(dir string) *spec.Trial {
	if earlier, _ := ReadNeighbours(dir); earlier != nil && earlier.Trial != nil {
		return earlier.Trial
	}
	m, err := history.ReadManifest(dir)
	if err != nil || m.Request == nil || m.Test != "" {
		return nil
	}
	trial, err := spec.Trial{Replay: dir}.WithReplayed()
	if err != nil {
		return nil
	}
	asked := m.Request
	trial.Replay, trial.Nemesis, trial.Interval, trial.Waits = "", m.Nemesis, asked.Interval, asked.Waits
	trial.Rate, trial.Warmup, trial.Duration, trial.Timeout = asked.Rate, asked.Quiet, asked.Faults, asked.Timeout
	return &trial
}

// MaxCountTime is the longest limit of [Replayers.CountNeighbours].
const MaxCountTime = 2 * time.Minute

// CountNeighbours runs neighbours of a case, and saves how often they fail in its directory. It goes on after the usual time,
// until the limit at most, if too few have failed to confirm a fix. It finishes the runs that have begun, and returns nil if none
// had a verdict. Origin, if not nil, is the trial that found the case.
func (r *Replayers) CountNeighbours(c *Case, origin *spec.Trial, usual, limit time.Duration) (*Neighbours, error) {
	n, replay := &Neighbours{fixcheck.Record{Only: c.only, Seed: c.Run.Manifest.Seed}, origin}, spec.Trial{Replay: c.Run.Dir}
	if _, err := r.pool.Prepare(replay); err != nil {
		return nil, err
	}
	began := time.Now()
	var mu sync.Mutex
	var started, running int
	hide := r.progress.Show(func() string {
		mu.Lock()
		defer mu.Unlock()
		return fmt.Sprintf("counting how often similar runs fail: %s", n.Best())
	})
	r.repeat(func() bool {
		mu.Lock()
		best, redrawn := n.Best(), n.redrawnIsBetter()
		if origin != nil && (started < 2*probeRuns || best.Failed < 2) {
			redrawn = started%2 == 1
		}
		took, hopeless := time.Since(began), best.Failed == 0 && started >= 2*probeRuns
		late := took > usual && best.Failed >= leastFailures || took > 4*usual && hopeless || took > min(limit, MaxCountTime)
		if best.Runs+running >= usualRuns && best.Failed >= enoughFailures || started >= maxRuns || started > 0 && late {
			mu.Unlock()
			return false
		}
		started, running = started+1, running+1
		trial := n.neighbour(replay, redrawn, started)
		mu.Unlock()

		outcome := r.pool.Run(trial)
		defer outcome.Discard()
		failed := len(failures(outcome, n.Only)) > 0
		mu.Lock()
		defer mu.Unlock()
		if running--; r.ctx.Err() != nil || !failed && !passed(outcome) {
			return true
		} else if redrawn {
			n.Redrawn.Add(failed)
		} else {
			n.Replayed.Add(failed)
		}
		return true
	})
	if hide(); n.Best().Runs == 0 {
		return nil, nil //nolint:nilnil // There is nothing to compare with.
	}
	return n, n.Write(c.Run.Dir)
}

// passed reports whether a neighbour that has not failed counts as a pass. A shrunk run is often too small to be more
// than vacuous.
func passed(outcome pool.Outcome) bool {
	return outcome.Err == nil && outcome.Result.Verdict != checker.Unknown
}

// A FixCheck is a [fixcheck.Check] with the first neighbour that has failed, if any.
type FixCheck struct {
	fixcheck.Check
	Failing spec.Trial
}

// A check that has decided goes on until it has as many runs as before, but only for moreRunsLimit, or until
// maxCheckFailures have failed.
const (
	moreRunsLimit    = 20 * time.Second
	maxCheckFailures = 5
)

// CheckFix runs neighbours of a replay until one fails, the fix is confirmed, most have run, or the limit has passed. It calls
// keep, if that is not nil, with the outcome of the first that fails.
func (r *Replayers) CheckFix(replay spec.Trial, before *Neighbours, most int, limit time.Duration, keep func(pool.Outcome)) FixCheck {
	check, began := FixCheck{Check: fixcheck.Check{Before: before.Best()}}, time.Now()
	var mu sync.Mutex
	var started int
	defer r.progress.Show(func() string {
		mu.Lock()
		defer mu.Unlock()
		return fmt.Sprintf("checking the fix: similar runs failed in %s before, %s so far", check.Before, check.Now)
	})()
	if !check.Before.ConfirmedBy(most) { // no number of passes would do, but a failure still decides
		most = min(most, max(check.Before.Runs, usualRuns))
	}
	r.repeat(func() bool {
		mu.Lock()
		took, decided := time.Since(began), check.Failure != "" || check.Before.ConfirmedBy(started-check.Undecided)
		done := decided && (started >= min(check.Before.Runs, usualRuns) || took > moreRunsLimit || check.Now.Failed >= maxCheckFailures)
		if done || started >= most || started > 0 && took > limit || check.Undecided > max(check.Now.Runs, probeRuns) {
			mu.Unlock()
			return false
		}
		started++
		trial := before.neighbour(replay, before.redrawnIsBetter(), started)
		mu.Unlock()

		outcome := r.pool.Run(trial)
		defer outcome.Discard()
		violations := failures(outcome, before.Only)
		failed := len(violations) > 0
		mu.Lock()
		defer mu.Unlock()
		switch {
		case failed && check.Failure == "":
			if check.Failure, check.Failing = violations[0].Anomaly, trial; keep != nil {
				keep(outcome)
			}
			fallthrough
		case failed || passed(outcome):
			check.Now.Add(failed)
		case r.ctx.Err() == nil:
			check.Undecided, check.Err = check.Undecided+1, cmp.Or(check.Err, outcome.Err)
		}
		return true
	})
	return check
}
