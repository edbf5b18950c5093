package service

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/serving"
)

// An Outage is a time in which no node served one class of operations, or served it for one key.
type Outage struct {
	Span
	Class serving.Class
	// Key is empty if all keys were affected.
	Key string
	// Certain is the part of its length in which requests were failing. Its ends are estimates.
	Certain time.Duration
	// Overload means that the clients caused it; see [Record.Overloaded].
	Overload bool
}

// String says what was not served, as in "no node served updates of k3.1".
func (o Outage) String() string {
	if o.Key != "" {
		return fmt.Sprintf("no node served %s of %s", o.Class, o.Key)
	}
	return fmt.Sprintf("no node served %s", o.Class)
}

// Outages returns the parts of all outages that are within the span, the longest first. They count from a class's first
// answer, because a system that never served it has no outage.
func (r *Record) Outages(nodes []string, span Span) (all []Outage) {
	for _, class := range serving.Classes {
		first := r.Requests(class, r.nodes, r.Load()).FirstAnswer
		if first == history.Never {
			continue
		}
		for _, outage := range r.Timeline(class, nodes, span.Within(Span{first, r.end})).Outages {
			o := Outage{Span: outage, Class: class}
			if outage.Length() >= Noticeable {
				o.Certain, o.Overload = r.waiting(class, nodes, outage).Length(), r.Overloaded(class, nodes, outage)
			}
			all = append(all, o)
		}
	}
	whole := slices.Clone(all)
	for _, k := range r.keys {
		part := k.Within(span)
		// The requests around the ends of a general outage make that of each key seem a little longer.
		general := func(o Outage) bool {
			return o.Class == k.Class && part.Length()-o.Within(part).Length() < min(2*r.interval, part.Length()/2)
		}
		if part.Length() > 0 && !slices.ContainsFunc(whole, general) {
			all = append(all, Outage{Span: part, Class: k.Class, Key: k.Key, Certain: part.Within(Span{k.From, k.lastFailure}).Length()})
		}
	}
	slices.SortStableFunc(all, func(a, b Outage) int { return cmp.Compare(b.Length(), a.Length()) })
	return all
}

// waiting returns the part of an outage from its first request to the end of its last.
func (r *Record) waiting(class serving.Class, nodes []string, outage Span) Span {
	earlier := r.Requests(class, nodes, Span{outage.From - r.run.Manifest.Timeout, outage.From})
	open := r.Requests(class, nodes, outage).Open
	if earlier.Open.To > outage.From {
		open = Span{outage.From, max(open.To, earlier.Open.To)}
	}
	if open.From == history.Never {
		return Span{}
	}
	return open.Within(outage)
}

// Overloaded reports whether an outage of the nodes began because clients sent more than they could serve. The waits for
// answers then grow until they reach the timeout, whereas a node that hangs has answered promptly until then.
func (r *Record) Overloaded(class serving.Class, nodes []string, outage Span) bool {
	const lastAnswers = 3
	var answers []request
	for _, s := range r.seriesOf(class, nodes) {
		before := invoked(s.requests, Span{0, outage.From})
		var found []request
		for _, q := range slices.Backward(before) {
			if len(found) == lastAnswers {
				break
			}
			if q.served() {
				found = append(found, q)
			}
		}
		answers = append(answers, found...)
	}
	slices.SortStableFunc(answers, func(a, b request) int { return cmp.Compare(b.From, a.From) })
	slow := xslices.Count(answers[:min(len(answers), lastAnswers)], func(q request) bool { return q.Length() >= r.run.Manifest.Timeout/2 })
	replies := r.Requests(class, nodes, outage).Replies
	return r.run.Manifest.Timeout > 0 && slow == lastAnswers && replies[serving.TimedOut] > replies[serving.Failed]
}

// Unmeasured returns for how long during the span it is unknown whether some class was served.
func (r *Record) Unmeasured(span Span) (longest time.Duration) {
	span = span.Within(r.Load())
	for _, class := range serving.Classes {
		if asked := r.Requests(class, r.nodes, span); asked.Count() > 0 {
			observed := span.Within(Span{asked.Open.From, history.Never})
			longest = max(longest, observed.Length()-r.Timeline(class, r.nodes, observed).Observed())
		}
	}
	return longest
}
