package harness

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/execution/caller"
	"github.com/rashomon-io/rashomon/internal/execution/pacing"
	"github.com/rashomon-io/rashomon/internal/execution/settings"
	"github.com/rashomon-io/rashomon/internal/record/failover"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
)

// Timeouts limit how long the harness waits for the system.
type Timeouts = history.Timeouts

// Defaults are the trial settings that suit a target. They apply wherever the [Trial] or the
// command line leaves a setting out. A zero field has no effect.
type Defaults struct {
	Nodes, Concurrency                 int
	Rate                               float64
	Quiet, Duration, Recovery, Timeout time.Duration
	Timeouts                           Timeouts

	// Workload, Nemesis and Interval are values of the command-line flags of the same names.
	// [Run] and [Check] do not use them.
	Workload, Nemesis string
	Interval          time.Duration
}

// DefaultDuration is the length of the faults phase, without waits, of a [Trial] that sets none.
const DefaultDuration = 20 * time.Second

const (
	defaultTimeout = pacing.MinTimeout
	defaultRate    = 600 // also the highest derived rate

	defaultStartTimeout      = 3 * time.Minute
	firstReadyTimeout        = 500 * time.Millisecond // for the whole cluster
	maxReadyTimeout          = 10 * time.Second       // per node
	minLeaderTimeout         = 500 * time.Millisecond
	defaultFailoverTimeout   = failover.DefaultTimeout
	defaultRecoveryTimeout   = time.Minute
	defaultMembershipTimeout = 20 * time.Second
	maxFinalTimeout          = 10 * time.Minute

	// startupFactor scales the measured start time to a limit for recovery or a membership change.
	startupFactor = 2
	// recoveryAttempts is how many client timeouts fit into the default limit for recovery. A system may drop the
	// requests that reach it before it has recovered.
	recoveryAttempts = 3
)

// automatic records which settings the user left to the harness.
type automatic struct{ timeout, rate, duration bool }

// applyDefaults fills the zero fields from the target's Defaults and notes what is still open.
// It may be called again.
func (t *Trial) applyDefaults() error {
	settings.Fill(settings.InTrial(t), settings.InDefaults(&t.Target.Defaults))
	t.automatic.timeout = t.automatic.timeout || t.Timeout == 0
	t.automatic.rate = t.automatic.rate || t.Rate == 0
	t.automatic.duration = t.automatic.duration || t.Duration == 0

	if o := t.Timeouts; min(o.Start, o.Ready, o.Leader, o.Failover, o.Recovery, o.Membership, o.Settle) < 0 {
		return errors.New("trial: Timeouts must not be negative")
	}
	for _, wait := range t.Waits {
		if wait.Length <= 0 || wait.Fault < 1 {
			return fmt.Errorf("trial: invalid entry %v in Waits (want a fault number of at least 1 and a positive length)", wait)
		}
	}
	return nil
}

// faultsForClaim returns the nemesis and the length of the faults phase, adapted to the target's claim.
func (t *Trial) faultsForClaim() (Nemesis, time.Duration) {
	adaptable, ok := t.Nemesis.(interface {
		ForClaim(history.Claim) (Nemesis, time.Duration)
	})
	if ok && t.Workload != nil {
		adapted, extra := adaptable.ForClaim(t.Target.Claim.For(t.Workload.Name()))
		if reflect.TypeOf(adapted) == reflect.TypeOf(t.Nemesis) { // a custom nemesis may only embed the method
			if !t.affordsFaults(DefaultDuration + extra) {
				extra = 0
			}
			return adapted, cmp.Or(t.Duration, DefaultDuration+extra)
		}
	}
	return t.Nemesis, cmp.Or(t.Duration, DefaultDuration)
}

