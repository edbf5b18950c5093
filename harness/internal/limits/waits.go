package limits

import (
	"cmp"
	"time"

	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

// Measurements are what one attempt at a trial has found out about its system. Where the plan has a value for the
// same thing, they start with that.
type Measurements struct {
	Startup time.Duration // until the cluster served

	// The warm-up sets these.
	Quiet   time.Duration // its own length
	Timeout time.Duration // of one client call
	Rate    float64

	Expensive bool // whether the rate was lowered because the nodes are expensive to simulate
	Focused   bool // whether the load is concentrated around the faults

	// The faults phase sets these.
	Faults       time.Duration // its length, without the waits of a paced schedule
	LoadEnded    bool          // whether the workload or Operations ended it
	ReadingTime  time.Duration // that it had for reading the replicas; zero unless its ordinary schedule gave cues
	OnlyMeasured bool          // whether the trial only measured the system for a comparison
}

// Waits derives the limits of a trial's waits from its plan and its measurements so far.
type Waits struct {
	Planned    Limits
	Measured   *Measurements
	Inspection *inspect.Session // may be nil
	// TCPResumed is that of the load, and nil until there is one.
	TCPResumed func() (at, afterHealing time.Duration)
}

// Limits returns the planned limits, with the measured client timeout.
func (w *Waits) Limits() Limits { return w.Planned.WithClient(w.Measured.Timeout) }

// Recovery limits how long the system may take to serve. The default allows for TCP's backoff.
func (w *Waits) Recovery() time.Duration {
	var backoff time.Duration
	if w.TCPResumed != nil {
		_, backoff = w.TCPResumed()
	}
	return w.Inspection.RecoveryLimit(cmp.Or(w.Planned.Requested.Recovery, w.DerivedRecovery()+backoff))
}

// DerivedRecovery returns the default without the allowance for TCP.
func (w *Waits) DerivedRecovery() time.Duration {
	beyondClaimedOutage := w.Limits().Outlasted(guarantee.LongFault) * 5 / 4
	return max(DefaultRecovery, StartupFactor*w.Measured.Startup, RecoveryAttempts*w.Measured.Timeout, beyondClaimedOutage)
}

// Membership limits one change of the members.
func (w *Waits) Membership() time.Duration {
	return cmp.Or(w.Planned.Requested.Membership, max(defaultMembership, StartupFactor*w.Measured.Startup))
}

// Probe limits one call of the target's probe.
func (w *Waits) Probe() time.Duration {
	return max(minProbe, w.Measured.Timeout, w.Planned.Requested.Leader)
}
