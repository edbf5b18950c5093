package loss

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/account"
)

// Edges are the times at which faults were being injected or healed, and at which nodes crashed.
type Edges []sentence.Span

// EdgesOf returns the edges of a run.
func EdgesOf(run *history.Run) (edges Edges) {
	for _, e := range run.Events {
		if e.Type == history.Inject || e.Type == history.Heal || e.Type == history.Crash || e.Type == history.Unrecognized {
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

// Severe describes a loss that no failover explains: one without a fault, or of nearly all the data that was
// acknowledged before some fault. It returns "" if there is none.
func (r *Report) Severe(ctx context.Context) string {
	lost, _ := r.Lost()
	if lost == 0 {
		return ""
	}
	edges := EdgesOf(r.run)
	if len(edges) == 0 {
		return "the system lost " + amount(account.Gap{Count: lost}) + " without any fault"
	}
	held, gone, early := make([]int, len(edges)), make([]int, len(edges)), 0
	for object := range Objects(ctx, r.run, r.rules) {
		reads := r.lastReads(object)
		if len(reads) == 0 {
			continue
		}
		gap := account.Compare(reads, r.round.From).Lost
		early += lostBefore(object, gap, edges[0].From)
		for i, e := range edges {
			held[i] += xslices.Count(object.Updates, func(u *account.Update) bool { return u.Owed(e.From) })
			gone[i] += gap.Except(func(u *account.Update) bool { return !u.Owed(e.From) }).Count
		}
	}
	if early > 0 {
		return "the system lost " + amount(account.Gap{Count: early}) + " before any fault"
	}
	for i := range slices.Backward(edges) {
		if held[i] >= minSevere && float64(gone[i]) >= nearlyAll*float64(held[i]) {
			return fmt.Sprintf("the system lost %s of the %s that it held at %s",
				plural.Digits(gone[i]), plural.Count(held[i], "update"), sentence.Seconds(edges[i].From))
		}
	}
	return ""
}

// A loss is nearly total if it is that share of at least minSevere updates.
const (
	nearlyAll = 0.8
	minSevere = 10
)

// lostBefore counts the lost updates that every replica already lacked before the first fault, in its last read by then.
func lostBefore(object *account.Object, lost account.Gap, fault time.Duration) int {
	checked := map[string]bool{}
	for _, read := range slices.Backward(object.Reads) {
		if replica := Replica(read.Op); lost.Count > 0 && read.Op.Complete < fault && !read.Partial && !checked[replica] {
			checked[replica] = true
			lost = lost.Without(lost.Without(read.Lacks(read.Op.Invoke - minSpreadTime)))
		}
	}
	if len(checked) == 0 {
		return 0
	}
	return lost.Count
}
