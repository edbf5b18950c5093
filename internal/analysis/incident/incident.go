// Package incident describes the faults and crashes of a run: when each began and ended, and what it did to which nodes.
//
// The checker, the summaries and the reports all use this description. It has three grammatical forms:
//
//	Clause  n2 had been cut off from n1 and n3
//	String  partition of n2 from 0.600 s to 1.700 s
//	Label   partition one n2 (reset)
//
// The texts come from the run, and are not escaped.
package incident

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
)

// An Incident is an injected fault or a crash.
type Incident struct {
	history.Event
	// Begin is when the injection began, which can hit some victims before the event's Time.
	Begin time.Duration
	// End is when the fault was healed or the node restarted, or history.Never. An instant fault ends with its injection,
	// and so does an exit under a restart policy, because the restart is part of the system's recovery.
	End time.Duration
	// Heal is nil unless the fault has such an event.
	Heal *history.Event
}

// Until returns the incidents as they were known at a time, in the order of their events.
func Until(events []history.Event, until time.Duration) []Incident {
	p := pairing{byNumber: map[int][]int{}}
	for i := range events {
		switch e := &events[i]; {
		case e.Type == history.Inject && e.Time-e.Took <= until:
			p.byNumber[e.Fault] = append(p.byNumber[e.Fault], len(p.all))
			p.add(e, e.Time-e.Took)
		case e.Type == history.Crash && e.Time <= until:
			p.crashes = append(p.crashes, len(p.all))
			p.add(e, e.Time)
		case e.Type == history.Heal && e.Time <= until:
			p.heal(e)
		}
	}
	return p.all
}

// A pairing matches incidents with the events that end them.
type pairing struct {
	all []Incident
	// These are indexes of all.
	byNumber map[int][]int
	crashes  []int
}

func (p *pairing) add(e *history.Event, begin time.Duration) {
	end := history.Never
	if e.Of().Instant || e.Type == history.Crash && e.Mode == marks.Restarted {
		end = e.Time
	}
	p.all = append(p.all, Incident{Event: *e, Begin: begin, End: end})
}

// heal ends a fault. If that restarts its nodes, it also ends their crashes.
func (p *pairing) heal(e *history.Event) {
	same := p.byNumber[e.Fault]
	if len(same) == 0 {
		return
	}
	active := slices.IndexFunc(same, func(i int) bool { return !p.all[i].Over() })
	if active < 0 {
		last := &p.all[same[len(same)-1]]
		last.Heal = cmp.Or(last.Heal, e)
		return
	}
	f := &p.all[same[active]]
	f.End, f.Heal = e.Time, e
	if !f.Of().Ends {
		return
	}
	restarted := func(node string) bool { return slices.Contains(f.Nodes, node) }
	for _, i := range p.crashes {
		if crash := &p.all[i]; !crash.Over() && slices.ContainsFunc(crash.Nodes, restarted) {
			crash.End = e.Time
		}
	}
}

// Over reports whether the incident has ended.
func (f Incident) Over() bool { return f.End != history.Never }

// Before reports whether a fault's healing had begun by t, so that it has not affected a node that started later.
func (f Incident) Before(t time.Duration) bool {
	if f.Of().Instant {
		return f.End <= t
	}
	return f.Heal != nil && f.Heal.Time-f.Heal.Took <= t
}

// Victims returns the nodes that were hit and the ends of the links between nodes that were, with repetitions.
func (f Incident) Victims() []string {
	all := slices.Clone(f.Nodes)
	for _, link := range f.Directed() {
		if !link.OfClients() {
			all = append(all, link.From, link.To)
		}
	}
	return all
}

// Disables reports whether an event affects the node's process, its disk or its links to clients.
func Disables(e history.Event, node string) bool {
	switch e.Of().On {
	case history.OnClocks:
		return false
	case history.OnLinks:
		return slices.ContainsFunc(e.Directed(), func(l history.Link) bool { return l.OfClients() && (l.From == node || l.To == node) })
	}
	return slices.Contains(e.Nodes, node)
}

// StaysDown returns a clause after a comma if one of a node's exits has ended its restarts, and otherwise "".
func StaysDown(exits ...history.Event) string {
	if !slices.ContainsFunc(exits, func(e history.Event) bool { return e.Mode == marks.Exhausted }) {
		return ""
	}
	return ", and stayed down because it had used up the restarts that its policy allows"
}

// period returns when the incident was active, or only its beginning if it is a point in time.
func (f Incident) period(point bool) string {
	switch {
	case point:
		return "at " + Seconds(f.Begin)
	case f.Over():
		return "from " + Seconds(f.Begin) + " to " + Seconds(f.End)
	}
	return "since " + Seconds(f.Begin)
}

// Seconds formats a time of a run.
func Seconds(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }

// aside returns the parts that are not empty in parentheses after a space, or "" if there are none.
func aside(parts ...string) string {
	if text := join(parts, ", "); text != "" {
		return " (" + text + ")"
	}
	return ""
}

func join(parts []string, separator string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}
