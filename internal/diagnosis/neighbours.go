package diagnosis

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/fileversion"
)

// A neighbour of a run is the same trial with another seed. A neighbour shares no prefix with the run, not even the first
// election, so an edit that only changes the schedule leaves the share of failing neighbours as it was.

// NeighboursFile is the name of the [Neighbours] in a run directory or a saved failure.
const NeighboursFile = "neighbours.json"

const (
	// Each kind of neighbour is run usualRuns times, if there is time. The better kind is then run until enoughFailures
	// have failed, up to maxRuns times.
	usualRuns      = 50
	enoughFailures = 10
	maxRuns        = 500
	// probeRuns is the number of runs of each kind after which only the better one continues.
	probeRuns = 8
	// A fix is confirmed if passing so often had less than this probability before.
	significance = 0.01
	// maxCheckRuns limits the neighbours of one check.
	maxCheckRuns = 5000
)

// Neighbours records how often the neighbours of a run failed while the bug was there.
type Neighbours struct {
	Version int `json:"version"`
	// Only is the one anomaly that counts. If it is empty, any unexpected violation does.
	Only anomaly.Name `json:"only,omitempty"`
	// Seed is the run's. Those of the neighbours follow it.
	Seed uint64 `json:"seed"`
	// Replayed neighbours have the run's faults, on the same nodes and at the same times.
	Replayed Tally `json:"replayed"`
	// Redrawn neighbours are Trial with another seed, so they choose their faults again.
	Redrawn Tally       `json:"redrawn,omitzero"`
	Trial   *spec.Trial `json:"trial,omitempty"`
}

// A Tally counts runs that had a verdict.
type Tally struct {
	Failed int `json:"failed"`
	Runs   int `json:"runs"`
}

func (t Tally) String() string { return fmt.Sprintf("%d of %d", t.Failed, t.Runs) }

func (t *Tally) add(failed bool) {
	if t.Runs++; failed {
		t.Failed++
	}
}

// chanceOfAtMost returns the probability that later runs fail at most that often if nothing has changed (Fisher's exact test).
func (t Tally) chanceOfAtMost(later Tally) (chance float64) {
	logChoose := func(n, k int) float64 { return -logBeta(float64(k+1), float64(n-k+1)) - math.Log(float64(n+1)) }
	failed := t.Failed + later.Failed
	for k := max(failed-t.Runs, 0); k <= later.Failed; k++ {
		chance += math.Exp(logChoose(later.Runs, k) + logChoose(t.Runs, failed-k) - logChoose(t.Runs+later.Runs, failed))
	}
	return chance
}

// chanceOfPassing returns the probability that the next n runs all pass if nothing has changed.
func (t Tally) chanceOfPassing(n int) float64 { return t.chanceOfAtMost(Tally{Runs: n}) }

// redrawnIsBetter reports whether the redrawn neighbours have failed more often.
func (n *Neighbours) redrawnIsBetter() bool {
	return n.Trial != nil && n.Redrawn.Failed*max(n.Replayed.Runs, 1) > n.Replayed.Failed*n.Redrawn.Runs
}

// Best returns the tally of the kind that a check runs.
func (n *Neighbours) Best() Tally {
	if n.redrawnIsBetter() {
		return n.Redrawn
	}
	return n.Replayed
}

// neighbour returns the ith neighbour of a replay.
func (n *Neighbours) neighbour(replay spec.Trial, redrawn bool, i uint64) spec.Trial {
	trial := replay
	if redrawn {
		trial = *n.Trial
		trial.Target = cmp.Or(replay.Target, trial.Target)
	}
	trial.Seed = max(n.Seed+i, 1)
	return trial
}

// Write stores the record in a directory.
func (n *Neighbours) Write(dir string) error {
	n.Version = fileversion.Neighbours
	return history.WriteJSON(filepath.Join(dir, NeighboursFile), n)
}

// ReadNeighbours returns the record in a directory, or nil if there is none.
func ReadNeighbours(dir string) (*Neighbours, error) {
	n, path := new(Neighbours), filepath.Join(dir, NeighboursFile)
	switch err := fileversion.Read(path, fileversion.Neighbours, n); {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil //nolint:nilnil // Most runs have none.
	case err != nil:
		return nil, err
	}
	for _, t := range [...]Tally{n.Replayed, n.Redrawn} {
		if t.Failed < 0 || t.Failed > t.Runs || t.Runs > maxCheckRuns {
			return nil, fmt.Errorf("%s: %s runs cannot have failed", path, t)
		}
	}
	if n.Version < 1 {
		return nil, fmt.Errorf("%s: it has no version", path)
	}
	return n, nil
}

