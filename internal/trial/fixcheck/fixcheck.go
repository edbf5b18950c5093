// Package fixcheck decides whether a change has fixed a bug, from how often runs that are similar to a failing one fail
// before and after it.
//
// A similar run is the same trial with another seed. It shares no prefix with the failing run, not even the first
// election, so an edit that only reorders the schedule leaves the share of failures about as it was.
package fixcheck

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"sort"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// File is the name of the [Record] in a run directory or a saved failure.
const File = "neighbours.json"

const (
	// MaxRuns limits the runs of one check.
	MaxRuns = 5000
	// A fix is confirmed if even one in slack of the passes had less than this probability before. An edit that
	// changes the timing can make a bug several times rarer.
	significance = 0.01
	slack        = 3
	// testRunsFactor is how many times more runs a test may run than were counted. That can confirm the fix of a
	// bug that leastFailures of them showed.
	testRunsFactor = 8
	leastFailures  = 4
	// leastDiffering is the number of violations that must share a difference from the original, before that is no
	// longer taken for chance.
	leastDiffering = 8
)

// A Record says how often similar runs failed while the bug was there.
type Record struct {
	Version int `json:"version"`
	// Only is the one anomaly that counts. If it is empty, any unexpected violation does.
	Only anomaly.Name `json:"only,omitempty"`
	// Seed is the run's. Those of the similar runs follow it.
	Seed uint64 `json:"seed"`
	// Replayed runs have the run's faults, on the same nodes and at the same times.
	Replayed Tally `json:"replayed"`
	// Redrawn runs are the trial that found the run, so they choose their faults again.
	Redrawn Tally `json:"redrawn,omitzero"`
	// Trial is the spec.Trial of the redrawn runs. It is nil if it is unknown.
	Trial json.RawMessage `json:"trial,omitempty"`
	// Hunt is the spec.Trial that all seeds shared, if a hunt found the run.
	Hunt json.RawMessage `json:"hunt,omitempty"`
	// Shrunk is the relative path of the run that this one was last shrunk to.
	Shrunk string `json:"shrunk,omitempty"`
}

// RunDir returns the directory of the run or saved failure that a nemesis.jsonl belongs to, which has its record.
func RunDir(events string) string {
	dir := filepath.Dir(events)
	if parent := filepath.Dir(dir); runfiles.PlanOf(parent) == dir {
		if _, err := os.Stat(filepath.Join(parent, history.ResultFile)); err == nil {
			return parent
		}
	}
	return dir
}

// Read returns the record in a directory. That is zero if there is none.
func Read(dir string) (r Record, err error) {
	path := filepath.Join(dir, File)
	if err := fileversion.Read(path, fileversion.Neighbours, &r); errors.Is(err, fs.ErrNotExist) {
		return Record{}, nil
	} else if err != nil {
		return Record{}, err
	}
	for _, t := range [...]Tally{r.Replayed, r.Redrawn} {
		if t.Failed < 0 || t.Failed > t.Runs || t.Runs > MaxRuns {
			return Record{}, fmt.Errorf("%s: %s runs cannot have failed", path, t)
		}
	}
	if r.Version < 1 {
		return Record{}, fmt.Errorf("%s: it has no version", path)
	}
	if string(r.Trial) == "null" {
		r.Trial = nil
	}
	return r, nil
}

// Write stores the record in a directory, unless the run itself says as much.
func (r Record) Write(dir string) error {
	if !r.Counted() && r.Hunt == nil && r.Shrunk == "" {
		return nil
	}
	r.Version = fileversion.Neighbours
	return runfiles.WriteJSON(filepath.Join(dir, File), r)
}

func (r Record) redrawnIsBetter() bool {
	return r.Trial != nil && r.Redrawn.Failed*max(r.Replayed.Runs, 1) > r.Replayed.Failed*r.Redrawn.Runs
}

// Best returns the tally of the kind that has failed more often, which is the one that a check runs.
func (r Record) Best() Tally {
	if r.redrawnIsBetter() {
		return r.Redrawn
	}
	return r.Replayed
}

// Counted reports whether the record has counts.
func (r Record) Counted() bool { return r.Best().Runs > 0 }

// Sufficient reports whether enough runs have failed for a test to confirm a fix.
func (r Record) Sufficient() bool { return r.Best().Sufficient() }

