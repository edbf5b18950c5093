package service

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

// A Timeline says when a group of nodes served one class of operations. It does so while any of them does. The zero
// value means that no client tried.
type Timeline struct {
	Span
	Outages []Span
	// Unmeasured are the times at which no node was seen to serve, and one that may have was not asked.
	Unmeasured []Span
}

// Observed returns for how long it is known whether the group served.
func (t Timeline) Observed() time.Duration { return t.Length() - total(t.Unmeasured) }

// Measured reports whether any client tried.
func (t Timeline) Measured() bool { return t.Observed() > 0 }

// Down returns for how long the group did not serve.
func (t Timeline) Down() time.Duration { return total(t.Outages) }

// Up returns for how long the group served.
func (t Timeline) Up() time.Duration { return t.Observed() - t.Down() }

// Longest returns the longest outage, or an empty span.
func (t Timeline) Longest() (longest Span) {
	for _, outage := range t.Outages {
		if outage.Length() > longest.Length() {
			longest = outage
		}
	}
	return longest
}

// LongestSilence returns the longest time in which the group was not seen to serve. No outage can have been longer.
func (t Timeline) LongestSilence() (longest time.Duration) {
	parts := slices.Concat(t.Outages, t.Unmeasured)
	slices.SortFunc(parts, compareStarts)
	var joined []Span
	for _, part := range parts {
		joined = extend(joined, part)
		longest = max(longest, joined[len(joined)-1].Length())
	}
	return longest
}

// Resumes reports whether the group was seen to serve after the outage.
func (t Timeline) Resumes(outage Span) bool {
	return outage.To < t.To && !slices.Contains(t.Unmeasured, Span{outage.To, t.To})
}

// A change is the beginning or the end of a period.
type change struct {
	at    time.Duration
	state state
	by    int // what it adds to the number of nodes in that state
}

// changes returns those of all the nodes during the span, in the order of time.
func (r *Record) changes(class opclass.Class, nodes []string, span Span) (all []change) {
	add := func(part Span, s state) { all = append(all, change{part.From, s, 1}, change{part.To, s, -1}) }
	for _, s := range r.seriesOf(class, nodes) {
		// Between two requests, the time of a change is a guess. It is not guessed that a node served without any answer.
		failed := s.onlyFailed(span)
		for _, p := range s.periods {
			if failed && p.state == up {
				p.state = down
			}
			if part := p.Within(span); part.Length() > 0 {
				add(part, p.state)
			}
		}
	}
	if class == opclass.Updates {
		for _, stop := range r.standstills(nodes, span) {
			add(stop, allDown)
		}
	}
	slices.SortStableFunc(all, func(a, b change) int { return cmp.Compare(a.at, b.at) })
	return all
}

// onlyFailed reports whether the node was asked during the span, was down, and answered nothing before its end.
func (s *series) onlyFailed(span Span) bool {
	asked := invoked(s.requests, span)
	answeredInTime := func(q request) bool { return q.served() && q.To < span.To }
	if len(asked) == 0 || slices.ContainsFunc(asked, answeredInTime) {
		return false
	}
	return slices.ContainsFunc(s.periods, func(p period) bool { return p.state == down && p.Within(span).Length() > 0 })
}

// Timeline returns when the nodes served a class during the span.
func (r *Record) Timeline(class opclass.Class, nodes []string, span Span) Timeline {
	t := Timeline{Span: span}
	since := span.From
	var nodesIn [allDown + 1]int
	for _, c := range append(r.changes(class, nodes, span), change{at: span.To}) {
		switch part := (Span{since, c.at}); {
		case nodesIn[allDown] > 0:
			t.Outages = extend(t.Outages, part)
		case nodesIn[up] > 0:
		case nodesIn[unobserved] == 0 && nodesIn[down] > 0:
			t.Outages = extend(t.Outages, part)
		case nodesIn[unobserved] == 0 && c.state == down && part.Length() <= silence(r.interval, 0):
			// No node served when it was last asked, nor soon afterwards, as when clients begin to look for a new leader.
			t.Outages = extend(t.Outages, part)
		default:
			t.Unmeasured = extend(t.Unmeasured, part)
		}
		nodesIn[c.state] += c.by
		since = c.at
	}
	if !t.Measured() {
		return Timeline{}
	}
	return t
}

// standstills returns the outages of reads in which updates failed too, and none was answered. A node that was asked
// for no update in that time is then not assumed to have served them.
func (r *Record) standstills(nodes []string, span Span) (found []Span) {
	for _, outage := range r.Timeline(opclass.Reads, nodes, span).Outages {
		stop := outage
		middle := outage.From + outage.Length()/2
		failed := false
		for _, s := range r.seriesOf(opclass.Updates, nodes) {
			for _, q := range invoked(s.requests, Span{outage.From - r.run.Manifest.Timeout, outage.To}) {
				switch {
				case !q.served():
					failed = failed || outage.Contains(q.From)
				case q.To < middle:
					stop.From = max(stop.From, q.To)
				default:
					stop.To = min(stop.To, q.To)
				}
			}
		}
		// Updates may stop a little later than reads, and resume a little earlier.
		coversThreeQuarters := 4*stop.Length() >= 3*outage.Length()
		if failed && stop.Length() >= Noticeable && coversThreeQuarters {
			found = append(found, stop)
		}
	}
	return found
}
