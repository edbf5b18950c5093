package harness

import (
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/harness/internal/limits"
)

// These are reserved for starting and for healing the cluster of a trial that has a deadline.
const (
	startReserve = 5 * time.Second
	healReserve  = 5 * time.Second
)

// inTime returns an error if the trial cannot end before its deadline.
func (t *trialPlan) inTime() error {
	if t.isVirtual() || t.args.Deadline.IsZero() {
		return nil
	}
	needs := startReserve + t.Quiet + t.Duration + t.afterFaults()
	if left := time.Until(t.args.Deadline); left < needs {
		return fmt.Errorf("trial: needs at least %v, but go test times out in %v; increase -timeout by %v",
			needs.Round(time.Second), left.Round(time.Second), (needs - left + time.Second).Round(time.Second))
	}
	return nil
}

// affordsFaults reports whether the test has time for a faults phase of that length.
func (t *trialPlan) affordsFaults(length time.Duration) bool {
	const margin = time.Second // inTime is asked later
	return t.limits().Affords(margin + startReserve + t.Quiet + length + healReserve + t.Recovery)
}

// afterFaults is what a trial needs at least from the moment it heals the cluster.
func (t *trialPlan) afterFaults() time.Duration {
	return healReserve + t.Recovery + limits.ForFinalReads
}
