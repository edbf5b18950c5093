package phases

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

// TimePerReadingTime is the length of a trial, as a multiple of the time that it may add for reading its replicas.
const TimePerReadingTime = 5

// Lengths are what decides how long a trial may take.
type Lengths struct {
	Quiet, Faults, Recovery time.Duration
	Waits                   []history.Wait // of an earlier run
	Limits                  limits.Limits

	HasDrivers    bool
	ReadsReplicas bool // at the end of the faults phase
	Restarts      bool // all nodes, before the data is read back
	Probed        bool // whether the trial waits for the replicas to catch up
}

// Longest returns an upper bound on the time for the phases, and for waiting for the system.
func (l Lengths) Longest() time.Duration {
	return l.longestStart() + l.longestFaults() + l.longestEnd() + l.longestForClaim()
}

// longestStart covers the start of the cluster, and the warm-up.
func (l Lengths) longestStart() time.Duration {
	longest := 2*l.Limits.Start + pacing.MaxWarmUp + l.Quiet
	if l.HasDrivers { // for the first load, for restarted nodes, and before a check is repeated
		longest += 2*l.Limits.Start + l.Limits.Cache()
	}
	return longest
}

// longestFaults covers the faults phase with its waits.
func (l Lengths) longestFaults() time.Duration {
	failovers := pacing.MaxWaits*l.Limits.Failover() + pacing.MaxExtension
	recorded := xslices.Sum(l.Waits, func(wait history.Wait) time.Duration { return wait.Length })
	longest := l.Faults + failovers + l.longestRestart() + recorded
	if l.ReadsReplicas { // for reading the replicas
		longest += (pacing.MaxWarmUp + l.Quiet + longest + l.Recovery) / TimePerReadingTime
	}
	return longest
}

// longestRestart covers one wait for restarted nodes to serve.
func (l Lengths) longestRestart() time.Duration {
	return cmp.Or(l.Limits.Requested.Recovery, limits.StartupFactor*l.Limits.Start)
}

// longestEnd covers the recovery phase and all that follows it.
func (l Lengths) longestEnd() time.Duration {
	settle := l.Limits.Settle()
	recovery := cmp.Or(l.Limits.Requested.Recovery, max(limits.StartupFactor*l.Limits.Start, limits.RecoveryAttempts*l.Limits.Client))
	finalReads := limits.MaxFinal + limits.MaxSettleTimeouts*settle + limits.ReplicaRetry
	longest := l.Limits.Requested.Membership + l.Recovery + recovery + finalReads
	if l.Restarts {
		longest += l.longestRestart() + (limits.MaxSettleTimeouts+1)*settle
	}
	if l.Probed {
		longest += probing.MaxTimeouts * cmp.Or(l.Limits.Requested.Recovery, limits.DefaultRecovery)
	}
	return longest
}

// longestForClaim covers the waits that outlast the claim's bounds.
func (l Lengths) longestForClaim() (longest time.Duration) {
	waits := l.Limits
	for _, need := range []guarantee.Needs{guarantee.CalmForBound, guarantee.OldUpdates, guarantee.FaultsApart, guarantee.LongFault} {
		longest += 2 * waits.Outlasted(need)
	}
	if lease := waits.Outlasted(guarantee.LongHolds); lease > 0 {
		longest += 2*service.ExpiryLimit(lease) + abandonWithin + 2*maxClockDelay // TCP may take as long.
	}
	if l.Limits.Policy.Needs(guarantee.LateEffects | guarantee.Leaders) {
		longest += 3 * (waits.CatchUp(true) + waits.Outlasted(guarantee.Leaders))
		longest += 2 * cmp.Or(l.Limits.Requested.Recovery, limits.DefaultRecovery)
	}
	return longest
}
