package harness

import "time"

// These are reserved for starting and for healing the cluster of a trial that a test will interrupt.
const (
	startReserve = 6 * time.Second
	healReserve  = 5 * time.Second
)

// affordsFaults reports whether the test has time for a faults phase of that length.
func (t *trialPlan) affordsFaults(length time.Duration) bool {
	return t.limits().Affords(startReserve + t.Quiet + length + healReserve + t.Recovery)
}
