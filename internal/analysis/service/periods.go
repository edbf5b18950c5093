package service

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	// Noticeable is the shortest wait for an answer that counts as an outage.
	Noticeable = 100 * time.Millisecond
	// A request has stalled if it waits Noticeable longer than stallFactor times the median of the neighbors before it
	// and of those after it. A system that is steadily slow is therefore available.
	stallFactor = 2
	neighbors   = 5
	// The first answers after an outage are slow too, so more of the later ones are compared.
	laterNeighbors = 20
)

// A state is what is known of a node at some time. In a group of nodes, the greatest one counts.
type state int

const (
	// unasked is the state of a node that has not been asked since it last failed, or is never asked again.
	unasked state = iota
	down
	// unobserved is the state of a node that has not been asked since it last served, so it may still serve.
	unobserved
	up
	// allDown is a state of a whole group, which overrides those of its nodes.
	allDown
)

// A period is a time in which a node has one state. The node is unasked between its periods.
type period struct {
	Span
	state state
}

// periodsOf returns the periods of one node in order, given its requests in the order of invocation.
func periodsOf(requests []request, interval, timeout time.Duration) (periods []period) {
	if len(requests) == 0 {
		return nil
	}
	served := xslices.Filter(requests, request.served)
	answers := slices.Clone(served)
	slices.SortStableFunc(answers, func(a, b request) int { return cmp.Compare(a.To, b.To) })
	lastReply := slices.MaxFunc(requests, func(a, b request) int { return cmp.Compare(a.To, b.To) }).To
	b := builder{interval: interval, timeout: timeout}
	for i := range len(answers) + 1 {
		g := gap{Span: Span{requests[0].From, lastReply + 1}, patience: Noticeable}
		if i > 0 {
			g.before = &answers[i-1]
			g.From = g.before.To
		}
		if i < len(answers) {
			g.after = &answers[i]
			g.To = g.after.To
		}
		if g.Length() >= Noticeable {
			later := invoked(served, Span{g.To, lastReply})
			usualBefore := medianLatency(answers[max(i-neighbors, 0):i])
			usualAfter := medianLatency(later[:min(len(later), laterNeighbors)])
			usual := max(usualBefore, usualAfter)
			g.patience = Noticeable + stallFactor*usual
		}
		b.addGap(g, g.failures(invoked(requests, g.Span)))
	}
	return b.periods
}

func medianLatency(some []request) time.Duration {
	if len(some) == 0 {
		return 0
	}
	latencies := xslices.Map(some, request.Length)
	slices.Sort(latencies)
	return latencies[len(latencies)/2]
}

// A gap is a time without answers. Before and after are the answers around it, and nil at the ends of a series.
type gap struct {
	Span
	before, after *request
	patience      time.Duration // after which a request has stalled
}

// failures returns the times at which the node certainly did not serve, given the requests that began in the gap.
func (g gap) failures(asked []request) (spans []Span) {
	if g.after != nil && g.after.From < g.From { // It was already waiting.
		asked = append([]request{*g.after}, asked...)
	}
	anyConnected := false
	for _, q := range asked {
		waited := q.Span.Within(g.Span)
		if q.served() && waited.Length() < g.patience {
			continue
		}
		if g.wasDropped(q) {
			waited.To = waited.From
		}
		anyConnected = anyConnected || q.connected
		spans = append(spans, waited)
	}
	oneSession := g.before != nil && g.after != nil && g.before.process == g.after.process
	if oneSession && !anyConnected && g.Length() < 2*DefaultInterval { // Only new sessions were refused.
		return nil
	}
	return spans
}

// wasDropped reports whether a request went on waiting after the node had recovered, so that it shows only its own beginning.
func (g gap) wasDropped(q request) bool {
	if g.after == nil {
		return false
	}
	answeredPromptly := g.after.Length() < g.patience/2
	overtaken := q.From < g.after.From && g.after.From < q.To
	return answeredPromptly && overtaken
}

// A builder appends periods.
type builder struct {
	interval, timeout time.Duration
	periods           []period
}

func (b *builder) add(from, to time.Duration, s state) {
	switch last := len(b.periods) - 1; {
	case to <= from:
	case last >= 0 && b.periods[last].state == s && b.periods[last].To == from:
		b.periods[last].To = to
	default:
		b.periods = append(b.periods, period{Span{from, to}, s})
	}
}

// addGap divides a gap into periods. A change of state is put halfway between the requests that show it, unless
// they are too far apart to tell.
func (b *builder) addGap(g gap, failures []Span) {
	soon := silence(b.interval, 0)
	if len(failures) == 0 {
		switch {
		case g.after == nil:
			b.add(g.From, g.From+b.interval, up)
		case g.after.From-g.From > soon:
			b.add(g.From, g.after.From, unobserved)
			b.add(g.after.From, g.To, up)
		default:
			b.add(g.From, g.To, up)
		}
		return
	}

	outage := failures[0]
	if outage.From-g.From > soon {
		b.add(g.From, outage.From, unobserved)
	} else {
		outage.From = (g.From + outage.From) / 2
		b.add(g.From, outage.From, up)
	}
	for _, next := range failures[1:] {
		// Between two failures, clients may be waiting for a request of the other class.
		if next.From-outage.To > silence(b.interval, outage.Length())+b.timeout {
			b.add(outage.From, outage.To, down)
			outage = next
		}
		outage.To = max(outage.To, next.To)
	}
	switch {
	case g.after == nil:
		b.add(outage.From, outage.To+Pause(b.interval, outage.Length()), down)
	case g.after.From-outage.To > silence(b.interval, outage.Length()):
		b.add(outage.From, outage.To, down)
		b.add(g.after.From, g.To, up)
	default:
		recovered := (outage.To + g.To) / 2
		b.add(outage.From, recovered, down)
		b.add(recovered, g.To, up)
	}
}
