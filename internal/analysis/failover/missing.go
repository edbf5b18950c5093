package failover

import (
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/calm"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// Promised reports whether a run has promised that the majority serves while a minority is away.
func Promised(m history.Manifest) bool { return m.Defaults.Has(defaults.FailsOver) && !m.NoFailover }

// Missing returns the standstills that break that promise: a majority served no update for the whole timeout, in time that
// no other fault explains. The claim says which absences it must survive. The caller accounts for stalls of the harness.
func Missing(run *history.Run, claim history.Availability, timeout time.Duration) (found []Standstill) {
	if !Promised(run.Manifest) || !showsFailovers(run) {
		return nil
	}
	record := sync.OnceValue(func() *service.Record { return service.Of(run) })
	windows := sync.OnceValue(func() []calm.Window { return calm.Needed(calm.WithoutStalls(run), claim) })
	for _, fault := range incident.Until(run.Events, history.Never) {
		if !takesNodesAway(fault) || inForce(run, fault).Length() < nearly(timeout) {
			continue
		}
		for _, w := range windows() {
			s := Standstill{Span: inForce(run, fault).Within(w.Span), Fault: fault}
			if s.Length() >= nearly(timeout) && s.lastedFor(timeout, run, record()) {
				s.Partial = !calm.HasMajority(run, s.Span, history.WithMajority)
				found = append(found, s)
				break
			}
		}
	}
	return found
}

// nearly returns the part of a timeout that is enough if the fault ended first. The other nodes may serve for a moment before
// they miss the victims.
func nearly(timeout time.Duration) time.Duration { return timeout * 9 / 10 }

// lastedFor cuts the span down to a time of that length in which the other nodes were asked in vain, if there is one.
func (s *Standstill) lastedFor(timeout time.Duration, run *history.Run, record *service.Record) bool {
	if !record.Requests(opclass.Updates, record.Nodes(), service.Span{To: s.Fault.Time}).Served() {
		return false
	}
	others := s.others(record)
	for _, gap := range record.Gaps(opclass.Updates, others, s.Span, nearly(timeout)) {
		resumedInTime := gap.To < s.To && gap.Length() < timeout
		if resumedInTime || !askedInVain(record, others, gap) {
			continue
		}
		failure, byDesign := lastFailure(run, record, others, gap)
		if byDesign {
			continue
		}
		s.Span = gap
		s.ServedReads = record.LastAnswer(opclass.Reads, others, gap.To) > secondHalf(gap).From
		s.Error = failure
		return true
	}
	return false
}

// lastFailure returns the last error of an update that the nodes failed during a gap, and whether that may be their proper
// answer: a lock may be held by a client of the victims, and a shop may have sold out for good.
func lastFailure(run *history.Run, record *service.Record, nodes []string, gap service.Span) (text string, byDesign bool) {
	resumed := record.Requests(opclass.Updates, record.Nodes(), service.Span{From: gap.To, To: history.Never}).Served()
	late := secondHalf(gap)
	for o := range run.History.Each() {
		q, sent := opclass.RequestOf(o, run.Manifest.Kinds, run.Manifest.Timeout)
		isUpdate := sent && q.Class != opclass.Reads
		isLate := late.Contains(o.Invoke) && o.Complete <= late.To
		if !isUpdate || !isLate || !slices.Contains(nodes, q.Node) {
			continue
		}
		waitedForLock := o.Kind == history.Acquire && (q.Reply == opclass.Answered || q.Reply == opclass.TimedOut)
		soldOut := q.Reply == opclass.Refused && opclass.MayRefuse(o.Kind) && !resumed
		if waitedForLock || soldOut {
			return "", true
		}
		if q.Outcome == opclass.NotServed && o.Error != "" {
			text = o.Error
		}
	}
	return text, false
}

func (s Standstill) others(record *service.Record) []string {
	return xslices.Filter(record.Nodes(), func(node string) bool { return !slices.Contains(s.Fault.Nodes, node) })
}

// askedInVain reports whether the nodes failed updates for most of a span in which they served none.
func askedInVain(record *service.Record, nodes []string, span service.Span) bool {
	failures := record.Requests(opclass.Updates, nodes, span).Count()
	down := record.Timeline(opclass.Updates, nodes, span).Down()
	return failures >= minFailures && down >= span.Length()/2
}
