package fixcheck

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// Promised returns the promises that the run in a directory checked, and that a check of its fix must therefore check
// too. Without a result, that is only the promise that the nodes serve again.
func Promised(dir string) []string {
	var result checker.Result
	if textfile.ReadJSON(filepath.Join(dir, history.ResultFile), &result) != nil || len(result.Promises) == 0 {
		return []string{claims.Serves}
	}
	return xslices.FilterMap(result.Promises, func(p checker.Promise) (string, bool) {
		checked := p.Required && p.Status != checker.NotChecked && p.Name != claims.TestedEnough
		return p.Name, checked || p.Name == claims.Serves
	})
}

// WithFullLoad calls run with a temporary directory whose replay has the faults of the run in dir, but generates its
// operations and waits for the system to recover. A shrunk run does neither.
func WithFullLoad(dir string, run func(dir string) Outcome) Outcome {
	failed := func(err error) Outcome { return Outcome{Err: err, Release: func(bool) {}} }
	plan := runfiles.PlanOf(dir)
	m, err := history.ReadManifest(plan)
	if err != nil {
		return failed(err)
	}
	events, err := os.ReadFile(filepath.Join(plan, history.NemesisFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return failed(err)
	}
	copied, err := os.MkdirTemp("", "rashomon-faults-")
	if err != nil {
		return failed(err)
	}
	defer os.RemoveAll(copied)
	m.Replayed, m.Request, m.Operations, m.RatePerSecond = false, nil, 0, LightRate
	m.Quiet, m.Recovery = max(m.Quiet, time.Second), max(m.Recovery, time.Second)
	if err := errors.Join(runfiles.WriteManifest(copied, m), os.WriteFile(filepath.Join(copied, history.NemesisFile), events, 0o666)); err != nil {
		return failed(err)
	}
	return run(copied)
}

// checkWhole follows similar runs that all left one of the original run's promises unchecked. A fix after which a node
// never serves again passes those, because their few operations merely fail.
func (r Runner) checkWhole(check *Check, seed uint64, promise string) {
	o := r.Whole(max(seed, 1))
	tally := new(Tally) // A pass is not one of a similar run.
	failed := len(o.Failures) > 0
	if failed {
		tally = &check.Now
	}
	keep := check.add(tally, o, "a run with a full load")
	if err := cmp.Or(o.Err, o.Unchecked); err != nil && !failed {
		check.Unchecked = fmt.Sprintf("no similar run checked %q, and in a run with the same faults and a full load, %v", promise, err)
	}
	o.Release(keep)
}
