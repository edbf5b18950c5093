package loss

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/account"
)

// Edges are the times at which faults were being injected or healed, and at which nodes crashed or were all restarted.
type Edges []sentence.Span

// EdgesOf returns the edges of a run.
func EdgesOf(run *history.Run) (edges Edges) {
	for _, e := range run.Events {
		restart := e.Type == history.Restart && e.Reason == ""
		if restart || e.Type == history.Inject || e.Type == history.Heal || e.Type == history.Crash || e.Type == history.Unrecognized {
			edges = append(edges, sentence.Span{From: e.Time - e.Took, To: e.Time})
		}
	}
	return edges
}

// Distance returns the time between an acknowledged update and the nearest edge, or history.Never if there are no edges.
// The server may have acknowledged it at any time during the call.
func (edges Edges) Distance(u *account.Update) time.Duration {
	nearest := history.Never
	for _, e := range edges {
		nearest = min(nearest, max(e.From-u.Complete, u.Invoke-e.To, 0))
	}
	return nearest
}

// LosesAtMost returns the smallest bound that the run kept, and a violation if that exceeds the given one.
func (r *Report) LosesAtMost(edges Edges, bound time.Duration) (kept time.Duration, v *anomaly.Violation) {
	var beyond total
	var worst account.Gap
	var read *account.Read
	for _, c := range r.amiss {
		if c.Lost.Count == 0 {
			continue
		}
		beyond.add(c.Lost.Except(func(u *account.Update) bool { return edges.Distance(u) <= bound }))
		farthest := slices.SortedStableFunc(slices.Values(c.Lost.Updates), func(a, b *account.Update) int {
			return cmp.Compare(edges.Distance(b), edges.Distance(a))
		})
		// If it is not known which updates are lost, they may be the nearest ones.
		if distance := edges.Distance(farthest[len(farthest)-c.Lost.Count]); distance > kept {
			kept, worst, read = distance, account.Gap{Updates: farthest, Count: c.Lost.Count}, c.Best
		}
	}
	if kept <= bound {
		return kept, nil
	}
	headline := "the system lost " + amount(account.Gap{Count: beyond.count()})
	if len(edges) == 0 {
		headline += " without any fault"
	} else {
		headline += fmt.Sprintf(" more than %v from any fault's start or end, and kept only a bound of %s", bound, sentence.Seconds(kept))
	}
	return kept, new(r.violation(anomaly.LostCommit, headline, worst, read))
}

// UndoneDequeue returns a violation if a queue delivered an element twice, both times further than the bound from any
// edge, so that it has lost a dequeue. A claim that allows "dequeued twice" by name is not checked.
func (r *Report) UndoneDequeue(edges Edges, bound time.Duration) *anomaly.Violation {
	if r.claim.AllowsByName(anomaly.DequeuedTwice) {
		return nil
	}
	for _, queue := range r.queues {
		first := map[int64]*account.Read{}
		for _, read := range queue.Reads {
			o := read.Op
			if o.Output.Len() == 0 || edges.Distance(&account.Update{Invoke: o.Invoke, Complete: o.Complete}) <= bound {
				continue
			}
			if earlier := first[o.Output.At(0)]; earlier != nil {
				headline := fmt.Sprintf("the system lost a dequeue more than %v from any fault's start or end", bound)
				return new(r.violation(anomaly.DequeuedTwice, headline, account.Gap{}, earlier, read))
			}
			first[o.Output.At(0)] = read
		}
	}
	return nil
}
