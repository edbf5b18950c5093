package measure

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

func (s *Side) measure(record *service.Record, during, around Span) {
	for _, class := range opclass.Classes {
		s.During[class] = record.Timeline(class, s.Nodes, during)
		s.Around[class] = record.Timeline(class, s.Nodes, around)
	}
}

// leaveOut makes the outages that overload explains unmeasured. It returns the most time that this takes from a class.
func (s *Side) leaveOut(overload service.Overload) (most time.Duration) {
	for _, class := range opclass.Classes {
		before := s.During[class].Down()
		s.During[class] = overload.LeaveOut(s.During[class])
		s.Around[class] = overload.LeaveOut(s.Around[class])
		most = max(most, before-s.During[class].Down())
	}
	return most
}

// leaveOutOverload keeps overload from showing as the system's own outages.
func (figures *Figures) leaveOutOverload(overload service.Overload) {
	var inFaults time.Duration
	for i := range figures.Faults {
		f := &figures.Faults[i]
		inFaults += max(f.Majority.leaveOut(overload), f.Minority.leaveOut(overload), f.Anywhere.leaveOut(overload))
	}
	figures.Overloaded = max(inFaults, figures.Phase.Anywhere.leaveOut(overload))
}

// endsDown reports whether the longest outage lasted until the end, and took at least this share of the time.
func endsDown(t service.Timeline, share float64) bool {
	outage := t.Longest()
	return !t.Resumes(outage) && outage.Length() >= service.Noticeable && outage.Length().Seconds() >= share*t.Length().Seconds()
}

// stopped returns the nodes that served a class before the fault, and ceased to although their side did not.
func (s Side) stopped(record *service.Record, f *Fault) []string {
	return xslices.Filter(s.Nodes, func(node string) bool {
		return slices.ContainsFunc(opclass.Classes[:], func(class opclass.Class) bool {
			only := []string{node}
			own := record.Timeline(class, only, f.Span)
			wasServing := record.Requests(class, only, Span{From: f.Context.From, To: f.From}).Served()
			return wasServing && endsDown(own, 0.5) && s.During[class].Up()-own.Up() > f.Length()/4
		})
	})
}

// recovery returns how long after the fault's healing the system was whole again, and discarded no more writes. It is
// negative if the next fault began first.
func (f *Fault) recovery(record *service.Record, lags service.Lags, next time.Duration) time.Duration {
	whole := record.Recovered(Span{From: f.Context.From, To: f.From}, Span{From: f.To, To: next}, lags)
	if whole == history.Never {
		return -1
	}
	for _, discarded := range f.Loss.Spans {
		whole = max(whole, discarded.To)
	}
	return max(whole-f.healed, 0)
}
