// Package caller has what Rashomon's own callers tell a trial beyond the exported fields of harness.Trial, and the
// protocol by which a test binary runs trials for another process.
package caller

import (
	"context"
	"encoding/json"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

// Args are the arguments of harness.Run that users cannot set.
type Args struct {
	Origin

	Aging      aging.Plan
	AgedBy     capability.Workload // the harness.Workload that aged the cluster, if the trial has an age
	Inspection *inspect.Session    // may be nil
	Secrets    *secrets.Set        // to which the trial adds its secrets; may be nil
	Call       Call                // zero unless a Go test runs the trial
	Temporary  bool                // the run directory will be moved or removed, so errors do not refer the user to it

	// Cutoff, if not zero, is when the test that has started this worker will interrupt it.
	Cutoff time.Time

	// Pack lets the trial read a large history of registers with history.ReadOptions.Pack, in a tenth of the
	// memory. The workload's Check and the caller must then use History.Each and Run.StepsOf.
	Pack bool

	// MayLackDeletes means that a hunt may have set Deletes without knowing whether the client offers them.
	MayLackDeletes bool

	// Visit, if not nil, takes the place of the trial's phases. The trial starts its cluster, calls Visit, and has no result.
	Visit func(context.Context, Deployment) error

	Order    json.RawMessage // see history.Request
	Repeated Repeated        // zero unless the trial has the order of a recorded run
}

// An Origin is what a trial needs of the description that it was made from.
type Origin struct {
	// WorkloadFile is the absolute path of the file that describes the workload, if one does. A replay needs it.
	WorkloadFile string
	// ReplayOf is the path of the nemesis.jsonl that the nemesis replays, if any. The run then notes if the
	// violation that was recorded with it does not recur.
	ReplayOf string
	// Repeat, if not nil, returns a Trial.Command that includes the timing that the harness chose.
	Repeat func(Timing) string
}

// Repeated is what a trial knows of the run that it repeats.
type Repeated struct {
	Dir     string `json:"dir"`
	Anomaly string `json:"anomaly,omitempty"` // that the run has shown
}

// A Holder is embedded in harness.Trial, so that a trial takes its Args along although users cannot name them.
type Holder struct{ args Args }

func (h *Holder) callerArgs() *Args { return &h.args }

// Of returns the arguments of a *harness.Trial.
func Of(trial interface{ callerArgs() *Args }) *Args { return trial.callerArgs() }

// Timing is what the harness chose for a run where the trial left it open. A trial that sets these
// values has the same settings and the same fault schedule. Zero fields were not chosen.
type Timing struct {
	Timeout time.Duration
	Rate    float64
	// Quiet is set if the warm-up was extended.
	Quiet time.Duration
	// Paced reports whether the schedule was paced by the system, and Waits is the result.
	Paced bool
	Waits []history.Wait
}