// A Tally counts runs that had a verdict.
type Tally struct {
	Failed int `json:"failed"`
	Runs   int `json:"runs"`
}

func (t Tally) String() string { return fmt.Sprintf("%d of %d", t.Failed, t.Runs) }

// Add counts a run.
func (t *Tally) Add(failed bool) {
	t.Runs++
	if failed {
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

// Sufficient is like [Record.Sufficient].
func (t Tally) Sufficient() bool { return t.Failed >= leastFailures }

// ConfirmedBy reports whether that many later runs confirm a fix if they all pass.
func (t Tally) ConfirmedBy(passes int) bool {
	return t.chanceOfAtMost(Tally{Runs: passes / slack}) < significance
}

// passesNeeded returns the least number of later runs that confirms a fix, or limit if that is smaller.
func (t Tally) passesNeeded(limit int) int {
	return sort.Search(limit, t.ConfirmedBy)
}

// TestRuns returns the most similar runs that a test runs after sufficient counts. It is a number and not a time, so that the
// test's result does not depend on the speed of the machine.
func (t Tally) TestRuns() int { return min(testRunsFactor*t.Runs, MaxRuns) }

// A Check compares similar runs before and after a change.
type Check struct {
	Before, Now Tally
	// Failure is the anomaly of the first run that has failed, if any. A run that may have the original failure takes precedence.
	Failure anomaly.Name
	// Undecided counts the runs without a verdict, and Err is the first error of one.
	Undecided int
	Err       error
	// Idle says why the control run did not show that the system works.
	Idle string
	// Unchecked says why one of the original run's promises was not checked.
	Unchecked string
	// Uncounted means that nothing was counted before the change, so the check can only find the bug again.
	Uncounted   bool
	Interrupted bool
	// Wider has the runs that followed similar ones which had all passed.
	Wider Wider
	// Held has the names of the promises that held in at least one run.
	Held []string

	// ReplayFailed means that the replay has failed too, but in another way than the original.
	ReplayFailed bool

	planned  int // the number of passes after which the check can end
	original Original
	failed   string // names the run that has the Failure
	// difference is what all violations share that the original lacks. It is not updated once there is none.
	difference  difference
	sameAnomaly bool // whether any violation has the original's anomaly
	ambiguous   bool // whether some run has failed in a way that either the original or the other finding explains
	masked      int  // the runs in Now that failed, and could not have shown the original failure
}

// recurred reports whether a run has failed, and nothing shows that it is another finding.
func (c Check) recurred() bool { return c.Failure != "" && !c.difference.exists() }

// Differs reports whether runs have failed, but all of them in a way that differs from the original failure.
func (c Check) Differs() bool { return c.Failure != "" && c.difference.exists() }

// ShowsReplay reports whether the Failure is that of the replay, so that the check has kept no run.
func (c Check) ShowsReplay() bool { return c.failed == replayRun }

// originalIsGone reports whether the failures differ, and enough similar runs lacked the original one to confirm its fix.
func (c Check) originalIsGone() bool {
	tested := c.Now.Runs - c.masked
	return c.Differs() && !c.ambiguous && c.Undecided < tested && c.Before.ConfirmedBy(tested)
}

// Evidence says why the failures may be another finding, or returns "".
func (c Check) Evidence() string {
	if !c.Differs() {
		return ""
	}
	if c.ambiguous {
		return c.difference.String() + "; other runs fail too, which either finding may explain, so fix this one first"
	}
	absent := "no similar run could have shown the recorded one"
	if tested := c.Now.Runs - c.masked; tested > 0 {
		absent = "the recorded one was not seen in " + plural.Count(tested, "similar run")
	}
	if !c.Uncounted {
		absent += fmt.Sprintf(" (%s failed before)", c.Before)
	}
	if !c.originalIsGone() {
		return fmt.Sprintf("%s; %s, which does not confirm the fix", c.difference, absent)
	}
	return fmt.Sprintf("%s; %s, so this is another bug, or a case that the fix misses", c.difference, absent)
}

// Passed reports whether the fix is confirmed or, without counts, whether all runs have passed.
func (c Check) Passed() bool {
	return c.Confirmed() || c.Uncounted && !c.Interrupted && c.clean()
}

// NeedsMoreRuns reports whether all runs have passed, but that may be chance.
func (c Check) NeedsMoreRuns() bool { return c.clean() && !c.Passed() }

// PassesLeft returns how many more runs must pass to confirm the fix, or 0 if [MaxRuns] would not do.
func (c Check) PassesLeft() int {
	if !c.Before.ConfirmedBy(MaxRuns) {
		return 0
	}
	return max(c.Before.passesNeeded(MaxRuns)-c.Now.Runs, 0)
}

// clean reports whether no run has failed, most have passed, and the system does some work.
func (c Check) clean() bool {
	return c.Failure == "" && c.Now.Failed == 0 && c.Undecided < c.Now.Runs && c.Idle+c.Unchecked == ""
}

func (c Check) counts() string {
	counts := fmt.Sprintf("similar runs failed in %s before, %s now", c.Before, c.Now)
	if c.Uncounted {
		counts = fmt.Sprintf("%s similar runs failed", c.Now)
	}
	if c.Undecided > 0 {
		counts += fmt.Sprintf(", and %d had no verdict", c.Undecided)
	}
	return counts
}

// Progress returns the counts of a check that has not ended, and how many runs remain.
func (c Check) Progress() string {
	if left := c.planned - c.Now.Runs; left > 0 && c.Now.Failed == 0 {
		return fmt.Sprintf("%s, with %d to go", c.counts(), left)
	}
	return c.counts()
}

// Confirmed reports whether enough runs have passed to show that the bug is gone, or much rarer.
func (c Check) Confirmed() bool {
	return c.clean() && c.Before.ConfirmedBy(c.Now.Runs)
}

// String returns the conclusion in one sentence.
func (c Check) String() string {
	counts := c.counts()
	switch {
	case c.originalIsGone() && c.difference.violations >= leastDiffering:
		return fmt.Sprintf("the fix seems to work, but %s fails with another finding (%s)", c.failed, c.Failure)
	case c.Differs():
		return fmt.Sprintf("the fix may work, but %s fails with what may be another finding (%s)", c.failed, c.Failure)
	case c.failed == originRun && c.Now.Failed == 0:
		return fmt.Sprintf("%s (%s): %s still fails, although %s", c.notFixed(), c.Failure, originRun, counts)
	case c.failed == originRun, c.failed == replayRun:
		return fmt.Sprintf("%s (%s): %s still fails", c.notFixed(), c.Failure, c.failed)
	case c.failed == huntRun:
		return fmt.Sprintf("the fix is incomplete, or there is another bug (%s): a short hunt fails, although %s", c.Failure, counts)
	case c.Failure != "" && c.Before.chanceOfAtMost(c.Now) < significance:
		return fmt.Sprintf("it is much rarer but not gone, or there is another bug (%s): %s", c.Failure, counts)
	case c.Failure != "":
		return fmt.Sprintf("%s (%s): %s", c.notFixed(), c.Failure, counts)
	case c.Confirmed():
		return "the fix is confirmed: " + counts
	case c.Passed():
		return counts + "; none were counted before the change, so the bug may only be rare"
	case c.Interrupted:
		return "the check of the fix was interrupted: " + c.Progress()
	case c.Idle != "":
		return "a fix is not confirmed, because a run without faults tested too little: " + c.Idle
	case c.Unchecked != "":
		return "a fix is not confirmed, because " + c.Unchecked
	case c.Err != nil && c.Undecided >= c.Now.Runs:
		return fmt.Sprintf("a fix is not confirmed: %s (%v)", counts, c.Err)
	}
	return "a fix is not confirmed: " + counts + ", which may be chance"
}

// notFixed allows for another bug if only the anomaly has changed, which shows neither.
func (c Check) notFixed() string {
	if c.sameAnomaly || c.original.violation.Anomaly == "" {
		return "it is not fixed"
	}
	return "it is not fixed, or there is another bug"
}

// Advice says how a test whose saved failure is in dir can pass although its check cannot decide.
func (c Check) Advice(dir string) string {
	if c.Idle+c.Unchecked != "" {
		return "make the system serve requests again"
	}
	if c.Uncounted {
		return "if it no longer applies, delete " + dir
	}
	return "if you have fixed the bug, delete " + filepath.Join(dir, File) + ", and the test will pass unless a similar run fails"
}
