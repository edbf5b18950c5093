package history

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// Events that describe the timing of a run.
const (
	// Failover reports that the system responded to Fault while it was active: Leader
	// became a leader or, if Leader is empty, operations that had been failing succeeded
	// again. The change happened at some point in the Took before Time.
	Failover EventType = "failover"
	// Waited reports that the nemesis postponed its schedule by Took before it injected or
	// healed Fault; Mode is "inject" or "heal". Detail is what it waited for, [ForFailover]
	// or [ForService], and is empty if the user prescribed the wait. Reason is set if the
	// wait reached its limit.
	Waited EventType = "wait"
	// Stall reports that the harness itself did not run for Took before Time. Clients and
	// link proxies stand still during a stall.
	Stall EventType = "stall"
	// Listens reports that the one of Nodes, which a fault had restarted, was up: it passed its health check, accepted
	// connections, or never had a port. It is recorded only if the node had not answered a client yet.
	Listens EventType = "listens"
)

// Values of Detail in a [Waited] event.
const (
	ForFailover = "failover"
	ForService  = "service"
)

// Timeouts are the harness.Timeouts that a trial was given. A zero field means the default.
type Timeouts struct {
	Start      time.Duration `json:"start_ns,omitempty"`
	Ready      time.Duration `json:"ready_ns,omitempty"`
	Leader     time.Duration `json:"leader_ns,omitempty"`
	Failover   time.Duration `json:"failover_ns,omitempty"`
	Recovery   time.Duration `json:"recovery_ns,omitempty"`
	Membership time.Duration `json:"membership_ns,omitempty"`
	Settle     time.Duration `json:"settle_ns,omitempty"`
}

// Derived lists the settings of a [Manifest] that the harness chose by observing the system.
type Derived struct {
	Timeout bool `json:"timeout,omitempty"`
	Rate    bool `json:"rate,omitempty"`
	// Expensive means that the rate was lowered during the run, because the nodes were expensive to simulate.
	// The manifest has the last rate.
	Expensive bool `json:"expensive,omitempty"`
	// Focused means that clients sent at the manifest's rate only around faults and recoveries, and in short pulses between them.
	Focused bool `json:"focused,omitempty"`
	// Faults means that the lengths of the faults, and of their phase, followed the system.
	Faults bool `json:"faults,omitempty"`
	// RecoveryTimeout is the default recovery timeout, if a slow start or the claim has made it longer than a minute.
	RecoveryTimeout time.Duration `json:"recovery_timeout_ns,omitempty"`
}

// A Wait postpones one step of a fault schedule and all later steps. One that has only a Length is the time for reading the
// replicas after the last fault.
type Wait struct {
	Fault  int  // number of the fault, from 1
	Heal   bool // whether the step heals the fault instead of injecting it
	Length time.Duration
}

// String returns the form that [ParseWaits] reads, such as "heal1=17.2s".
func (w Wait) String() string {
	if w.Fault == 0 {
		return fmt.Sprintf("reads=%v", w.Length)
	}
	step := Inject
	if w.Heal {
		step = Heal
	}
	return fmt.Sprintf("%s%d=%v", step, w.Fault, w.Length)
}

// maxWait is the longest wait that ParseWaits accepts.
const maxWait = 24 * time.Hour

var waitSyntax = regexp.MustCompile(`(?i)^(?:(inject|heal)([1-9][0-9]{0,8})|reads)=(.+)$`)

