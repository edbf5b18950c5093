package fixcheck

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	// No seed of a check's hunt starts after huntTime.
	huntTime = time.Minute
	// A command hunts at most commandSeeds. A test hunts testSeeds, or one in real time, because each go test repeats the check.
	commandSeeds, testSeeds = 300, 20
)

// These name the run that has failed.
const (
	replayRun    = "the replay"
	similarRun   = "a similar run"
	originRun    = "the run before shrinking, or one like it,"
	huntRun      = "a short hunt"
	faultlessRun = "a run without faults"
)

// Wider counts the runs that look beyond the similar ones. Shrinking narrows a failure, or turns it into another, so an edit
// may stop all runs like the shrunk one and leave the bug. These runs can only refute a fix.
type Wider struct {
	// Origin is the run before shrinking, and that trial with other seeds.
	Origin Tally
	Hunt   Tally
	// Families are those that the hunt has injected, in sorted order, and Workloads those that it has run.
	Families, Workloads []string
	// Unhunted says why the hunt has no seeds.
	Unhunted string
}

// String says what was covered, or returns "".
func (w Wider) String() string {
	var parts []string
	switch {
	case w.Origin.Runs > 1:
		parts = append(parts, fmt.Sprintf("the run before shrinking, with %d seeds", w.Origin.Runs))
	case w.Origin.Runs == 1:
		parts = append(parts, "the run before shrinking")
	}
	switch {
	case w.Hunt.Runs > 0:
		faults := cmp.Or(strings.Join(w.Families, ", "), "no faults")
		parts = append(parts, fmt.Sprintf("a hunt of %s with %s (%s)", plural.Count(w.Hunt.Runs, "seed"), w.describeWorkloads(), faults))
	case w.Unhunted != "":
		parts = append(parts, "no hunt, because "+w.Unhunted)
	}
	return strings.Join(parts, "; ")
}

func (w Wider) describeWorkloads() string {
	if len(w.Workloads) > 1 {
		return "the workloads " + plural.And(w.Workloads)
	}
	return "its workload"
}

// add counts a run, which name describes. It reports whether that is now the run to show: the first to fail, or the first
// that may have the original failure.
func (c *Check) add(to *Tally, o Outcome, name string) (show bool) {
	if o.Decided() {
		to.Add(len(o.Failures) > 0)
		c.Held = xslices.Distinct(append(c.Held, o.Held...))
	}
	if len(o.Failures) == 0 {
		return false
	}
	if to == &c.Now && !c.original.couldShowIn(o) {
		c.masked++
	}
	isRecorded := func(v anomaly.Violation) bool { return v.Anomaly == c.original.violation.Anomaly }
	c.sameAnomaly = c.sameAnomaly || slices.ContainsFunc(o.relevant(), isRecorded)
	if c.recurred() {
		return false
	}
	c.difference.add(c.original, o)
	if c.Failure != "" && c.difference.exists() {
		return false
	}
	c.Failure = c.original.likest(o).Anomaly
	c.failed = name
	return true
}

// tryOrigin runs the trial that found a shrunk run. In simulation, other seeds follow unless the check has run those.
func (r Runner) tryOrigin(ctx context.Context, check *Check, before Record) {
	if !r.Shrunk || ctx.Err() != nil {
		return
	}
	o := r.Run(true, 0)
	o.Release(check.add(&check.Wider.Origin, o, originRun))
	if !r.Virtual || before.redrawnIsBetter() || check.Uncounted {
		return
	}
	began := time.Now()
	r.loop(ctx, &before, 0, func(started int) (redrawn, more bool) {
		return true, !check.recurred() && started < probeRuns && time.Since(began) < moreRunsLimit
	}, func(_ bool, o Outcome) bool {
		return check.add(&check.Wider.Origin, o, originRun)
	}, func() string { return "checking the fix: trying the run before shrinking" })
}

// hunt runs a short hunt. The limit is that of the similar runs, and history.Never in a test.
func (r Runner) hunt(ctx context.Context, check *Check, limit time.Duration) {
	seeds, length, wider := commandSeeds, min(huntTime, limit), &check.Wider
	if limit == history.Never && r.Virtual {
		seeds = testSeeds
	} else if limit == history.Never {
		seeds = 1
	}
	if end, ok := ctx.Deadline(); ok { // The rest of the test needs time too.
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(end)/4)
		defer cancel()
	}
	var done atomic.Int64
	if r.Show != nil {
		defer r.Show(func() string {
			return "checking the fix: hunting, " + plural.Count(int(done.Load()), "seed") + " so far"
		})()
	}
	err := r.Hunt(ctx, seeds, time.Now().Add(length), func(o Outcome) (stop bool) {
		done.Add(1)
		wider.Families = slices.Compact(slices.Sorted(slices.Values(append(wider.Families, o.Families...))))
		wider.Workloads = xslices.Distinct(append(wider.Workloads, o.Workload))
		o.Release(check.add(&wider.Hunt, o, huntRun))
		return check.recurred() || check.difference.violations >= leastDiffering
	})
	wider.Unhunted = "no seed reached a verdict in time"
	if err != nil {
		wider.Unhunted = err.Error()
	}
}
