package loss

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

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
	slices.SortFunc(edges, func(a, b Edge) int { return cmp.Compare(a.From, b.From) })
	nextEdge := func(u *account.Update) int {
		return sort.Search(len(edges), func(i int) bool { return u.Owed(edges[i].From) })
	}
	held, gone := make([]int, len(edges)+1), make([]int, len(edges)+1) // before each edge
	early := 0
	for object := range Objects(ctx, r.run, r.rules) {
		reads, began := r.round.lastReads(r.run, object)
		if len(reads) == 0 {
			continue
		}
		gap := account.Compare(reads, began).Lost
		early += lostBefore(object, gap, edges[0].From, minSpreadTime)
		for _, u := range object.Updates {
			held[nextEdge(u)]++
		}
		candidates := xslices.Map(gap.Updates, nextEdge)
		slices.Sort(candidates)
		for _, edge := range candidates[len(candidates)-gap.Count:] { // the lost ones may be the latest
			gone[edge]++
		}
	}
	for i := range edges {
		held[i+1] += held[i]
		gone[i+1] += gone[i]
	}
	if early > 0 {
		return "the system lost " + amount(account.Gap{Count: early}) + " before any fault"
	}
	for i := range slices.Backward(edges) {
		if held[i] >= minSevere && float64(gone[i]) >= nearlyAll*float64(held[i]) {
			return fmt.Sprintf("the system lost %s of the %s that it held at %s",
				plural.Digits(gone[i]), plural.Count(held[i], "update"), timespan.InSeconds(edges[i].From))
		}
	}
	return ""
}

// A loss is nearly total if it is that share of at least minSevere updates.
const (
	nearlyAll = 0.8
	minSevere = 10
)

// lostBefore counts the lost updates that every replica already lacked before a fault, in its last read by then,
// although they had had the time to spread.
func lostBefore(object *account.Object, lost account.Gap, fault, spread time.Duration) int {
	checked := map[string]bool{}
	for _, read := range slices.Backward(object.Reads) {
		if replica := Replica(read.Op); lost.Count > 0 && read.Op.Complete < fault && !read.Partial && !checked[replica] {
			checked[replica] = true
			lost = lost.Without(lost.Without(read.Lacks(read.Op.Invoke - spread)))
		}
	}
	if len(checked) == 0 {
		return 0
	}
	return lost.Count
}

// LostBefore reports whether the key has a lost update that the reads already lacked before a time. If the claim allows
// stale reads, every replica must have been read by then.
func (r *Report) LostBefore(key string, at time.Duration) bool {
	return slices.ContainsFunc(r.amiss, func(c account.Comparison) bool {
		object := c.Best.Object
		if object.Key != key {
			return false
		}
		if !r.claim.Allows(anomaly.StaleRead) {
			return lostBefore(object, c.Lost, at, 0) > 0
		}
		unread := xslices.Set(object.Reads, func(read *account.Read) string { return Replica(read.Op) })
		for _, read := range object.Reads {
			if read.Op.Complete < at {
				delete(unread, Replica(read.Op))
			}
		}
		return len(unread) == 0 && lostBefore(object, c.Lost, at, minSpreadTime) > 0
	})
}
