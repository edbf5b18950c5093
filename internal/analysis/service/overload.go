package service

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// An Overload has the times at which the report of a run suspects that the machine or the system was overloaded, in the
// order of their beginnings.
type Overload []Span

// Overload returns the stalls of the harness, and the parts of general outages that the clients' own requests explain.
func (r *Record) Overload() (all Overload) {
	timeout := r.run.Manifest.Timeout
	// The ends of an outage are only known to within an interval.
	add := func(from, to time.Duration) { all = append(all, Span{from - r.interval, to + r.interval}) }
	for _, e := range r.run.Events {
		if e.Type == history.Stall {
			add(e.Time-e.Took, e.Time+min(e.Took, timeout)) // The nodes then work off what has queued up.
		}
	}
	for _, outage := range r.Outages(r.nodes, r.Load()) {
		if outage.overloadEnds > outage.From {
			add(outage.From-timeout, outage.overloadEnds) // Some nodes may have succumbed before the others.
		}
	}
	slices.SortFunc(all, compareStarts)
	return all
}

// LeaveOut returns a timeline in which an outage that began under overload is unmeasured until that ended.
// An outage that had begun before stays whole.
func (o Overload) LeaveOut(t Timeline) Timeline {
	var own []Span
	unmeasured := slices.Clone(t.Unmeasured)
	for _, outage := range t.Outages {
		until := o.explains(outage)
		unmeasured = append(unmeasured, Span{outage.From, until})
		own = extend(own, Span{until, outage.To})
	}
	slices.SortFunc(unmeasured, compareStarts)
	t.Outages = own
	t.Unmeasured = nil
	for _, span := range unmeasured {
		t.Unmeasured = extend(t.Unmeasured, span)
	}
	if !t.Measured() {
		return Timeline{}
	}
	return t
}

// explains returns until when overload explains an outage.
func (o Overload) explains(outage Span) time.Duration {
	until := outage.From
	for _, span := range o {
		if span.Contains(until) {
			until = span.To
		}
	}
	if until > outage.From && outage.To-until < Noticeable {
		return outage.To
	}
	return until
}
