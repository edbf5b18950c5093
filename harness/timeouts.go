package harness

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/phases"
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
func (t *trialPlan) limits() limits.Limits {
	return limits.Limits{
		Requested: history.Timeouts(t.Timeouts),
		Policy:    t.policy,
		Virtual:   t.isVirtual(),
		Cutoff:    t.args.Cutoff,
		Start:     cmp.Or(t.Timeouts.Start, limits.DefaultStart(t.Target.Services)),
		Describe:  t.describeTimeout,
	}.WithClient(t.Timeout)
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

// These are reserved for starting and for healing the cluster of a trial that a test will interrupt.
const (
	startReserve = 6 * time.Second
	healReserve  = 5 * time.Second
)

// affordsFaults reports whether the test has time for a faults phase of that length.
func (t *trialPlan) affordsFaults(length time.Duration) bool {
	return t.limits().Affords(startReserve + t.Quiet + length + healReserve + t.Recovery)
}

// Longest returns an upper bound on the time that the trial spends on its phases and on waiting
// for the system. It does not include installing the target or checking the history.
func (t Trial) Longest() time.Duration {
	partial := newResolver(t)
	_ = partial.applyDefaults() // Run reports invalid settings.
	partial.adaptFaults()
	return phases.Lengths{
		Quiet: partial.Quiet, Faults: partial.Duration, Recovery: cmp.Or(partial.Recovery, defaultRecovery), Waits: partial.Waits,
		Limits:        partial.limits(),
		HasDrivers:    t.Target.Drivers != nil,
		ReadsReplicas: partial.automatic.duration,
		Restarts:      partial.restartsAtEnd(),
		Probed:        t.Target.Probe.Read != nil || t.Target.ReplicatedLog.Read != nil,
	}.Longest()
}
