package service

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/opclass"
)

// Recovered returns when the system was whole again after a fault, or history.Never if the rest ended first. The rest
// lasts from the healing until the next fault. Lags may be nil.
//
// The system is whole when it serves every class and every key, each node serves what it did before the fault unless it
// refuses that from then on, and no replica lacks the updates from before the healing or just after it.
func (r *Record) Recovered(before, rest Span, lags Lags) time.Duration {
	nodes, whole := r.run.Members(rest.From), rest.From
	if len(nodes) == 0 { // as in an imported history
		nodes = r.nodes
	}
	asked := false
	for _, class := range opclass.Classes {
		if r.Requests(class, nodes, rest).Count() > 0 && r.Requests(class, r.nodes, r.Load()).Served() {
			asked, whole = true, max(whole, r.outageEnd(class, nodes, rest))
		}
	}
	if !asked {
		return history.Never
	}
	if r.run.Manifest.LeaderOnly {
		whole = max(whole, min(r.resumed(opclass.Reads, nodes, rest), r.resumed(opclass.Updates, nodes, rest)))
	} else {
		for _, node := range nodes {
			whole = max(whole, r.nodeRecovered(node, before, rest))
		}
	}
	for _, k := range r.keys {
		if k.From > rest.From+2*r.interval || k.To <= rest.From {
			continue
		}
		if !k.Ended || k.To > rest.To {
			return history.Never
		}
		whole = max(whole, k.To)
	}
	if whole == history.Never {
		return whole
	}
	return max(whole, lags.caughtUp(Span{0, r.run.PhaseBegins(history.Faults)}, rest, whole, silence(r.interval, 0)))
}

// resumed returns when the nodes first served a class during the rest, or history.Never. If they served the first request,
// and that came late, nothing shows that they had not recovered at once.
func (r *Record) resumed(class opclass.Class, nodes []string, rest Span) time.Duration {
	asked := r.Requests(class, nodes, rest)
	if !asked.Served() || asked.Open.From-rest.From <= silence(r.interval, 0) {
		return asked.FirstAnswer
	}
	return r.outageEnd(class, nodes, rest)
}

// outageEnd is like resumed, but returns the start of the rest unless a request failed before the first answer.
func (r *Record) outageEnd(class opclass.Class, nodes []string, rest Span) time.Duration {
	asked := r.Requests(class, nodes, rest)
	if asked.Served() && r.Timeline(class, nodes, Span{asked.Open.From, asked.FirstAnswer + 1}).Down() < min(Noticeable, (asked.FirstAnswer-asked.Open.From)/2) {
		return rest.From
	}
	return asked.FirstAnswer
}

func (r *Record) nodeRecovered(node string, before, rest Span) (recovered time.Duration) {
	only, after := []string{node}, r.stateOf(node, rest)
	if after == NotServed && r.stateOf(node, before) == Served {
		return history.Never
	}
	if after == Served {
		recovered = min(r.resumed(opclass.Reads, only, rest), r.resumed(opclass.Updates, only, rest))
	}
	for _, class := range opclass.Classes {
		// A node that refused updates before it became the primary has not taken that long to recover.
		if r.Requests(class, only, before).Served() && r.Requests(class, only, rest).Served() {
			recovered = max(recovered, r.outageEnd(class, only, rest))
		}
	}
	return recovered
}

// HasSilentNode reports whether a member was asked from the given time on and served nothing, even if it never has.
func (r *Record) HasSilentNode(since time.Duration) bool {
	return !r.run.Manifest.LeaderOnly && slices.ContainsFunc(r.run.Members(history.Never), func(node string) bool {
		return r.stateOf(node, Span{since, history.Never}) == NotServed
	})
}

// stateOf says whether a node served any request during the span.
func (r *Record) stateOf(node string, span Span) (s State) {
	for _, class := range opclass.Classes {
		if asked := r.Requests(class, []string{node}, span); asked.Served() {
			return Served
		} else if asked.Count() > 0 {
			s = NotServed
		}
	}
	return s
}
