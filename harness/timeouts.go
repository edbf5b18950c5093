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
	"github.com/rashomon-io/rashomon/internal/analysis/failover"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// Defaults are the trial settings that suit a target. They apply wherever the [Trial] or the
// command line leaves a setting out. A zero field has no effect.
type Defaults struct {
	Parameters

	// Workload, Nemesis and Interval are values of the command-line flags of the same names.
	// [Run] does not use them.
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

	// longestHealthCheck is how much each retry of a health check may add to the start timeout, besides its interval.
	longestHealthCheck = 10 * time.Second
	// maxTimedRetries keeps a number that means "forever" from overflowing.
	maxTimedRetries = 10_000

	// startupFactor scales the measured start time to a limit for recovery or a membership change.
	startupFactor = 2
	// recoveryAttempts is how many client timeouts fit into the default limit for recovery. A system may drop the
	// requests that reach it before it has recovered.
	recoveryAttempts = 3
)

// automatic records which settings the user left to the harness.
type automatic struct{ timeout, rate, duration bool }

// applyDefaults fills the zero fields from the target's Defaults and notes what is still open.
func (t *resolver) applyDefaults() error {
	t.Parameters = t.Parameters.Or(t.Target.Defaults.Parameters)
	t.automatic.timeout = t.Timeout == 0
	t.automatic.rate = t.Rate == 0
	t.automatic.duration = t.Duration == 0

	if o := t.Timeouts; min(o.Start, o.Ready, o.Leader, o.Failover, o.Recovery, o.Membership, o.Settle) < 0 {
		return errors.New("trial: Timeouts must not be negative")
	}
	for _, wait := range t.Waits {
		forReads := wait == history.Wait{Length: wait.Length}
		if wait.Length <= 0 || wait.Fault < 1 && !forReads {
			return fmt.Errorf("trial: invalid entry %v in Waits (want a fault number of at least 1 and a positive length)", wait)
		}
	}
	return nil
}

// adaptFaults adapts the nemesis and the default length of the faults phase to the target and its claim.
func (t *resolver) adaptFaults() {
	var extra time.Duration
	if n, ok := t.Nemesis.(adaptable); ok {
		if fitted := n.Fit(t.Target, t.isVirtual()); reflect.TypeOf(fitted) == reflect.TypeOf(n) { // and does not only embed one
			t.Nemesis = fitted
			if t.Workload != nil {
				t.Nemesis, extra = fitted.(adaptable).ForClaim(t.Target.Claim.For(t.Workload.Name()))
			}
		}
	}
	if !t.affordsFaults(DefaultDuration + extra) {
		extra = 0
	}
	t.Duration = cmp.Or(t.Duration, DefaultDuration+extra)
	t.askNemesis()
}

// askNemesis must follow each change of the nemesis or of the number of nodes.
func (t *resolver) askNemesis() { t.faults = abilitiesOf(t.Nemesis, t.Nodes) }

// limits returns the limits of the trial's waits, as they are before the warm-up.
func (t *trialPlan) limits() limits.Limits { return t.limitsWith(t.Timeout) }

// limitsWith returns the limits that go with a client timeout.
func (t *trialPlan) limitsWith(client time.Duration) limits.Limits {
	const callsInFinalReads = 60 // A client timeout above one second lengthens the final operations.
	return limits.Limits{
		Requested: history.Timeouts(t.Timeouts),
		Claim:     t.policy,
		Virtual:   t.isVirtual(),
		Cutoff:    t.args.Cutoff,
		Start:     t.startTimeout(),
		Client:    client,
		Final:     min(max(finalBudget, callsInFinalReads*client), maxFinalTimeout),
		Describe:  t.describeTimeout,
	}
}

func (t *trialPlan) startTimeout() time.Duration {
	return cmp.Or(t.Timeouts.Start, max(defaultStartTimeout, healthCheckTime(t.Target.Services)))
}

func (t *trialPlan) failoverTimeout() time.Duration {
	return cmp.Or(t.Timeouts.Failover, defaultFailoverTimeout)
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
		check := services.Checks[name]
		attempts := time.Duration(min(check.Retries, maxTimedRetries)) * min(cmp.Or(check.Timeout, longestHealthCheck), longestHealthCheck)
		chain[name] = before + check.Patience + attempts
		return chain[name]
	}
	var longest time.Duration
	for name := range services.Checks {
		longest = max(longest, visit(name))
	}
	return longest
}

// describeTimeout names a field of Timeouts, its value, and how the user can change it.
func (t *trialPlan) describeTimeout(field string, value time.Duration) string {
	name := strings.ToLower(field)
	setting := "--" + name + "-timeout, or Trial.Timeouts." + field
	if caller.TraitsOf(&t.Target).OfSystem {
		setting = "System.Timeouts." + field
	} else if t.Target.File != "" {
		setting = fmt.Sprintf("--%s-timeout, or %[1]s-timeout under trial: in the target file", name)
	}
	return fmt.Sprintf("the %s timeout of %v (%s)", name, value.Round(time.Millisecond), setting)
}
