// Package failover finds the faults that took a minority away, and under which the other nodes did not take over. It
// needs only the record of service, so the system does not have to name its leader.
package failover

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/calm"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// DefaultTimeout is the default limit of a wait for a failover.
const DefaultTimeout = 45 * time.Second

// minFailures is the number of failed updates that show a standstill. Fewer may fail on old connections.
const minFailures = 3

// Timeout returns the failover timeout of a run.
func Timeout(m history.Manifest) time.Duration { return cmp.Or(m.Timeouts.Failover, DefaultTimeout) }

// A Standstill is a time in which a minority was cut off, paused or down, and the other nodes
// served no update.
type Standstill struct {
	service.Span
	Fault incident.Incident
	// ServedReads reports whether the other nodes went on serving reads.
	ServedReads bool
	// Partial means that the minority kept some of its links, as under a cut in one direction.
	Partial bool
	// Error is that of the last update that failed, if that is known.
	Error string
}

// String returns a clause such as "the other nodes served nothing for 46.2 s while n1 was cut off".
func (s Standstill) String() string {
	what := "nothing"
	if s.ServedReads {
		what = "no updates"
	}
	verb := "was"
	if len(s.Fault.Nodes) > 1 {
		verb = "were"
	}
	victims := plural.And(s.Fault.Nodes) + " " + verb + " " + s.stateOfVictims()
	return fmt.Sprintf("the other nodes served %s for %.1f s while %s", what, s.Length().Seconds(), victims)
}

func (s Standstill) stateOfVictims() string {
	switch family := s.Fault.Of(); {
	case s.Partial:
		return "partly cut off"
	case family.Cuts:
		return "cut off"
	case family.Ends:
		return "down"
	}
	return "paused"
}

// Standstills returns those that lasted for the failover timeout, whatever else was wrong meanwhile. They are figures, and
// [Missing] has the violations. The longest comes first.
//
// A system that declares that it has no failover has none, and neither has a load that may need all nodes.
func Standstills(run *history.Run) (found []Standstill) {
	if run.Manifest.NoFailover || run.History.Untimed || !showsFailovers(run) {
		return nil
	}
	least := nearly(Timeout(run.Manifest))
	record := sync.OnceValue(func() *service.Record { return service.Of(run) })
	for _, fault := range incident.Until(run.Events, history.Never) {
		s := Standstill{Span: inForce(run, fault), Fault: fault}
		if !takesNodesAway(fault) || s.Length() < least {
			continue
		}
		stoodStill := s.narrow(record()) && s.Length() >= least
		if stoodStill && calm.HasMajority(run, secondHalf(s.Span), history.WithMajority) {
			found = append(found, s)
		}
	}
	slices.SortStableFunc(found, func(a, b Standstill) int { return cmp.Compare(b.Length(), a.Length()) })
	return found
}

// Unobserved returns a fault at which the harness stopped waiting for a failover, although all requests went to its victims.
// A load does that while a primary that is cut off goes on serving it.
func Unobserved(run *history.Run) (incident.Incident, bool) {
	if run.Manifest.NoFailover || !showsFailovers(run) {
		return incident.Incident{}, false
	}
	for _, fault := range incident.Until(run.Events, history.Never) {
		if !takesNodesAway(fault) || gaveUp(run, inForce(run, fault)) == "" {
			continue
		}
		record := service.Of(run)
		late := secondHalf(inForce(run, fault))
		asked := record.Requests(opclass.Updates, record.Nodes(), late).Count()
		if asked > 0 && asked == record.Requests(opclass.Updates, fault.Nodes, late).Count() {
			return fault, true
		}
	}
	return incident.Incident{}, false
}

func showsFailovers(run *history.Run) bool {
	if run.Manifest.Drivers != history.DrivenAlone {
		return true
	}
	_, load := driverrun.AsRequests(run)
	return load.Pinned
}

func takesNodesAway(f incident.Incident) bool {
	family := f.Of()
	removes := (family.Away || family.Cuts) && !family.Instant
	return removes && f.Type == history.Inject && len(f.Nodes) > 0
}

// inForce returns the time from the end of a fault's injection to the beginning of its healing.
func inForce(run *history.Run, f incident.Incident) service.Span {
	if f.Heal == nil {
		return service.Span{From: f.Time, To: min(run.PhaseBegins(history.Recovery), service.LoadEnd(run))}
	}
	return service.Span{From: f.Time, To: f.Heal.Time - f.Heal.Took}
}

func gaveUp(run *history.Run, fault service.Span) string {
	wait := xslices.Find(run.Events, func(e history.Event) bool {
		inVain := e.Type == history.Waited && e.Detail == history.ForFailover && e.Reason != ""
		return inVain && fault.Contains(e.Time-e.Took/2)
	})
	return wait.Reason
}

func secondHalf(s service.Span) service.Span {
	return service.Span{From: s.From + s.Length()/2, To: s.To}
}

// narrow cuts the span down to the time after the other nodes' last update. It reports whether they were asked in vain
// for most of that time, and that is most of the fault.
func (s *Standstill) narrow(record *service.Record) bool {
	others := s.others(record)
	if !record.Requests(opclass.Updates, record.Nodes(), service.Span{To: s.From}).Served() {
		return false
	}
	fault := s.Span
	s.From = max(s.From, record.LastAnswer(opclass.Updates, others, s.To))
	s.ServedReads = record.LastAnswer(opclass.Reads, others, s.To) > secondHalf(s.Span).From
	mostOfFault := s.Length() >= min(fault.Length()/2, DefaultTimeout)
	return askedInVain(record, others, s.Span) && mostOfFault
}
