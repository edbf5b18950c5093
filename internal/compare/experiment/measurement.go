package experiment

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/failover"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/internal/worlds"
	"github.com/rashomon-io/rashomon/nemesis"
)

const (
	// shortWarmup and shortRecovery are the phases of a measuring trial. The harness extends both for a slow system.
	shortWarmup   = 500 * time.Millisecond
	shortRecovery = 100 * time.Millisecond
	// noFailoverHold limits a measuring fault in a system that has no failover to wait for.
	noFailoverHold = 300 * time.Millisecond
	// minSharedNodes is the smallest cluster that can lose a node and keep a majority.
	minSharedNodes = 3
	// trialMargin is what a trial in real time may need beyond its measuring trial, for settling and checking.
	trialMargin = 15 * time.Second
)

// A measurement is what a system's measuring trial has shown. It is zero if there was none.
type measurement struct {
	Outcome
	failover time.Duration // the longest from a fault until the remaining nodes acknowledged updates
	recovery time.Duration // the longest from healing one until the cluster served as before
	search   time.Duration // to find the leader; zero if the system names it
	gaveUp   string        // why a wait for a failover ended without one
	// needsTurns means that the system may have a leader, but none was named or found.
	needsTurns bool
	// hidden means that its leader cannot be known at every moment: it needs turns, or a search that isolates nodes.
	hidden bool
	// A trial takes about overhead, plus cost times its faults phase, in real time.
	overhead time.Duration
	cost     float64
}

// repeatsEarlierRun reports whether the trial takes its timing from a recorded run.
func repeatsEarlierRun(t harness.Trial) bool { return caller.Of(&t).ReplayOf != "" || len(t.Waits) > 0 }

// withCases returns the trial's faults with a timing for their cases. It returns false unless they are a
// schedule whose times are open.
func withCases(t harness.Trial, timing cases.Timing) (nemesis.Schedule, bool) {
	schedule, ok := t.Nemesis.(nemesis.Schedule)
	if !ok || repeatsEarlierRun(t) {
		return schedule, false
	}
	timed, _ := schedule.Reschedule(faulttext.Join(schedule.Name(), timing.String()), 0) // It fails if there are no faults, or cases already.
	schedule, ok = timed.(nemesis.Schedule)
	return schedule, ok
}

// measuringTrial returns the faults and timing with which a system is measured, when so much time is left. It ends with a
// clock case of the given length, unless that is zero.
func measuringTrial(t harness.Trial, left, clockCase time.Duration) spec.Trial {
	target := t.Target
	limit := cmp.Or(t.Timeouts.Failover, target.Defaults.Timeouts.Failover, failover.DefaultTimeout)
	if !worker.IsVirtual(cmp.Or(t.World, target.World)) {
		limit = min(limit, max(left/8, time.Second).Round(time.Second))
	}
	timing := cases.Timing{Hold: limit, Rest: limit, Turns: !target.NoFailover, Measure: true, Clock: clockCase}
	if target.NoFailover {
		timing.Hold = noFailoverHold
	}
	if !target.NoFailover || policy.Of(target.Claim).Available() != history.OnEveryNode { // which together rule out a leader
		timing.Search = limit
	}
	trial := spec.Trial{
		Nodes: t.Nodes, Nemesis: nemesis.None().Name(), Rate: t.Rate, Timeout: t.Timeout,
		Quiet: cmp.Or(t.Quiet, target.Defaults.Quiet, shortWarmup), Duration: time.Millisecond, Recovery: shortRecovery,
	}
	if schedule, ok := withCases(t, timing); ok {
		trial.Nemesis, trial.Interval = schedule.Name(), nemesis.DefaultInterval
		trial.Duration = time.Duration(len(holdsOf(schedule, t, nodesOf(t)))+1) * 3 * limit // The nemesis ends the phase earlier.
		if clockCase > 0 {
			trial.Nemesis = faulttext.Join(trial.Nemesis, clockFault.String())
			trial.Duration += 2 * clockCase
		}
	}
	return trial
}

func nodesOf(t harness.Trial) int { return cmp.Or(t.Nodes, t.Target.Defaults.Nodes, 5) }

// newMeasurement reads the events of a measuring trial that took so long in real time.
func newMeasurement(outcome Outcome, took time.Duration) measurement {
	m := measurement{Outcome: outcome}
	if !m.Checked() {
		return m
	}
	manifest, first := m.Run.Manifest, true
	isolated := slices.ContainsFunc(m.Run.Events, func(e history.Event) bool { return e.Case == cases.Search })
	var healing time.Duration // of the last fault; a restart can take long
	for _, e := range m.Run.Events {
		switch {
		case e.Case != cases.Measurement:
		case e.Type == history.Inject && first:
			first = false
			m.needsTurns = e.NoLeader && !manifest.NoFailover
			m.hidden = m.needsTurns || isolated && !e.NoLeader
			if e.Leader == "" && (!e.NoLeader || m.needsTurns) {
				m.search = e.Planned
			}
		case e.Type == history.Heal:
			healing = e.Took
		case e.Type != history.Waited:
		case e.Detail == history.ForService && e.Reason == "":
			m.recovery = max(m.recovery, healing+e.Took)
		case e.Detail == history.ForService, manifest.NoFailover:
		case e.Reason == "":
			m.failover = max(m.failover, e.Took)
		default:
			m.gaveUp = e.Reason
		}
	}
	if m.Result.LostCommits.Possible == 0 { // Otherwise the trial may have waited for those.
		m.recovery = max(m.recovery, m.Result.Statistics.Settling)
	}
	m.overhead, m.cost = took-manifest.Faults+trialMargin, 1
	if manifest.Virtual {
		m.overhead, m.cost = took, float64(took)/float64(manifest.Quiet+manifest.Faults)
	}
	return m
}

func (m measurement) String() string {
	var parts []string
	if m.gaveUp != "" {
		parts = append(parts, m.gaveUp)
	} else if m.failover > 0 {
		parts = append(parts, fmt.Sprintf("accepts updates within %.1f s of a fault", m.failover.Seconds()))
	}
	if m.recovery > 0 {
		parts = append(parts, fmt.Sprintf("recovers in %.1f s", m.recovery.Seconds()))
	}
	return strings.Join(append(parts, fmt.Sprintf("uses a timeout of %v", m.Run.Manifest.Timeout)), ", ")
}

// shareNodes gives the systems that leave their size open the one that all others have, if those agree.
func shareNodes(systems []System) {
	var sizes []int
	var open []*harness.Trial
	for i := range systems {
		t := &systems[i].Example
		_, attached := t.World.(worlds.Standing)
		switch size := cmp.Or(t.Nodes, t.Target.Defaults.Nodes); {
		case size > 0:
			sizes = append(sizes, size)
		case len(t.Target.Roles) == 0 && !attached && !repeatsEarlierRun(*t):
			open = append(open, t)
		}
	}
	if sizes = xslices.Distinct(sizes); len(sizes) != 1 || sizes[0] < minSharedNodes {
		return
	}
	for _, t := range open {
		t.Nodes = sizes[0]
	}
}
