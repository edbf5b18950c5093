package measure

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/serving"
)

// recovery returns how long after a fault's healing the cluster accepted writes, each node that had served answered
// again, and no more writes were discarded. It is negative if the rest ended first.
func (r *requests) recovery(run *history.Run, f *Fault, rest Span) time.Duration {
	nodes := run.Members(rest.From)
	whole := f.healed
	if len(r[serving.Updates]) > 0 {
		whole = max(whole, r.firstAnswer(serving.Updates, nodes, rest))
	}
	for _, node := range nodes {
		answered := func(span Span) time.Duration {
			return min(r.firstAnswer(serving.Reads, []string{node}, span), r.firstAnswer(serving.Updates, []string{node}, span))
		}
		if !run.Manifest.LeaderOnly && answered(Span{f.Context.From, f.From}) != history.Never {
			whole = max(whole, answered(rest))
		}
	}
	for _, discarded := range f.Loss.Spans {
		whole = max(whole, discarded.To)
	}
	if whole == history.Never {
		return -1
	}
	return whole - f.healed
}

// firstAnswer returns when one of the nodes first served a request that began in the span, or history.Never.
func (r *requests) firstAnswer(class serving.Class, nodes []string, span Span) time.Duration {
	first := history.Never
	for _, q := range r.of(class, nodes, span) {
		if q.served {
			first = min(first, q.To)
		}
	}
	return first
}
