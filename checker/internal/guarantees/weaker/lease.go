package weaker

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/locks"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// Lease returns the model's result for exclusion, which it has required only within the lease.
func (j *judge) Lease(_ context.Context, g guarantee.Guarantee) (f Finding) {
	if j.Run.History.Untimed {
		return Finding{Undecided: untimed}
	}
	f.Broken = slices.ContainsFunc(j.Violations, func(v anomaly.Violation) bool { return v.Anomaly == anomaly.HeldTwice && !j.Policy.AllowsViolation(v) })
	f.doubt(j.Ordered.Undecided)
	valid, outstayed := locks.CountHolds(j.Run)
	if valid == 0 {
		f.Unexercised, f.Needed = "no lock was granted with some of its lease left", true
	} else {
		f.count(locks.CountContested(j.Run), "no client asked for a lock while another held it; add clients or raise the rate")
	}
	if outstayed == 0 {
		f.Partly = "no lock was released after its lease"
	}
	return f
}
