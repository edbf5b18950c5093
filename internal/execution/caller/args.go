// Package caller has what Rashomon's own callers tell a trial beyond the exported fields of harness.Trial, and the
// protocol by which a test binary runs trials for another process.
package caller

import (
	"context"
	"encoding/json"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/world/aging"
	"github.com/rashomon-io/rashomon/internal/world/inspect"
)

// Args are the arguments of harness.Run that users cannot set.
type Args struct {
	Aging      aging.Plan
	AgedBy     any              // the harness.Workload that aged the cluster, if the trial has an age
	Inspection *inspect.Session // may be nil
	Secrets    *secrets.Set     // to which the trial adds its secrets; may be nil
	Call       Call             // zero unless a Go test runs the trial
	OfSystem   bool             // the user wrote a rashomontest.System, so advice names its fields
	Temporary  bool             // the run directory will be moved or removed, so errors do not refer the user to it

	// Deadline, if not zero, is when the trial must have ended.
	Deadline time.Time

	// Cutoff, if not zero, is when the test that has started this worker will interrupt it.
	Cutoff time.Time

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

type argsKey struct{}

// WithArgs returns the context for a call of harness.Run, Examine or ChooseWorld. Their signatures are released, and a
// second function for each would be a name that users cannot call.
func WithArgs(ctx context.Context, args Args) context.Context {
	return context.WithValue(ctx, argsKey{}, args)
}

// TakeArgs returns the arguments of a context, and a context without them, so that they apply to one trial only.
func TakeArgs(ctx context.Context) (context.Context, Args) {
	args, _ := ctx.Value(argsKey{}).(Args)
	return WithArgs(ctx, Args{}), args
}
