// Package fixcheck decides whether a change has fixed a bug, from how often the neighbours of a failing run fail before
// and after it.
//
// A neighbour of a run is the same trial with another seed. It shares no prefix with the run, not even the first
// election, so an edit that only reorders the schedule leaves the share of failing neighbours about as it was.
package fixcheck

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
)

// File is the name of the [Record] in a run directory or a saved failure.
const File = "neighbours.json"

const (
	// MaxRuns limits the neighbours of one check.
	MaxRuns = 5000
	// A fix is confirmed if even one in slack of the passes had less than this probability before. An edit that
	// changes the timing can make a bug several times rarer.
	significance = 0.01
	slack        = 3
	// testRunsFactor is how many times more neighbours a test may run than were counted. That can confirm the fix of a
	// bug that four of them showed.
	testRunsFactor = 8
)

// A Record says how often the neighbours of a run failed while the bug was there.
type Record struct {
	Version int `json:"version"`
	// Only is the one anomaly that counts. If it is empty, any unexpected violation does.
	Only anomaly.Name `json:"only,omitempty"`
	// Seed is the run's. Those of the neighbours follow it.
	Seed uint64 `json:"seed"`
	// Replayed neighbours have the run's faults, on the same nodes and at the same times.
	Replayed Tally `json:"replayed"`
	// Redrawn neighbours are the trial that found the run, so they choose their faults again.
	Redrawn Tally `json:"redrawn,omitzero"`
}

func (r *Record) record() *Record { return r }

// SeedOf returns the seed of the ith neighbour, counting from 1.
func (r *Record) SeedOf(i int) uint64 { return max(r.Seed+uint64(i), 1) } //nolint:gosec // It is positive.

// Read reads the file in a directory into a Record, or into a struct that embeds one. It reports whether there is such a file.
func Read(dir string, into interface{ record() *Record }) (found bool, err error) {
	path := filepath.Join(dir, File)
	if err := fileversion.Read(path, fileversion.Neighbours, into); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	r := into.record()
	for _, t := range [...]Tally{r.Replayed, r.Redrawn} {
		if t.Failed < 0 || t.Failed > t.Runs || t.Runs > MaxRuns {
			return false, fmt.Errorf("%s: %s runs cannot have failed", path, t)
		}
	}
	if r.Version < 1 {
		return false, fmt.Errorf("%s: it has no version", path)
	}
	return true, nil
}

// A Tally counts runs that had a verdict.
type Tally struct {
	Failed int `json:"failed"`
	Runs   int `json:"runs"`
}

func (t Tally) String() string { return fmt.Sprintf("%d of %d", t.Failed, t.Runs) }

// Add counts a run.
func (t *Tally) Add(failed bool) {
	if t.Runs++; failed {
		t.Failed++
	}
}

// chanceOfAtMost returns the probability that later runs fail at most that often if nothing has changed (Fisher's exact test).
func (t Tally) chanceOfAtMost(later Tally) (chance float64) {
	failed := t.Failed + later.Failed
	for k := max(failed-t.Runs, 0); k <= later.Failed; k++ {
		chance += math.Exp(logChoose(later.Runs, k) + logChoose(t.Runs, failed-k) - logChoose(t.Runs+later.Runs, failed))
	}
	return chance
}

func logChoose(n, k int) float64 { return logFactorial(n) - logFactorial(k) - logFactorial(n-k) }

func logFactorial(n int) float64 {
	value, _ := math.Lgamma(float64(n + 1))
	return value
}

// ConfirmedBy reports whether that many later runs confirm a fix if they all pass.
func (t Tally) ConfirmedBy(passes int) bool {
	return t.chanceOfAtMost(Tally{Runs: passes / slack}) < significance
}

// TestRuns returns the most neighbours that a test runs. It is a number and not a time, so that the test's result does not
// depend on the speed of the machine.
func (t Tally) TestRuns() int { return min(testRunsFactor*t.Runs, MaxRuns) }

// A Check compares the neighbours of a run before and after a change.
type Check struct {
	Before, Now Tally
	// Failure is the anomaly of the first neighbour that has failed, if any.
	Failure anomaly.Name
	// Undecided counts the neighbours without a verdict, and Err is the first error of one.
	Undecided int
	Err       error
}

// Confirmed reports whether so many neighbours have passed that the bug is gone, or much rarer.
func (c Check) Confirmed() bool {
	return c.Now.Failed == 0 && c.Undecided < c.Now.Runs && c.Before.ConfirmedBy(c.Now.Runs)
}

// String returns the conclusion in one sentence.
func (c Check) String() string {
	counts := fmt.Sprintf("similar runs failed in %s before, %s now", c.Before, c.Now)
	if c.Undecided > 0 {
		counts += fmt.Sprintf(", and %d had no verdict", c.Undecided)
	}
	switch {
	case c.Failure != "" && c.Before.chanceOfAtMost(c.Now) < significance:
		return fmt.Sprintf("it is much rarer but not gone, or there is another bug (%s): %s", c.Failure, counts)
	case c.Failure != "":
		return fmt.Sprintf("it is not fixed (%s): %s", c.Failure, counts)
	case c.Confirmed():
		return "the fix is confirmed: " + counts
	case c.Err != nil && c.Undecided >= c.Now.Runs:
		return fmt.Sprintf("a fix is not confirmed: %s (%v)", counts, c.Err)
	}
	return "a fix is not confirmed: " + counts + ", which may be chance"
}

// Advice says how a test whose saved failure is in dir can pass although its check cannot decide.
func Advice(dir string) string {
	return "if you have fixed the bug, delete " + filepath.Join(dir, File) + ", and the test will only replay the failure"
}
