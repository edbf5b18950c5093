// Package caller has what Rashomon's own callers tell a trial beyond the exported fields of harness.Trial, and the
// protocol by which a test binary runs trials for another process.
package caller

import (
	"time"

	"github.com/rashomon-io/rashomon/internal/world/aging"
	"github.com/rashomon-io/rashomon/internal/world/inspect"
)

// Args are the arguments of harness.Run that users cannot set.
type Args struct {
	Aging      aging.Plan
	AgedBy     any              // the harness.Workload that aged the cluster, if the trial has an age
	Inspection *inspect.Session // may be nil
	Call       Call             // zero unless a Go test runs the trial
	OfSystem   bool             // the user wrote a rashomontest.System, so advice names its fields
	Temporary  bool             // the run directory will be moved or removed, so errors do not refer the user to it

	// Cutoff, if not zero, is when the test that has started this worker will interrupt it.
	Cutoff time.Time

	// MayLackDeletes means that a hunt may have set Deletes without knowing whether the client offers them.
	MayLackDeletes bool
}

// A Holder is embedded in harness.Trial. It adds no exported name to that.
type Holder struct{ args Args }

func (h *Holder) heldArgs() *Args { return &h.args }

// ArgsOf returns the arguments in a *harness.Trial.
func ArgsOf(trial interface{ heldArgs() *Args }) *Args { return trial.heldArgs() }
