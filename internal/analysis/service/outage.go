package service

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// An Outage is a time in which no node served one class of operations, or served it for one key.
type Outage struct {
	Span
	Class opclass.Class
	// Key is empty if all keys were affected.
	Key string
	// Kind is empty if the whole class was affected.
	Kind history.Kind
	// Certain is the part of its length in which requests were failing, and that Excuse does not cover. Its ends are estimates.
	Certain time.Duration
	// Excuse is a clause that says why the system may not be to blame, or empty.
	Excuse string

	overloadEnds time.Duration // zero unless the clients' requests explain its beginning
}

// String says what was not served, as in "no node served updates of k3.1".
func (o Outage) String() string { return "no node served " + o.What() }

// What names the requests, as in "updates of k3.1".
func (o Outage) What() string {
	switch {
	case o.Key != "":
		return fmt.Sprintf("%s of %s", o.Class, o.Key)
	case o.Kind == history.DriverRun:
		return "runs of the load"
	case o.Kind != "":
		return fmt.Sprintf("%q requests", o.Kind)
	}
	return o.Class.String()
}

// Outages returns the parts of all outages that are within the span, the longest first. They count from a class's first
// answer, because a system that never served it has no outage.
func (r *Record) Outages(nodes []string, span Span) (all []Outage) {
	for _, class := range opclass.Classes {
		first := r.Requests(class, r.nodes, r.Load()).FirstAnswer
		if first == history.Never {
			continue
		}
		for _, outage := range r.Timeline(class, nodes, span.Within(Span{first, r.end})).Outages {
			all = append(all, r.outage(class, nodes, outage))
		}
	}
	whole := slices.Clone(all)
	for _, k := range r.keys {
		part := k.Within(span)
		// The requests around the ends of a general outage make that of each key seem a little longer.
		general := func(o Outage) bool {
			beyond := part.Length() - o.Within(part).Length()
			return o.Class == k.Class && beyond < min(2*r.interval, part.Length()/2)
		}
		o := Outage{Span: part, Class: k.Class, Key: k.Key, Certain: part.Within(Span{k.From, k.lastFailure}).Length()}
		if k.ofKind {
			o.Key = ""
			o.Kind = history.Kind(k.Key)
		}
		if part.Length() > 0 && !slices.ContainsFunc(whole, general) {
			all = append(all, o)
		}
	}
	slices.SortStableFunc(all, func(a, b Outage) int { return cmp.Compare(b.Length(), a.Length()) })
	return all
}

// outage describes a span in which the nodes did not serve a class.
func (r *Record) outage(class opclass.Class, nodes []string, span Span) Outage {
	o := Outage{Span: span, Class: class}
	switch {
	case r.driven: // A run fails as a whole, and uses one node at a time.
		o.Kind = history.DriverRun
		o.Certain = span.Length() - 2*r.usual() - r.interval // Each end is uncertain by the length of a run.
		untried := xslices.Filter(nodes, func(node string) bool {
			return r.Timeline(class, []string{node}, span).Down() == 0
		})
		if len(untried) > 0 {
			o.Certain = 0
			o.Excuse = "the load did not try " + plural.And(untried)
		}
	case span.Length() >= Noticeable:
		waiting := r.waiting(class, nodes, span)
		if until := r.OverloadEnds(class, nodes, span); until > span.From {
			waiting.From = max(waiting.From, until)
			o.overloadEnds = until
			o.Excuse = "Rashomon's clients may have overloaded the system (--rate)"
		}
		o.Certain = waiting.Length()
	}
	return o
}

// usual returns how long an update takes that is served.
func (r *Record) usual() time.Duration {
	served := func(s *series) []request { return xslices.Filter(s.requests, request.served) }
	return medianLatency(xslices.FlatMap(r.seriesOf(opclass.Updates, r.nodes), served))
}

// waiting returns the part of an outage from its first request to the end of its last.
func (r *Record) waiting(class opclass.Class, nodes []string, outage Span) Span {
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

// OverloadEnds returns until when the clients' own requests explain an outage of the nodes. Under overload, the waits for
// answers grow until they reach the timeout. That explains the outage only until the nodes could have worked off all its
// requests at half of the rate at which they last answered, which comes soon once the clients slow down.
func (r *Record) OverloadEnds(class opclass.Class, nodes []string, outage Span) time.Duration {
	timeout := r.run.Manifest.Timeout
	replies := r.Requests(class, nodes, outage).Replies
	if timeout <= 0 || replies[opclass.TimedOut] <= replies[opclass.Failed] {
		return outage.From
	}
	during := func(span Span, classes ...opclass.Class) []request {
		all := xslices.FlatMap(classes, func(c opclass.Class) []*series { return r.seriesOf(c, nodes) })
		return xslices.FlatMap(all, func(s *series) []request { return invoked(s.requests, span) })
	}
	isSlow := func(q request) bool { return q.served() && q.Length() >= timeout/2 }
	answers := xslices.Filter(during(Span{0, outage.From}, class), request.served)
	slices.SortStableFunc(answers, func(a, b request) int { return cmp.Compare(b.From, a.From) })
	latest := answers[:min(len(answers), minFailures)]
	if xslices.Count(latest, isSlow) < minFailures { // The waits had not grown.
		return outage.From
	}
	lastTimeout := Span{latest[0].From - timeout, latest[0].From + 1}
	answersPerTimeout := xslices.Count(during(lastTimeout, opclass.Classes[:]...), isSlow)
	costOfRequest := 2 * timeout / time.Duration(answersPerTimeout)
	until := outage.From + timeout
	for counted := outage.From; counted < until && until < outage.To; {
		arrived := len(during(Span{counted, until}, opclass.Classes[:]...))
		counted = until
		until += costOfRequest * time.Duration(arrived)
	}
	return min(until, outage.To)
}

// Unmeasured returns for how long during the span it is unknown whether some class was served.
func (r *Record) Unmeasured(span Span) (longest time.Duration) {
	span = span.Within(r.Load())
	for _, class := range opclass.Classes {
		if asked := r.Requests(class, r.nodes, span); asked.Count() > 0 {
			observed := span.Within(Span{asked.Open.From, history.Never})
			longest = max(longest, observed.Length()-r.Timeline(class, r.nodes, observed).Observed())
		}
	}
	return longest
}
