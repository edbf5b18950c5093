package trial

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/calm"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
	"github.com/rashomon-io/rashomon/internal/base/stacks"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// A node may find out late that a service was away, from an old connection or a timeout. It has busyNotice for that if it serves
// updates, and otherwise idleNotice.
const (
	busyNotice = 5 * time.Second
	idleNotice = 30 * time.Second
)

// exits are the crash events of a run, by what they mean. Those of supervised nodes are allowed, and left out, while they, a peer
// or a service that they depend on is faulted, unreachable or recovering.
type exits struct {
	avoidable []history.Event // the crashes that a restart policy would have allowed
	looping   []history.Event // They continued a row of allowed exits beyond the recovery timeout.
	crashes   []history.Event
	untested  []history.Event // the other exits of dependencies
}

func exitsOf(run *history.Run) (all exits) {
	record := sync.OnceValue(func() *service.Record { return service.Of(run) })
	lastAllowed := map[string]time.Duration{}
	disturbances := map[string][]service.Span{} // by a node and its needs, which are more in the final restart
	calmFor := func(e history.Event, needs []string) time.Duration {
		key := fmt.Sprint(e.Nodes, needs)
		if _, known := disturbances[key]; !known && len(needs) > 0 {
			disturbances[key] = calm.Disturbances(run, e.Nodes[0], needs)
		}
		return sinceLast(disturbances[key], e.Time)
	}
	for _, e := range eventsOf(run, history.Crash) {
		if len(e.Nodes) == 0 || excused(run, e) {
			continue
		}
		node := e.Nodes[0]
		undisturbed := calmFor(e, e.Needs) // by the time of the exit
		explained := undisturbed != history.Never
		if explained {
			inRow := lastAllowed[node] > 0 && e.Time-lastAllowed[node] < runpolicy.Stable+runpolicy.Backoff(math.MaxInt)
			recovered := record().Requests(opclass.Updates, []string{node}, service.Span{From: e.Time - undisturbed + busyNotice, To: e.Time}).Served()
			noticedLate := calmFor(e, servicesOf(run, e)) <= idleNotice
			noticed := undisturbed <= busyNotice || noticedLate
			explained = !recovered && (inRow || noticed)
		}
		allowed := explained && e.Mode == marks.Restarted
		switch {
		case allowed && undisturbed <= recoveryTimeout(run):
			lastAllowed[node] = e.Time
		case topology.Of(run.Manifest).IsDependency(node):
			all.untested = append(all.untested, e)
		case allowed:
			all.looping, lastAllowed[node] = append(all.looping, e), e.Time
		case explained:
			all.avoidable, all.crashes = append(all.avoidable, e), append(all.crashes, e)
		default:
			all.crashes = append(all.crashes, e)
		}
	}
	return all
}

// sinceLast returns how long ago the disturbances ended that had begun by a time, or history.Never if none had.
func sinceLast(disturbances []service.Span, at time.Duration) time.Duration {
	since := history.Never
	for _, span := range disturbances {
		if span.From <= at {
			since = min(since, max(at-span.To, 0))
		}
	}
	return since
}

// servicesOf returns the nodes that an exited one needs, apart from its own group. It notices the faults of that promptly.
func servicesOf(run *history.Run, exit history.Event) []string {
	if !run.Manifest.Defaults.Has(defaults.NarrowExcuses) {
		return exit.Needs
	}
	layout := topology.Of(run.Manifest)
	return xslices.Filter(exit.Needs, func(other string) bool { return !layout.Together(exit.Nodes[0], other) })
}

// advice returns a sentence after a space on how a crash relates to restart policies, or "".
func (x exits) advice(run *history.Run, crash history.Event) string {
	switch {
	case crash.Mode == marks.Restarted:
		return " Its restart policy does not allow this exit, because neither it, a peer nor a service that it depends on was faulted, unreachable or recovering."
	case !slices.ContainsFunc(x.avoidable, func(e history.Event) bool { return e.Time == crash.Time }):
		return ""
	case run.Manifest.File != "":
		return ` A service that it depends on was away; if it is meant to exit then, add "restart: on-failure" to its role.`
	}
	return ` A service that it depends on was away; if it is meant to exit then, set its Restart to "on-failure".`
}

// loops returns a violation for the first node that kept exiting.
func (x exits) loops(run *history.Run) []anomaly.Violation {
	if len(x.looping) == 0 {
		return nil
	}
	e := x.looping[0]
	return []anomaly.Violation{{Anomaly: anomaly.NoRecovery, Time: e.Time, Node: e.Nodes[0], Sentence: fmt.Sprintf(
		"%s did not recover: at %s, the services that it depends on had been back for over %v, but it still exited after each restart, with %s; its log ends with: %s.%s",
		e.Nodes[0], timespan.InSeconds(e.Time), recoveryTimeout(run), e.Detail, sentence.OneLine(stacks.Brief(e.Reason)), raiseRecovery)}}
}

// gaps returns a sentence if a dependency has exited for no reason.
func (x exits) gaps() []string {
	return xslices.Map(x.untested[:min(len(x.untested), 1)], func(e history.Event) string {
		return fmt.Sprintf("The dependency %s exited by itself at %s (%s)%s, which says nothing about the system under test.",
			e.Nodes[0], timespan.InSeconds(e.Time), e.Detail, incident.StaysDown(e))
	})
}

func recoveryTimeout(run *history.Run) time.Duration {
	return cmp.Or(run.Manifest.Timeouts.Recovery, run.Manifest.Derived.RecoveryTimeout, defaultRecoveryTimeout)
}