// ParseWaits parses a comma-separated list such as "heal1=17.2s,inject2=800ms".
func ParseWaits(text string) ([]Wait, error) {
	var waits []Wait
	for word := range strings.SplitSeq(text, ",") {
		parts := waitSyntax.FindStringSubmatch(strings.TrimSpace(word))
		if parts == nil {
			return nil, fmt.Errorf("%q is not a wait (want a step and a duration, such as heal1=17.2s or inject2=800ms)", word)
		}
		fault, _ := strconv.Atoi(parts[2]) // the pattern admits only small numbers, and none for the reads
		length, err := timespan.Parse(parts[3])
		if err != nil || length <= 0 || length > maxWait {
			return nil, fmt.Errorf("%q: want a positive duration of at most %v", word, maxWait)
		}
		wait := Wait{Fault: fault, Heal: strings.EqualFold(parts[1], string(Heal)), Length: length}
		if slices.ContainsFunc(waits, func(w Wait) bool { return w.Fault == wait.Fault && w.Heal == wait.Heal }) {
			return nil, fmt.Errorf("%s is listed twice", strings.TrimSuffix(parts[0], "="+parts[3]))
		}
		waits = append(waits, wait)
	}
	return waits, nil
}

// Timing describes the timing that the harness chose for the run, and how long the system took
// to settle. It is empty if the harness chose nothing and did not have to wait.
func (r *Run) Timing() string { return strings.TrimSpace(r.chosenTiming() + " " + r.settling()) }

func (r *Run) settling() string {
	i := slices.IndexFunc(r.Events, func(e Event) bool { return e.Type == PhaseBegins && e.Phase == Settling })
	final := r.PhaseBegins(Final)
	if i < 0 || final == Never {
		return ""
	}
	e := r.Events[i]
	if e.Detail == "" {
		return fmt.Sprintf("The system settled within %.1f s after the load stopped.", (final - e.Time).Seconds())
	}
	if e.Mode != "" {
		return fmt.Sprintf("The nodes agreed %.1f s after the load stopped, without some acknowledged updates.", (final - e.Time).Seconds())
	}
	return fmt.Sprintf("The system did not settle: %.1f s after the load stopped, %s.", (final - e.Time).Seconds(), e.Detail)
}

func (r *Run) chosenTiming() string {
	var sentences, chosen []string
	if m := r.Manifest; m.Derived.Timeout {
		chosen = append(chosen, fmt.Sprintf("a timeout of %v", m.Timeout))
	}
	if m := r.Manifest; m.Derived.Expensive {
		sentences = append(sentences, fmt.Sprintf("Lowered the rate to %g operations/s, because the system was expensive to simulate.", m.RatePerSecond))
	} else if m.Derived.Rate {
		chosen = append(chosen, fmt.Sprintf("a rate of %g operations/s", m.RatePerSecond))
	}
	if len(chosen) > 0 && r.Manifest.Drivers != DrivenAlone {
		sentences = append(sentences, "Chose "+strings.Join(chosen, " and ")+" from the warm-up.")
	}
	if r.Manifest.Derived.Focused {
		sentences = append(sentences, "Clients sent at that rate only around faults and in short pulses; --rate gives an even load.")
	}

	waited := map[string]time.Duration{}
	injected := map[int]time.Duration{}
	var failovers []time.Duration
	limit := ""
	for _, e := range r.Events {
		switch e.Type {
		case Inject:
			injected[e.Fault] = e.Time
		case Failover:
			failovers = append(failovers, e.Time-injected[e.Fault])
		case Waited:
			waited[e.Detail] += e.Took
			if e.Detail == ForFailover && e.Reason != "" {
				limit = e.Reason
			}
		}
	}
	var waits []string
	for _, cause := range []string{ForFailover, ForService} {
		if waited[cause] > 0 {
			waits = append(waits, fmt.Sprintf("%.1f s for %s", waited[cause].Seconds(), cause))
		}
	}
	if len(waits) == 0 {
		return strings.Join(sentences, " ")
	}
	text := fmt.Sprintf("The faults phase of %.1f s includes waiting %s", r.Manifest.Faults.Seconds(), strings.Join(waits, " and "))
	switch {
	case len(failovers) > 0:
		text += fmt.Sprintf("; the slowest failover took %.1f s", slices.Max(failovers).Seconds())
	case limit != "":
		text += "; " + limit
	}
	return strings.Join(append(sentences, text+"."), " ")
}
