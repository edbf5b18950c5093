package harness

import (
	"cmp"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// Longest returns an upper bound on the time that the trial spends on its phases and on waiting
// for the system. It does not include installing the target or checking the history.
func (t Trial) Longest() time.Duration {
	partial := newResolver(t)
	_ = partial.applyDefaults() // Run reports invalid settings.
	partial.adaptFaults()
	return partial.longestStart() + partial.longestFaults() + partial.longestEnd() + partial.longestForClaim()
}

// longestStart covers the start of the cluster, and the warm-up.
func (t *trialPlan) longestStart() time.Duration {
	longest := 2*t.startTimeout() + pacing.MaxWarmUp + t.Quiet
	if t.Target.Drivers != nil { // for the first load, for restarted nodes, and before a check is repeated
		longest += 2*t.startTimeout() + t.limits().Cache()
	}
	return longest
}

// longestFaults covers the faults phase with its waits.
func (t *trialPlan) longestFaults() time.Duration {
	failovers := pacing.MaxWaits*t.failoverTimeout() + pacing.MaxExtension
	recorded := xslices.Sum(t.Waits, func(wait history.Wait) time.Duration { return wait.Length })
	longest := t.Duration + failovers + t.longestRestart() + recorded
	if t.automatic.duration { // for reading the replicas
		longest += (pacing.MaxWarmUp + t.Quiet + longest + cmp.Or(t.Recovery, defaultRecovery)) / timePerReadingTime
	}
	return longest
}

// longestRestart covers one wait for restarted nodes to serve.
func (t *trialPlan) longestRestart() time.Duration {
	return cmp.Or(t.Timeouts.Recovery, startupFactor*t.startTimeout())
}

// longestEnd covers the recovery phase and all that follows it.
func (t *trialPlan) longestEnd() time.Duration {
	settle := t.limits().Settle()
	recovery := cmp.Or(t.Timeouts.Recovery, max(startupFactor*t.startTimeout(), recoveryAttempts*t.Timeout))
	finalReads := maxFinalTimeout + limits.MaxSettleTimeouts*settle + limits.ReplicaRetry
	longest := t.Timeouts.Membership + t.Recovery + recovery + finalReads
	if t.restartsAtEnd() {
		longest += t.longestRestart() + (limits.MaxSettleTimeouts+1)*settle
	}
	if t.Target.Probe.Read != nil || t.Target.ReplicatedLog.Read != nil {
		longest += probing.MaxTimeouts * cmp.Or(t.Timeouts.Recovery, defaultRecoveryTimeout)
	}
	return longest
}

// longestForClaim covers the waits that outlast the claim's bounds.
func (t *trialPlan) longestForClaim() (longest time.Duration) {
	waits := t.limits()
	for _, need := range []guarantee.Needs{guarantee.CalmForBound, guarantee.OldUpdates, guarantee.FaultsApart, guarantee.LongFault} {
		longest += 2 * waits.Outlasted(need)
	}
	if lease := waits.Outlasted(guarantee.LongHolds); lease > 0 {
		longest += 2*service.ExpiryLimit(lease) + abandonWithin + 2*maxClockDelay // TCP may take as long.
	}
	if t.policy.Needs(guarantee.LateEffects | guarantee.Leaders) {
		longest += 3 * (waits.CatchUp(true) + waits.Outlasted(guarantee.Leaders))
		longest += 2 * cmp.Or(t.Timeouts.Recovery, defaultRecoveryTimeout)
	}
	return longest
}
