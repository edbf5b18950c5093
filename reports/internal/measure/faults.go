package measure

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
)

// A Fault is a single fault, or a series of them if its Role is cases.Mixed.
type Fault struct {
	// Span is when the fault was fully in force. Context adds some of the rests before and after it.
	Span
	Context Span
	Event   history.Event
	// Role is cases.Leader, cases.Follower, cases.Unaimed or cases.Mixed.
	Role string
	// Minority has the nodes that were cut off, Majority the other running nodes, and Anywhere both.
	// A series has only Anywhere.
	Majority, Minority, Anywhere Side
	// Quorum reports whether more than half of the nodes could reach each other.
	Quorum bool
	// Stopped lists the nodes that stopped serving while their side went on.
	Stopped []string
	Loss    Loss
	// Recovery is the time from the healing until the system was whole again, or negative if that was not seen.
	Recovery time.Duration
	// Victims names them by their role, as in "db" or "one api", unless Role says enough.
	Victims string
	// Undecided says why the figures would mislead, and what to change. It is empty if they are sound.
	Undecided string
	// Tried is for how long the majority has been given to fail over under such a fault, if it never did. It is zero otherwise.
	Tried time.Duration

	healed time.Duration
	// parts has the same number for nodes that are connected, even if only through others or in one direction.
	parts map[string]int
}

func (f *Fault) isClockCase() bool { return f.Event.Case == cases.Clock }

// faultsOf returns the run's faults in order. They do not overlap.
func faultsOf(run *history.Run, phase Span) (faults []Fault) {
	for _, f := range foreground(injected(run, phase)) {
		for len(faults) > 0 {
			last := faults[len(faults)-1]
			series := last.Role == cases.Mixed && f.Role == cases.Mixed
			if !series && last.To <= f.From {
				break
			}
			faults = faults[:len(faults)-1]
			f = Fault{Span: Span{From: last.From, To: max(last.To, f.To)}, Role: cases.Mixed, healed: max(last.healed, f.healed)}
		}
		faults = append(faults, f)
	}
	faults = slices.DeleteFunc(faults, func(f Fault) bool { return f.Length() <= 0 })
	sides := statistics.SidesOf(run)
	end := service.LoadEnd(run)
	for i := range faults {
		f := &faults[i]
		f.Context = Span{From: max(f.From-f.Length()/8, 0), To: min(f.To+f.Length(), end)}
		if i > 0 {
			f.Context.From = max(f.Context.From, faults[i-1].To)
		}
		if i+1 < len(faults) {
			f.Context.To = min(f.Context.To, faults[i+1].From)
		}
		f.divide(run, sides)
	}
	return faults
}

// foreground leaves out the faults that overlap a single fault without changing its sides, such as constant latency.
func foreground(faults []Fault) []Fault {
	return xslices.Filter(faults, func(f Fault) bool {
		if family := f.Event.Of(); f.Role != cases.Mixed || family.Cuts || family.Away {
			return true
		}
		return !slices.ContainsFunc(faults, func(other Fault) bool { return other.Role != cases.Mixed && other.From < f.To && f.From < other.To })
	})
}

// injected leaves out the search for a leader, and clock faults that run in the background.
func injected(run *history.Run, phase Span) (faults []Fault) {
	heals := map[int]history.Event{}
	for _, e := range run.Events {
		if e.Type == history.Heal {
			heals[e.Fault] = e
		}
	}
	for _, e := range run.Events {
		if e.Type != history.Inject || e.Case == cases.Search || !phase.Contains(e.Time) {
			continue
		}
		f := Fault{Span: Span{From: e.Time, To: phase.To}, Event: e, Role: RoleOf(e), Victims: VictimsOf(run, e), healed: phase.To}
		if f.Role == cases.Mixed && e.Of().On == history.OnClocks {
			continue
		}
		if heal, found := heals[e.Fault]; found {
			f.To = min(heal.Time-heal.Took, phase.To)
			f.healed = heal.Time
		} else if e.Of().Instant {
			f.To, f.healed = f.From, f.From
		}
		faults = append(faults, f)
	}
	return faults
}

