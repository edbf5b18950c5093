package service

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/record/opclass"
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
	slices.SortFunc(parts, func(a, b Span) int { return cmp.Compare(a.From, b.From) })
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

// Timeline returns when the nodes served a class during the span.
func (r *Record) Timeline(class opclass.Class, nodes []string, span Span) Timeline {
	type change struct {
		at    time.Duration
		state state
		by    int
	}
	var changes []change
	for _, s := range r.seriesOf(class, nodes) {
		// Between two requests, the time of a change is a guess. It is not guessed that a node served without any answer.
		asked := invoked(s.requests, span)
		silent := len(asked) > 0 && !slices.ContainsFunc(asked, func(q request) bool { return q.served() && q.To < span.To })
		failed := silent && slices.ContainsFunc(s.periods, func(p period) bool { return p.state == down && p.Within(span).Length() > 0 })
		for _, p := range s.periods {
			if failed && p.state == up {
				p.state = down
			}
			if part := p.Within(span); part.Length() > 0 {
				changes = append(changes, change{part.From, p.state, 1}, change{part.To, p.state, -1})
			}
		}
	}
	if class == opclass.Updates {
		for _, stop := range r.standstills(nodes, span) {
			changes = append(changes, change{stop.From, allDown, 1}, change{stop.To, allDown, -1})
		}
	}
	slices.SortStableFunc(changes, func(a, b change) int { return cmp.Compare(a.at, b.at) })
	t, since := Timeline{Span: span}, span.From
	var nodesIn [allDown + 1]int
	for _, c := range append(changes, change{at: span.To}) {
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
		stop, middle, failed := outage, outage.From+outage.Length()/2, false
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
		if failed && stop.Length() >= Noticeable && 4*stop.Length() >= 3*outage.Length() {
			found = append(found, stop)
		}
	}
	return found
}
