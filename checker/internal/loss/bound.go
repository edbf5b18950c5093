package loss

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/calm"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// LosesAtMost returns the smallest bound that the run kept, and a violation if that exceeds the given one.
func (r *Report) LosesAtMost(edges Edges, bound time.Duration) (kept time.Duration, v *anomaly.Violation) {
	distance := func(u *account.Update) time.Duration { return edges.Distance(u.Op) }
	var beyond total
	var worst account.Gap
	var read *account.Read
	for _, c := range r.amiss {
		if c.Lost.Count == 0 {
			continue
		}
		beyond.add(c.Lost.Except(func(u *account.Update) bool { return distance(u) <= bound }))
		farthest := slices.SortedStableFunc(slices.Values(c.Lost.Updates), func(a, b *account.Update) int {
			return cmp.Compare(distance(b), distance(a))
		})
		// If it is not known which updates are lost, they may be the nearest ones.
		if d := distance(farthest[len(farthest)-c.Lost.Count]); d > kept {
			kept, worst, read = d, account.Gap{Updates: farthest, Count: c.Lost.Count}, c.Best
		}
	}
	if kept <= bound {
		return kept, r.lostAlthoughSafe(bound)
	}
	headline := "the system lost " + amount(account.Gap{Count: beyond.count()}) + beyondBound(edges, bound, kept)
	return kept, new(r.violation(anomaly.LostCommit, headline, worst, read))
}

// beyondBound returns a phrase for a loss at a distance from the nearest edge.
func beyondBound(edges Edges, bound, distance time.Duration) string {
	switch {
	case len(edges) == 0:
		return " without any fault"
	case distance == history.Never:
		return " that no fault can have destroyed"
	}
	return fmt.Sprintf(" more than %v from the start or end of any fault that can have caused that (it would take a bound of %s to allow this)", bound, timespan.InSeconds(distance))
}

// lostAlthoughSafe returns a violation if an update is lost that every serving replica still showed after a calm period
// longer than the bound. The faults near its acknowledgement had not destroyed it then, and the later ones are too late.
func (r *Report) lostAlthoughSafe(bound time.Duration) *anomaly.Violation {
	for _, c := range r.amiss {
		if shape := c.Best.Object.Shape; shape != account.Register && shape != account.Collection {
			continue
		}
		for _, u := range c.Lost.Updates {
			for _, p := range r.Periods() {
				if shown := shownByAll(c.Best.Object, u, p, bound); shown != nil {
					headline := fmt.Sprintf("the system lost an update that every serving node had still shown after more than %v without a fault", bound)
					return new(r.violation(anomaly.LostCommit, headline, only(u), c.Best, shown))
				}
			}
		}
	}
	return nil
}

// shownByAll looks at each replica's first read after the period has been calm for the bound since the update. It returns
// the last of those if they all show the update, and otherwise nil.
func shownByAll(object *account.Object, u *account.Update, p calm.Period, bound time.Duration) *account.Read {
	from, waiting := max(p.Connected, u.Complete), slices.Clone(p.Readers)
	first := sort.Search(len(object.Reads), func(i int) bool { return object.Reads[i].Op.Invoke-bound > from })
	for _, read := range object.Reads[first:] {
		i := slices.Index(waiting, read.Op.Server())
		switch {
		case read.Op.Invoke >= p.To:
			return nil
		case i < 0 || read.Partial:
			continue
		case !read.Shows(u) || u.Removes && len(read.Values) == 0: // a replica that finds nothing may never have had the value
			return nil
		}
		if waiting = slices.Delete(waiting, i, i+1); len(waiting) == 0 {
			return read
		}
	}
	return nil
}

// Overwritten looks among a model's violations for updates that prove a loss by themselves, as when a compare-and-set
// succeeds on a value that another update had replaced. Later writes may have hidden that from the final reads. It
// returns a violation if none of the updates that may be the lost one is within the bound of an edge.
func Overwritten(violations []anomaly.Violation, edges Edges, bound time.Duration) *anomaly.Violation {
	isUpdate := func(o history.Operation) bool {
		meaning := history.Kinds(nil).Of(o.Kind)
		return meaning.Object == "register" && meaning.Changed(&o)
	}
	for _, v := range violations {
		if v.Anomaly != anomaly.LostCommit && v.Anomaly != anomaly.DoubleSwap || len(v.Witness) < 2 {
			continue
		}
		distance := history.Never
		for i, o := range v.Witness {
			if !isUpdate(o) {
				distance = 0
			} else if i > 0 || !isReplacedIn(v.Witness, o) {
				distance = min(distance, edges.Distance(&o))
			}
		}
		if distance > bound {
			v.Sentence, v.Also = "the system lost an acknowledged update"+beyondBound(edges, bound, distance)+": "+v.Sentence, nil
			return &v
		}
	}
	return nil
}

// isReplacedIn reports whether one of the operations is a compare-and-set that expected the update's value.
func isReplacedIn(operations []history.Operation, update history.Operation) bool {
	written := update.Input.Ints()
	return len(written) > 0 && slices.ContainsFunc(operations, func(o history.Operation) bool {
		return o.Kind == history.CompareAndSet && o.Input.At(0) == written[len(written)-1]
	})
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
			if o.Output.Len() == 0 || edges.Distance(o) <= bound {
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