// RoleOf returns the event's case, and infers one if the run did not record it.
func RoleOf(e history.Event) string {
	family := e.Of()
	switch {
	case family.Instant:
		return cases.Mixed
	case e.Case == cases.Clock:
		return cases.Unaimed
	case e.Case == cases.Leader, e.Case == cases.Follower, e.Case == cases.Unaimed:
		return e.Case
	case e.Case != "", !family.Cuts && !family.Away, e.OnlyClients():
		return cases.Mixed
	case e.Leader == "" || len(e.Nodes) == 0:
		return cases.Unaimed
	case slices.Contains(e.Nodes, e.Leader):
		return cases.Leader
	}
	return cases.Follower
}

// VictimsOf returns Fault.Victims for an event. A leader or a follower gets its role only if several roles have leaders.
func VictimsOf(run *history.Run, e history.Event) string {
	t, part := topology.Of(run.Manifest), RoleOf(e)
	leadsElsewhere := func(other history.Event) bool {
		return other.Case == cases.Leader && other.Role != "" && other.Role != e.Role
	}
	switch {
	case e.Role == "" || part == cases.Mixed || e.Of().On == history.OnClocks || len(t.Groups(run.Manifest.Nodes)) == 1:
		return ""
	case part != cases.Unaimed && slices.ContainsFunc(run.Events, leadsElsewhere):
		return e.Role + " " + part
	case part != cases.Unaimed:
		return ""
	case len(e.Nodes) == len(t.With(e.Role, run.Manifest.Nodes)):
		return e.Role
	case len(e.Nodes) == 1:
		return "one " + e.Role
	}
	return "part of " + e.Role
}

// divide assigns the nodes to the sides.
func (f *Fault) divide(run *history.Run, sides statistics.Sides) {
	if f.Role == cases.Mixed {
		f.Anywhere.Nodes = run.Nodes()
		return
	}
	nodes := run.Members(f.From)
	var victims []string
	switch family := f.Event.Of(); {
	case family.Cuts:
		f.parts = connected(nodes, f.Event.Directed())
		victims = xslices.Filter(nodes, func(node string) bool {
			return sides.Of(&history.Operation{Node: node, Invoke: f.From}) == statistics.OnMinority
		})
		f.Quorum = len(victims) < len(nodes)
		switch {
		case len(f.Event.Nodes) > 0:
			victims = f.Event.Nodes
		case !f.Quorum:
			victims = xslices.Filter(nodes, func(node string) bool { return f.parts[node] != f.parts[nodes[0]] })
		}
		f.Minority.Nodes = victims
	case family.Away:
		victims = f.Event.Nodes
		f.Quorum = 2*len(victims) < len(nodes)
	default:
		f.Quorum = true
	}
	f.Majority.Nodes = xslices.Filter(nodes, func(node string) bool { return !slices.Contains(victims, node) })
	f.Anywhere.Nodes = slices.Concat(f.Majority.Nodes, f.Minority.Nodes)
}

// connected numbers the groups of nodes between which no data can flow, from 1.
func connected(nodes []string, cut []history.Link) map[string]int {
	isCut := xslices.Set(cut, func(link history.Link) history.Link { return link })
	parts := map[string]int{}
	var visit func(node string, part int)
	visit = func(node string, part int) {
		if parts[node] != 0 {
			return
		}
		parts[node] = part
		for _, peer := range nodes {
			link := history.Link{From: node, To: peer}
			if !isCut[link] || !isCut[link.Opposite()] {
				visit(peer, part)
			}
		}
	}
	for i, node := range nodes {
		visit(node, i+1)
	}
	return parts
}

// separates reports whether the fault lets no data flow between two nodes.
func (f *Fault) separates(a, b string) bool {
	return f.parts[a] != 0 && f.parts[b] != 0 && f.parts[a] != f.parts[b]
}
