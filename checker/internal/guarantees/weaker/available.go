package weaker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/calm"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/failover"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// Available checks that no outage outlasts the bound while the needed nodes are up and connected.
func (j *judge) Available(_ context.Context, g guarantee.Guarantee) Finding {
	if j.Run.History.Untimed || j.Run.History.SessionsOnly {
		return Finding{Undecided: untimed}
	}
	b := outageBound{run: j.Run, record: service.Of(j.Run).WithKinds(), bound: g}
	claim := j.Policy.Tolerated(failover.Promised(j.Run.Manifest))
	if _, load := driverrun.AsRequests(j.Run); j.Model.OnlyDrivers && !load.Pinned {
		if !load.Quick {
			return Finding{Unexercised: "outages are measured only by a client, or by a repeated load that takes at most 3 s"}
		}
		claim = "" // It may need all nodes.
	}
	b.checkNeeded(claim)
	b.Unexercised = "the needed nodes were never up and connected for longer than the bound, with requests being sent"
	b.TooShort = true
	b.Detail = "the smallest bound that the run kept is " + timespan.InSeconds(b.longest)
	if b.Violation != nil {
		b.Violation.Sentence += neededBound(b.longest)
		if j.Policy.Available() == "" && claim != "" && !b.brokenUnder(j.Run, "") {
			b.Violation.Sentence += " A minority was away. " + policy.NoFailover.Advice(j.Run.Manifest)
		}
	} else if o := b.excused; o.Length() > 0 {
		b.Detail = fmt.Sprintf("%s for %s from %s, which is excused because %s", b.excusedWhat, timespan.InSeconds(o.Length()), timespan.InSeconds(o.From), o.Excuse)
	}
	if b.Violation == nil && claim != "" {
		b.requireObservedFailover()
	}
	if steady := calm.WithoutStalls(j.Run); b.Violation == nil && len(steady.Events) < len(j.Run.Events) && b.brokenUnder(steady, claim) {
		b.doubt("an outage exceeded the bound, but the harness itself stalled meanwhile")
	}
	if !b.underFault && b.Holds() && hadAbsence(j.Run, claim) {
		b.Partly = "no absence of a node outlasted the bound"
	}
	return b.Finding
}

// hadAbsence reports whether some fault took away only nodes that the claim can do without.
func hadAbsence(run *history.Run, claim history.Availability) bool {
	return slices.ContainsFunc(run.Events, func(e history.Event) bool {
		return e.Type == history.Inject && calm.LeavesMajority(topology.Of(run.Manifest), run.Members(e.Time), e, claim)
	})
}

// An outageBound collects the finding for "unavailable for at most".
type outageBound struct {
	Finding
	run         *history.Run
	record      *service.Record
	bound       guarantee.Guarantee
	longest     time.Duration  // of the outages that count
	excused     service.Outage // the longest one that exceeds the bound, whether it counts or not
	excusedWhat string
	underFault  bool // whether a fault has tested the bound
}

// checkNeeded adds the outages in which the nodes that the claim needs were up and connected.
func (b *outageBound) checkNeeded(claim history.Availability) {
	if claim != history.OnEveryNode {
		b.check(b.record.Nodes(), calm.Needed(b.run, claim))
		return
	}
	for _, node := range b.record.Nodes() {
		b.check([]string{node}, calm.OfNode(b.run, node))
	}
}

// brokenUnder reports whether the same outages would break the bound with the events of another run, or under another claim.
func (b *outageBound) brokenUnder(run *history.Run, claim history.Availability) bool {
	other := outageBound{run: run, record: b.record, bound: b.bound}
	other.checkNeeded(claim)
	return other.Broken
}

// check adds the outages of a group of nodes, which serves while any of them does.
func (b *outageBound) check(nodes []string, windows []calm.Window) {
	load := b.record.Load()
	for _, w := range windows {
		span := w.Within(load)
		// At the end of a trial, the harness would have waited for an outage to outlast the bound.
		awaited := w.To > load.To && b.run.IsTrial() && !b.run.Manifest.Replayed && b.outlastedByRecovery()
		if awaited { // The cluster has served again, although TCP was allowed more time.
			span.From = min(span.From, max(b.run.Healed(), load.To-b.record.Interval()))
		}
		if span.Length() > b.bound.Time || awaited {
			for _, class := range opclass.Classes {
				b.Evidence += b.record.Requests(class, nodes, span).Count()
			}
			b.underFault = b.underFault || w.Faulty && span.Length() > b.bound.Time
		}
		for _, outage := range b.record.Outages(nodes, w.Span) {
			b.longest = max(b.longest, outage.Length())
			if outage.Certain > b.bound.Time {
				b.refute(b.violation(nodes, outage))
			}
		}
	}
	if all := b.record.Outages(nodes, load); len(all) > 0 && all[0].Length() > max(b.bound.Time, b.excused.Length()) {
		b.excused, b.excusedWhat = all[0], describeOutage(nodes, all[0])
		reasons := xslices.Filter(append(calm.Allowances(b.run, all[0].Span), all[0].Excuse), func(reason string) bool { return reason != "" })
		b.excused.Excuse = cmp.Or(plural.And(reasons), "its ends are too uncertain")
	}
}

// requireObservedFailover leaves the bound unchecked if the load stayed with the nodes that were away.
func (b *outageBound) requireObservedFailover() {
	if fault, unobserved := failover.Unobserved(b.run); unobserved {
		b.count(0, fmt.Sprintf("whether %q holds for failovers: no update went to the majority during the %s", b.bound.Text, fault))
	}
}

func describeOutage(nodes []string, outage service.Outage) string {
	if len(nodes) == 1 && outage.Key == "" {
		return fmt.Sprintf("%s served no %s", nodes[0], outage.What())
	}
	return outage.String()
}

func (b *outageBound) outlastedByRecovery() bool {
	m := b.run.Manifest
	if m.Timeouts.Recovery > 0 {
		return m.Timeouts.Recovery > b.bound.Time
	}
	return max(m.Derived.RecoveryTimeout, time.Minute) > b.bound.Time
}

func (b *outageBound) violation(nodes []string, outage service.Outage) *anomaly.Violation {
	what := describeOutage(nodes, outage)
	faults := sentence.Faults(b.run, sentence.Span(outage.Span))
	return &anomaly.Violation{Anomaly: brokenName(b.bound), Key: outage.Key, Time: outage.To, Circumstances: faults, Sentence: fmt.Sprintf(
		"%s for %s from %s, although the needed nodes were up and connected%s.", what, timespan.InSeconds(outage.Length()), timespan.InSeconds(outage.From), faults)}
}