// Longest returns an upper bound on the time that the trial spends on its phases and on waiting
// for the system. It does not include installing the target or checking the history.
func (t Trial) Longest() time.Duration {
	_ = t.applyDefaults() // Run reports invalid settings
	start, waits := t.startTimeout(), t.limits()
	_, duration := t.faultsForClaim()
	longest := 2*start + pacing.MaxWarmUp + t.Quiet + duration + t.Recovery + maxFinalTimeout
	longest += pacing.MaxWaits*t.failoverTimeout() + limits.MaxSettleTimeouts*waits.Settle() + cmp.Or(t.Timeouts.Recovery, max(startupFactor*start, recoveryAttempts*t.Timeout)) + t.Timeouts.Membership
	longest += 2*(waits.Outlasted(guarantee.CalmForBound)+waits.Outlasted(guarantee.OldUpdates)+waits.Outlasted(guarantee.FaultsApart)+waits.Outlasted(guarantee.LongFault)) + limits.ReplicaRetry
	if waits.Claim.Needs(guarantee.LateEffects | guarantee.Leaders) {
		longest += 3*(waits.CatchUp(true)+waits.Outlasted(guarantee.Leaders)) + 2*cmp.Or(t.Timeouts.Recovery, defaultRecoveryTimeout)
	}
	longest += cmp.Or(t.Timeouts.Recovery, startupFactor*start) // for one wait between the faults
	if t.Target.Drivers != nil {                                // for the first load, for restarted nodes, and before a check is repeated
		longest += 2*start + waits.Cache()
	}
	if t.restartsAtEnd() {
		longest += cmp.Or(t.Timeouts.Recovery, startupFactor*start) + (limits.MaxSettleTimeouts+1)*waits.Settle()
	}
	if t.Target.Probe.Read != nil || t.Target.ReplicatedLog.Read != nil {
		longest += probing.MaxTimeouts * cmp.Or(t.Timeouts.Recovery, defaultRecoveryTimeout)
	}
	return longest + xslices.Sum(t.Waits, func(wait history.Wait) time.Duration { return wait.Length })
}

// limits returns the limits of the trial's waits. The warm-up may still change those that follow the client timeout.
func (t *Trial) limits() limits.Limits {
	return limits.Limits{
		Requested: t.Timeouts, Claim: t.policy(), Virtual: t.isVirtual(), Deadline: t.deadline, Cutoff: caller.ArgsOf(t).Cutoff,
		Start: t.startTimeout(), Client: t.Timeout, Final: t.finalTimeout(), Describe: t.describeTimeout,
	}
}

func (t *Trial) startTimeout() time.Duration {
	return cmp.Or(t.Timeouts.Start, max(defaultStartTimeout, healthCheckTime(t.Target.Services)))
}

func (t *Trial) failoverTimeout() time.Duration {
	return cmp.Or(t.Timeouts.Failover, defaultFailoverTimeout)
}

// recoveryTimeout limits how long the system may take to serve. The default allows for TCP's backoff.
func (r *run) recoveryTimeout() time.Duration {
	var backoff time.Duration
	if r.load != nil {
		_, backoff = r.load.Situation.TCPResumed()
	}
	return r.inspection.RecoveryLimit(cmp.Or(r.Timeouts.Recovery, r.derivedRecoveryTimeout()+backoff))
}

// derivedRecoveryTimeout returns the default without the allowance for TCP. It outlasts a claimed bound on outages.
func (r *run) derivedRecoveryTimeout() time.Duration {
	return max(defaultRecoveryTimeout, startupFactor*r.startup, recoveryAttempts*r.Timeout, r.limits().Outlasted(guarantee.LongFault)*5/4)
}

// finalTimeout limits the final operations. It grows with a client timeout above one second.
func (t *Trial) finalTimeout() time.Duration {
	return min(max(finalBudget, 60*t.Timeout), maxFinalTimeout)
}

// healthCheckTime returns how long the health checks allow the services to start: the
// longest sum along a chain of dependencies.
func healthCheckTime(services cluster.Services) time.Duration {
	chain := map[string]time.Duration{}
	var visit func(name string) time.Duration
	visit = func(name string) time.Duration {
		if length, seen := chain[name]; seen {
			return length
		}
		chain[name] = 0 // ends cycles
		var before time.Duration
		for other := range services.After[name] {
			before = max(before, visit(other))
		}
		chain[name] = before + services.Checks[name].Patience
		return chain[name]
	}
	var longest time.Duration
	for name := range services.Checks {
		longest = max(longest, visit(name))
	}
	return longest
}

// describeTimeout names a field of Timeouts, its value, and how the user can change it.
func (t *Trial) describeTimeout(field string, value time.Duration) string {
	name := strings.ToLower(field)
	setting := "--" + name + "-timeout, or Trial.Timeouts." + field
	if caller.ArgsOf(t).OfSystem {
		setting = "System.Timeouts." + field
	} else if t.Target.File != "" {
		setting = fmt.Sprintf("--%s-timeout, or %[1]s-timeout under trial: in the target file", name)
	}
	return fmt.Sprintf("the %s timeout of %v (%s)", name, value.Round(time.Millisecond), setting)
}
