package service

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

// Recovered returns when the system was whole again after a fault, or history.Never if the rest ended first. The rest
// lasts from the healing until the next fault. Lags may be nil.
//
// The system is whole when it serves every class and every key, each node serves what it did before the fault unless it
// refuses that from then on, and no replica lacks the updates from before the healing or just after it. If it
// has another outage during the rest, it is whole only after that.
func (r *Record) Recovered(before, rest Span, lags Lags) time.Duration {
	nodes := r.run.Members(rest.From)
	if len(nodes) == 0 { // as in an imported history
		nodes = r.nodes
	}
	whole := max(r.classesRecovered(nodes, rest), r.nodesRecovered(nodes, before, rest), r.keysRecovered(rest), r.lastRelapse(nodes, rest))
	if whole == history.Never {
		return whole
	}
	warmUp := Span{0, r.run.PhaseBegins(history.Faults)}
	return max(whole, lags.caughtUp(warmUp, rest, whole, silence(r.interval, 0)))
}

// classesRecovered returns when the nodes together served each class that the system ever served. That is history.Never if
// they were asked for none.
func (r *Record) classesRecovered(nodes []string, rest Span) time.Duration {
	recovered := rest.From
	asked := false
	for _, class := range opclass.Classes {
		if r.Requests(class, nodes, rest).Count() > 0 && r.Requests(class, r.nodes, r.Load()).Served() {
			asked = true
			recovered = max(recovered, r.outageEnd(class, nodes, rest))
		}
	}
	if !asked {
		return history.Never
	}
	return recovered
}

// nodesRecovered returns when each node served again, or when any did if only the leader has to.
func (r *Record) nodesRecovered(nodes []string, before, rest Span) (recovered time.Duration) {
	if r.run.Manifest.LeaderOnly {
		return r.resumedAny(nodes, rest)
	}
	for _, node := range nodes {
		recovered = max(recovered, r.nodeRecovered(node, before, rest))
	}
	return recovered
}

// keysRecovered returns when the last key was served again that was failing at the start of the rest.
func (r *Record) keysRecovered(rest Span) (recovered time.Duration) {
	for _, k := range r.keys {
		beganLater := k.From > rest.From+silence(r.interval, 0)
		if beganLater || k.To <= rest.From {
			continue
		}
		if !k.Ended || k.To > rest.To {
			return history.Never
		}
		recovered = max(recovered, k.To)
	}
	return recovered
}

// resumedAny is like resumed for whichever class came first.
func (r *Record) resumedAny(nodes []string, rest Span) time.Duration {
	return min(r.resumed(opclass.Reads, nodes, rest), r.resumed(opclass.Updates, nodes, rest))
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
	if !asked.Served() {
		return history.Never
	}
	waited := asked.FirstAnswer - asked.Open.From
	down := r.Timeline(class, nodes, Span{asked.Open.From, asked.FirstAnswer + 1}).Down()
	if down < min(Noticeable, waited/2) {
		return rest.From
	}
	return asked.FirstAnswer
}

func (r *Record) nodeRecovered(node string, before, rest Span) (recovered time.Duration) {
	only := []string{node}
	after := r.stateOf(node, rest)
	if after == NotServed && r.stateOf(node, before) == Served {
		return history.Never
	}
	if after == Served {
		recovered = r.resumedAny(only, rest)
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