// NewNeighbours returns the record of a case none of whose neighbours has run. Origin, if not nil, is the trial that found it.
func NewNeighbours(c *Case, origin *spec.Trial) *Neighbours {
	return &Neighbours{Only: c.only, Seed: c.Run.Manifest.Seed, Trial: origin}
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

// CountNeighbours runs neighbours of a case until the limit at most, and saves how often they fail in its directory. It
// finishes the runs that have begun. Origin is as for [NewNeighbours].
func (r *Replayers) CountNeighbours(c *Case, origin *spec.Trial, limit time.Duration) (*Neighbours, error) {
	n, replay := NewNeighbours(c, origin), spec.Trial{Replay: c.Run.Dir}
	if _, err := r.pool.Prepare(replay); err != nil {
		return nil, err
	}
	deadline := time.Now().Add(limit)
	var mu sync.Mutex
	var started uint64
	var running int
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
		if best.Runs+running >= usualRuns && best.Failed >= enoughFailures || started >= maxRuns || started > 0 && time.Now().After(deadline) {
			mu.Unlock()
			return false
		}
		started, running = started+1, running+1
		trial := n.neighbour(replay, redrawn, started)
		mu.Unlock()

		outcome := r.pool.Run(trial)
		defer outcome.Discard()
		failed := failure(outcome, n.Only) != ""
		mu.Lock()
		defer mu.Unlock()
		if running--; r.ctx.Err() != nil || !failed && !passed(outcome) {
			return true
		} else if redrawn {
			n.Redrawn.add(failed)
		} else {
			n.Replayed.add(failed)
		}
		return true
	})
	hide()
	return n, n.Write(c.Run.Dir)
}

// passed reports whether a neighbour that has not failed counts as a pass. A shrunk run is often too small to be more
// than vacuous.
func passed(outcome pool.Outcome) bool {
	return outcome.Err == nil && outcome.Result.Verdict != checker.Unknown
}

// A FixCheck compares the neighbours of a run before and after a change.
type FixCheck struct {
	Before, Now Tally
	// Failure is the anomaly of the neighbour Failing. It is empty if none has failed.
	Failure anomaly.Name
	Failing spec.Trial
	// Undecided counts the neighbours without a verdict, and Err is the first error of one.
	Undecided int
	Err       error
}

// Confirmed reports whether so many neighbours have passed that the bug is gone, or much rarer.
func (f FixCheck) Confirmed() bool {
	return f.Now.Failed == 0 && f.Undecided < f.Now.Runs && f.Before.chanceOfPassing(f.Now.Runs) < significance
}

// String returns the conclusion in one sentence.
func (f FixCheck) String() string {
	counts := fmt.Sprintf("similar runs failed in %s before, %s now", f.Before, f.Now)
	if f.Undecided > 0 {
		counts += fmt.Sprintf(", and %d had no verdict", f.Undecided)
	}
	switch {
	case f.Failure != "" && f.Before.chanceOfAtMost(f.Now) < significance:
		return fmt.Sprintf("it is much rarer but not gone, or there is another bug (%s): %s", f.Failure, counts)
	case f.Failure != "":
		return fmt.Sprintf("it is not fixed (%s): %s", f.Failure, counts)
	case f.Confirmed():
		return "the fix is confirmed: " + counts
	case f.Err != nil && f.Undecided >= f.Now.Runs:
		return fmt.Sprintf("a fix is not confirmed: %s (%v)", counts, f.Err)
	}
	return "a fix is not confirmed: " + counts + ", which may be chance"
}

// A check that has decided goes on until it has as many runs as before, but only for moreRunsLimit, or until
// maxCheckFailures have failed.
const (
	moreRunsLimit    = 20 * time.Second
	maxCheckFailures = 5
)

// CheckFix runs neighbours of a replay until one fails, the fix is confirmed, or the limit has passed. It calls keep, if
// that is not nil, with the outcome of the first that fails.
func (r *Replayers) CheckFix(replay spec.Trial, before *Neighbours, limit time.Duration, keep func(pool.Outcome)) FixCheck {
	check, began := FixCheck{Before: before.Best()}, time.Now()
	var mu sync.Mutex
	var started int
	defer r.progress.Show(func() string {
		mu.Lock()
		defer mu.Unlock()
		return fmt.Sprintf("checking the fix: similar runs failed in %s before, %s so far", check.Before, check.Now)
	})()
	most := maxCheckRuns
	if check.Before.chanceOfPassing(most) >= significance { // no number of passes would do, but a failure still decides
		most = usualRuns
	}
	r.repeat(func() bool {
		mu.Lock()
		took, decided := time.Since(began), check.Failure != "" || check.Before.chanceOfPassing(started-check.Undecided) < significance
		done := decided && (started >= min(check.Before.Runs, usualRuns) || took > moreRunsLimit || check.Now.Failed >= maxCheckFailures)
		if done || started >= most || started > 0 && took > limit || check.Undecided > max(check.Now.Runs, probeRuns) {
			mu.Unlock()
			return false
		}
		started++
		trial := before.neighbour(replay, before.redrawnIsBetter(), uint64(started))
		mu.Unlock()

		outcome := r.pool.Run(trial)
		defer outcome.Discard()
		name := failure(outcome, before.Only)
		mu.Lock()
		defer mu.Unlock()
		switch {
		case name != "" && check.Failure == "":
			if check.Failure, check.Failing = name, trial; keep != nil {
				keep(outcome)
			}
			fallthrough
		case name != "" || passed(outcome):
			check.Now.add(name != "")
		case r.ctx.Err() == nil:
			check.Undecided, check.Err = check.Undecided+1, cmp.Or(check.Err, outcome.Err)
		}
		return true
	})
	return check
}
