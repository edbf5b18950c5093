package harness

import (
	"cmp"
	"time"

	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// measurements are what one attempt at a trial has found out about its system. Where the plan has a value for the
// same thing, they start with that.
type measurements struct {
	startup time.Duration // until the cluster served

	// The warm-up sets these.
	quiet   time.Duration // its own length
	timeout time.Duration // of one client call
	rate    float64

	expensive bool // whether the rate was lowered because the nodes are expensive to simulate
	focused   bool // whether the load is concentrated around the faults

	// The faults phase sets these.
	faults       time.Duration // its length, without the waits of a paced schedule
	loadEnded    bool          // whether the workload or Operations ended it
	readingTime  time.Duration // that it had for reading the replicas; zero unless its ordinary schedule gave cues
	onlyMeasured bool          // whether the trial only measured the system for a comparison
}

func newMeasurements(t *trialPlan) *measurements {
	return &measurements{quiet: t.Quiet, timeout: t.Timeout, rate: t.Rate, faults: t.Duration}
}

// waits derives the limits of a trial's waits from its plan and its measurements so far.
type waits struct {
	trial    *trialPlan
	measured *measurements
	load     *clientload.Load // nil until there is one
}

func (w *waits) limits() limits.Limits { return w.trial.limitsWith(w.measured.timeout) }

// recovery limits how long the system may take to serve. The default allows for TCP's backoff.
func (w *waits) recovery() time.Duration {
	var backoff time.Duration
	if w.load != nil {
		_, backoff = w.load.Situation.TCPResumed()
	}
	return w.trial.args.Inspection.RecoveryLimit(cmp.Or(w.trial.Timeouts.Recovery, w.derivedRecovery()+backoff))
}

// derivedRecovery returns the default without the allowance for TCP.
func (w *waits) derivedRecovery() time.Duration {
	beyondClaimedOutage := w.limits().Outlasted(guarantee.LongFault) * 5 / 4
	return max(defaultRecoveryTimeout, startupFactor*w.measured.startup, recoveryAttempts*w.measured.timeout, beyondClaimedOutage)
}

// membership limits one change of the members.
func (w *waits) membership() time.Duration {
	return cmp.Or(w.trial.Timeouts.Membership, max(defaultMembershipTimeout, startupFactor*w.measured.startup))
}

// probe limits one call of the target's probe.
func (w *waits) probe() time.Duration {
	return max(minProbeTimeout, w.measured.timeout, w.trial.Timeouts.Leader)
}
