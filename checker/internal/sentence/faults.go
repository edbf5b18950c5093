package sentence

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// recently is for how long a fault is still told that was over before: connections
// and leaders take seconds to come back.
const recently = 5 * time.Second

// maxFaultsTold bounds the faults that a sentence tells of.
const maxFaultsTold = 3

// A Span is the time of which a sentence tells, both ends included.
type Span struct{ From, To time.Duration }

// SpanOf is from the first invocation to the last answer of operations; one that has
// none is told of when it was invoked.
func SpanOf(told ...*history.Operation) Span {
	s := Span{history.Never, 0}
	for _, o := range told {
		if o == nil {
			continue
		}
		s.From, s.To = min(s.From, o.Invoke), max(s.To, o.Invoke)
		if o.Outcome != history.Info {
			s.To = max(s.To, o.Complete)
		}
	}
	return s
}

// Faults names the faults nearest in time to a span: those active during it, then those that
// ended shortly before it, the latest first. Among equally near faults, those that hit the given
// nodes come first, and the others are marked "elsewhere". If there are none, it names the last
// earlier fault. It says that no fault was active only if all of the run's events are
// understood, and returns "" for a run without events.
func Faults(run *history.Run, during Span, nodes ...string) string {
	if len(run.Events) == 0 {
		return ""
	}
	timed, past := true, recently
	if run.History.Untimed {
		timed, past = false, 0
	}
	faults := FaultsUntil(withoutOldFaults(run.Events, min(during.From, during.To)-past), during.To)
	if len(nodes) == 0 {
		slices.SortStableFunc(faults, func(a, b incident.Incident) int { return cmp.Compare(a.Begin, b.Begin) })
	}
	distance := func(f incident.Incident) time.Duration { return during.From - min(f.End, during.From) }
	elsewhere := func(f incident.Incident) int {
		if f.Clause(nodes) == "" {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(faults, func(a, b incident.Incident) int {
		return cmp.Or(cmp.Compare(distance(a), distance(b)), cmp.Compare(elsewhere(a), elsewhere(b)))
	})
	told := tell(slices.DeleteFunc(slices.Clone(faults), func(f incident.Incident) bool { return distance(f) > past }), nodes, timed)
	switch more := len(told) - maxFaultsTold; {
	case len(told) == 0 && !understood(run.Events, during.To):
		return ""
	case len(told) == 0:
		if last := tell(faults[:min(1, len(faults))], nodes, timed); len(last) > 0 {
			return "; no fault was active; earlier, " + last[0]
		}
		return "; no fault was active"
	case more > 0:
		told = append(told[:maxFaultsTold], fmt.Sprintf("and %d more", more))
	}
	return "; " + strings.Join(told, "; ")
}

// understood is whether it is known of each event until a time what it did to the
// cluster: not of a fault that could not be injected or healed, nor of events that
// are of no known type.
func understood(events []history.Event, until time.Duration) bool {
	return !slices.ContainsFunc(events, func(e history.Event) bool {
		switch e.Type {
		case history.PhaseBegins, history.Inject, history.Heal, history.Skip, history.Stop, history.Crash, history.Logged, history.Unserved, history.Unlinked, history.Unbegun, history.Members,
			history.Failover, history.Waited, history.Stall, history.Listens, history.Coverage, history.Quorum, history.Liveness, history.Storm, history.Restart, history.AgedData,
			driverrun.StepEvent, driverrun.EndEvent, leadership.SpanEvent, leadership.EndEvent, leadership.RivalsEvent, marks.Unconfirmed, cue.EventType:
			return false
		case leadership.SharedTermEvent:
			return false
		}
		return e.Time <= until
	})
}

// FaultsUntil returns what happened until a time: first what was still in force, by when
// it came, and then what was over, the last one first.
func FaultsUntil(events []history.Event, until time.Duration) []incident.Incident {
	all := incident.Until(events, until)
	slices.SortStableFunc(all, func(a, b incident.Incident) int { return cmp.Compare(b.End, a.End) })
	return all
}

// A note tells of faults that are alike; last is the one to be dated.
type note struct {
	text  string
	count int
	last  incident.Incident
}

// tell says each fault as seen by the first of the nodes that it hit, or rather by
// the first on the smaller side, or else by its own victims. Those that are alike are
// told once, with the last of them.
func tell(faults []incident.Incident, nodes []string, timed bool) []string {
	var notes []note
	for _, f := range faults {
		text := f.Clause(nodes)
		if text == "" {
			text = f.Clause(f.Victims())
			if text != "" && len(nodes) > 0 {
				text = "elsewhere, " + text
			}
		}
		if text == "" {
			continue
		}
		if i := slices.IndexFunc(notes, func(n note) bool { return n.text == text }); i >= 0 {
			notes[i].count++
			if f.Begin > notes[i].last.Begin {
				notes[i].last = f
			}
		} else {
			notes = append(notes, note{text, 1, f})
		}
	}
	return xslices.Map(notes, func(n note) string { return n.words(timed) })
}

// words are the text, with how often and when: "n1 had been paused twice, last since
// 3.000 s".
func (n note) words(timed bool) string {
	text, last := n.text, ""
	switch {
	case n.count == 2:
		text, last = text+" twice", ", most recently"
	case n.count > 2:
		text, last = fmt.Sprintf("%s %d times", text, n.count), ", most recently"
	}
	if !timed {
		return text
	}
	return text + last + " " + n.last.When()
}
