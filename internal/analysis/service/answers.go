package service

import (
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

// Answers says when each node answered in any way, from the beginning of a run to its last read. That shows that the node
// was up, although it may not have recovered.
type Answers struct {
	byNode map[string][]request // in the order of invocation
}

// AnswersOf returns the answers that a run's clients got. A driver need not use the node that it is given, so it shows none.
func AnswersOf(run *history.Run) Answers {
	a := Answers{map[string][]request{}}
	for o := range run.History.Each() {
		q, sent := opclass.RequestOf(o, run.Manifest.Kinds, run.Manifest.Timeout)
		if sent && o.Kind != history.DriverRun {
			a.byNode[q.Node] = append(a.byNode[q.Node], request{Span: Span{o.Invoke, o.Complete}, reply: q.Reply})
		}
	}
	for _, requests := range a.byNode {
		slices.SortFunc(requests, func(p, q request) int { return compareSpans(p.Span, q.Span) })
	}
	return a
}

// Nodes returns the nodes that were asked.
func (a Answers) Nodes() []string { return slices.Sorted(maps.Keys(a.byNode)) }

// First returns the first request from the given time on that one of the nodes answered, and when the first was invoked that
// one did not answer before that. Times that do not exist are history.Never.
func (a Answers) First(since time.Duration, nodes ...string) (answer Span, failed time.Duration) {
	answer = Span{history.Never, history.Never}
	failed = history.Never
	for _, node := range nodes {
		requests := invoked(a.byNode[node], Span{since, answer.From})
		i := slices.IndexFunc(requests, request.served)
		if i >= 0 {
			answer = requests[i].Span
		}
		if i != 0 && len(requests) > 0 {
			failed = min(failed, requests[0].From)
		}
	}
	if failed >= answer.From {
		failed = history.Never
	}
	return answer, failed
}
