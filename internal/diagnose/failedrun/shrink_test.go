package failedrun

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/diagnose/shrink"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
)

func TestShrinkKeepsItsLimitAfterTheSearch(t *testing.T) {
	const limit = 90 * time.Second
	for name, c := range map[string]struct {
		cost     func(string) time.Duration
		searched time.Duration
		traced   bool
		counted  int // at least
	}{
		"fast replays":               {always(time.Second), limit / 2, true, 40},
		"slow replays":               {always(12 * time.Second), limit / 2, true, 2},
		"a search that ended early":  {always(12 * time.Second), time.Second, true, 8},
		"similar runs never end":     {slow(similarRun, time.Second, time.Hour), limit / 2, true, 0},
		"not even the trace fits":    {always(time.Minute), limit / 2, false, 0},
		"the search used everything": {always(time.Second), 2 * limit, false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			var progress strings.Builder
			var run *Run
			_, took := runStep(t, c.cost, func(r *Run) error {
				run = withReport(r, &progress)
				return r.addEvidenceWithin(limit, c.searched)
			})
			if left := max(limit-c.searched, 0); took > left {
				t.Errorf("took %v of the fake clock, where %v was left", took, left)
			}
			_, err := os.Stat(filepath.Join(run.Dir, inspect.TraceFile))
			warned := strings.Contains(progress.String(), errOutOfTime.Error())
			if (err == nil) != c.traced || warned == c.traced {
				t.Errorf("the trace has error %v, and the output is %q; want either a trace (%t) or a warning", err, &progress, c.traced)
			}
			if counted := run.Similar.Replayed.Runs; counted < c.counted {
				t.Errorf("counted %d similar runs, want at least %d", counted, c.counted)
			}
		})
	}
}

func TestShrinkWithAShortLimitStillTracesAndCounts(t *testing.T) {
	done, took := runStep(t, always(time.Second), func(r *Run) error {
		return withReport(r, new(strings.Builder)).addEvidenceWithin(time.Second, time.Second)
	})
	if done[traced] == 0 || done[similarRun] == 0 || took > 45*time.Second {
		t.Errorf("finished %v in %v of the fake clock", done, took)
	}
}

// withReport gives a run what it needs to be traced.
func withReport(r *Run, progress *strings.Builder) *Run {
	r.options.Worker.Repeats, r.options.Progress = true, progress
	r.options.Report = func(string) error { return nil }
	return r
}

func TestOnlyTheSearchOfASimulatedRunSharesTheLimit(t *testing.T) {
	const limit = 100 * time.Millisecond
	for virtual, want := range map[bool]time.Duration{true: limit / 2, false: limit} {
		recorded := &history.Run{Dir: t.TempDir(), Manifest: history.Manifest{Seed: 1, Virtual: virtual, Nodes: []string{"n1"}}}
		r := &Run{
			Dir: recorded.Dir, Manifest: recorded.Manifest, ctx: t.Context(),
			finding: &shrink.Finding{Run: recorded, Violation: fakeViolation},
			options: Options{Worker: pool.Binary{Path: "/bin/sh", Arguments: []string{"-c", "cat >/dev/null"}}}, // which never answers
		}
		shrunk, err := r.ShrinkWithin(limit, t.TempDir())
		if !errors.Is(err, shrink.ErrNotReproduced) || shrunk.Limit != want {
			t.Errorf("simulated: %t: the search had %v and error %v; want %v", virtual, shrunk.Limit, err, want)
		}
	}
}
