// Package caller has what Rashomon's own callers tell a trial beyond the exported fields of harness.Trial, and the
// protocol by which a test binary runs trials for another process.
package caller

import (
	"encoding/json"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

// Args are the arguments of harness.Run that users cannot set.
type Args struct {
	Aging      aging.Plan
	AgedBy     any              // the harness.Workload that aged the cluster, if the trial has an age
	Inspection *inspect.Session // may be nil
	Secrets    *secrets.Set     // to which the trial adds its secrets; may be nil
	Call       Call             // zero unless a Go test runs the trial
	Temporary  bool             // the run directory will be moved or removed, so errors do not refer the user to it

	// Cutoff, if not zero, is when the test that has started this worker will interrupt it.
	Cutoff time.Time

	// Pack lets the trial read a large history of registers with history.ReadOptions.Pack, in a tenth of the
	// memory. The workload's Check and the caller must then use History.Each and Run.StepsOf.
	Pack bool

	// MayLackDeletes means that a hunt may have set Deletes without knowing whether the client offers them.
	MayLackDeletes bool

	Order    json.RawMessage // see history.Request
	Repeated Repeated        // zero unless the trial has the order of a recorded run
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
