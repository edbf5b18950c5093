// Package queues decides histories of queues, FIFO or of no order, in n log n steps.
//
// # If every outcome is known
//
// Say that one operation comes before another if it returned before the other
// was called. Then a history is linearizable iff it has none of these (Henzinger,
// Sezgin & Vafeiadis, "Aspect-oriented linearizability proofs", CONCUR 2013;
// Bouajjani, Emmi, Enea & Hamza, "On reducing linearizability to state
// reachability", ICALP 2015):
//
//   - phantom read: an element is dequeued that was never enqueued, or before.
//   - dequeued twice: an element is.
//   - out of order: a was enqueued before b, and b was dequeued, but a never or
//     only after b.
//   - not empty: a dequeue found nothing although, all the time that it took,
//     one element or another was inside. An element is certainly inside from the
//     return of its enqueue to the call of its dequeue, ends excluded.
//
// # If some are not
//
// An enqueue of unknown outcome returns at infinity, if its element is dequeued.
// If not, it is dropped: an order in which it took effect stays one without it
// and without the dequeue, if any, that took its element.
//
// That leaves dequeues of unknown outcome, which may take any element at any time
// after their call, or none. They can take orphans only: elements acknowledged
// and never seen again. Let
//
//	O(t) = orphans whose enqueue returned before t
//	U(t) = dequeues of unknown outcome called at t or before.
//
// If b is dequeued, the orphans enqueued before it must have been taken, by
// dequeues called before b's returned. If the queue is empty at t, the orphans of
// O(t) must have been taken by dequeues of U(t). So orphans have deadlines, an
// early dequeue can meet each deadline that a late one can, and by Hall's theorem
// they can all be met iff for each deadline there are enough dequeues until then.
// An orphan with an earlier return has no later deadline, which makes the
// condition one for each acknowledged dequeue alone:
//
//   - of b: O(b's enqueue is called) ≤ U(b's dequeue returns),
//   - of nothing: at some time t during it no element but orphans is certainly
//     inside, and O(t) ≤ U(t).
package queues

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Decide judges a history of queues, which keep the order of their elements, or which do
// not: of these, what goes in must come out.
func Decide(ctx context.Context, run *history.Run, budget court.Budget, ordered bool) (*model.Answer, *counts.Queue) {
	answer, queue := model.NewAnswer(), &counts.Queue{}
	why, final := "elements are enqueued once", run.PhaseBegins(history.Final)
	// If the trial stopped while elements were still arriving, the missing ones may only be late.
	unsettled := final == history.Never && run.PhaseBegins(history.Settling) != history.Never
	blameLoss := !unsettled && policy.Of(run.Manifest.Claim).Either(anomaly.OutOfOrder, anomaly.LostCommit) == anomaly.LostCommit
	if !ordered {
		why = "elements are enqueued once, and no order is promised"
	}
	answer.EachKey(ctx, run, budget, "queue", func(ctx context.Context, memory *court.Memory, key string, operations []*history.Operation) (model.Confirmed, error) {
		answer.Decided(model.Polynomial, why, key)
		lost := &answer.Lost
		if unsettled {
			lost = &model.Losses{}
		}
		candidates, err := Candidates(key, ordered, blameLoss, final, operations, queue, lost)
		if err != nil {
			return model.Confirmed{}, err
		}
		if unsettled {
			answer.Lost.AtLeast(key, counts.Bounds{Possible: lost.Count().Possible})
			candidates = slices.DeleteFunc(candidates, func(c model.Candidate) bool { return c.Anomaly == anomaly.LostCommit })
		}
		return model.Confirm(ctx, memory, candidates)
	})
	queue.Lost = answer.Lost.Count()
	return answer, queue
}

// addMissing adds the enqueues of elements that were never delivered. Each unsure dequeue may have taken any one of them.
func addMissing(lost *model.Losses, key string, enqueues []*history.Operation, unsure int) {
	lost.AtLeast(key, counts.Bounds{Certain: max(0, len(enqueues)-unsure), Possible: len(enqueues)})
	if unsure > 0 {
		return
	}
	for _, o := range enqueues {
		lost.Add(model.LossOf(o, o.Complete))
	}
}

// A fifo is the history of one queue.
type fifo struct {
	key     string
	final   time.Duration        // when the final phase began
	total   bool                 // a TotalQueue, which keeps no order
	end     *history.Operation   // of a TotalQueue: what stands for its being empty in the end
	items   []*item              // by invocation of the enqueue, then those never enqueued
	empties []*history.Operation // dequeues that found nothing, by completion
	unsure  []*history.Operation // dequeues of unknown outcome, by invocation

	taken   []*item // enqueued, and dequeued no sooner than that, by completion of the dequeue
	orphans []*item // acknowledged and never dequeued, by completion of the enqueue
	// called are the invocations of unsure, acknowledged the completions of the
	// orphans' enqueues.
	called, acknowledged []time.Duration
}

// An item is what became of one element.
type item struct {
	number   int64
	enqueue  *history.Operation   // that did not fail; nil if there is none
	dequeues []*history.Operation // acknowledged, by invocation
}

// entered is when the element was certainly inside; never if nobody knows.
func (i *item) entered() time.Duration {
	return model.Returns(i.enqueue)
}

func (i *item) dequeue() *history.Operation { return i.dequeues[0] }

// early returns a dequeue that returned before the enqueue was called; nil if
// there is none.
func (i *item) early() *history.Operation {
	return xslices.Find(i.dequeues, func(d *history.Operation) bool { return i.enqueue == nil || d.Complete < i.enqueue.Invoke })
}

// newFIFO indexes operations, or says why they cannot be judged.
func newFIFO(key string, operations []*history.Operation) (*fifo, error) {
	q := &fifo{key: key}
	get := xslices.ByKey(&q.items, func(number int64) *item { return &item{number: number} })
	for _, o := range operations {
		if o.Kind != history.Enqueue || o.Outcome == history.Fail {
			continue
		}
		i := get(o.Input.At(0))
		if i.enqueue != nil {
			return nil, court.Reason(fmt.Sprintf("element %d is enqueued twice, at %s and at %s; the queue checker needs unique elements",
				i.number, timespan.InSeconds(i.enqueue.Invoke), timespan.InSeconds(o.Invoke)))
		}
		i.enqueue = o
	}
	for _, o := range operations {
		switch {
		case o.Kind != history.Dequeue || o.Outcome == history.Fail:
		case o.Outcome == history.Info:
			q.unsure = append(q.unsure, o)
			q.called = append(q.called, o.Invoke)
		case o.Output.Len() == 0:
			q.empties = append(q.empties, o)
		default:
			i := get(o.Output.At(0))
			i.dequeues = append(i.dequeues, o)
		}
	}
	slices.SortStableFunc(q.empties, func(a, b *history.Operation) int { return cmp.Compare(a.Complete, b.Complete) })
	for _, i := range q.items {
		switch {
		case i.early() != nil:
		case len(i.dequeues) > 0:
			q.taken = append(q.taken, i)
		case i.enqueue.Outcome == history.OK:
			q.orphans = append(q.orphans, i)
		}
	}
	slices.SortStableFunc(q.taken, func(a, b *item) int { return cmp.Compare(a.dequeue().Complete, b.dequeue().Complete) })
	slices.SortStableFunc(q.orphans, func(a, b *item) int { return cmp.Compare(a.entered(), b.entered()) })
	for _, i := range q.orphans {
		q.acknowledged = append(q.acknowledged, i.entered())
	}
	return q, nil
}

// orphansBefore is O(t) and unsureUpTo is U(t) of the package comment.
func (q *fifo) orphansBefore(t time.Duration) int { return countBefore(q.acknowledged, t) }
func (q *fifo) unsureUpTo(t time.Duration) int    { return countUpTo(q.called, t) }

// Candidates adds a queue, by its operations ordered by Invoke, to the counts and returns,
// of each sort, the first few; or says why it cannot be judged. The final phase began at final. An element
// that was passed over and never seen again may be lost or merely late; blameLoss makes it lost.
func Candidates(key string, ordered, blameLoss bool, final time.Duration, operations []*history.Operation, counts *counts.Queue, losses *model.Losses) ([]model.Candidate, error) {
	index := newFIFO
	if !ordered {
		index = newTotalQueue
	}
	q, err := index(key, operations)
	if err != nil {
		return nil, err
	}
	q.final = final
	phantoms, twice := q.single(counts)
	var overtaken []overtaking
	var skipped []*item
	if !q.total {
		overtaken, skipped = q.overtakes()
	}
	empty, lost := q.notEmpty()
	counts.OutOfOrder += len(overtaken) + len(skipped)
	counts.NotEmpty += len(empty) + len(lost)
	left := 0
	for _, e := range q.empties {
		left = max(left, q.orphansBefore(e.Invoke))
	}
	addMissing(losses, key, xslices.Map(q.orphans[:left], func(i *item) *history.Operation { return i.enqueue }), len(q.unsure))

	var all []model.Candidate
	for _, i := range model.Few(phantoms) {
		early := i.early()
		all = append(all, q.candidate(anomaly.PhantomRead, []*history.Operation{early, i.enqueue}, model.Copies(early, i.enqueue),
			func(t sentence.Teller) string { return t.Phantom(early, i.enqueue) }))
	}
	for _, i := range model.Few(twice) {
		first, second := i.dequeues[0], i.dequeues[1]
		all = append(all, q.candidate(anomaly.DequeuedTwice, i.dequeues[:2], model.Copies(i.enqueue, first, second), func(t sentence.Teller) string {
			return fmt.Sprintf("%s and %s: the same element was dequeued twice", t.Dated(first), t.Dated(second))
		}))
	}
	for _, p := range model.Few(overtaken) {
		all = append(all, q.overtook(p.later, p.earlier.enqueue, p.earlier.dequeue(), nil))
	}
	ofOrphans := len(all)
	if len(lost) > 0 {
		gone := q.gone(lost)
		for _, e := range lost {
			gone.First = min(gone.First, e.Complete)
		}
		all = append(all, gone)
	} else { // else it is told that they are gone, not that others came first
		for _, b := range model.Few(skipped) {
			a := q.orphans[0]
			all = append(all, q.overtook(b, a.enqueue, nil, q.outnumber(a, q.unsureUpTo(b.dequeue().Complete))))
		}
	}
	// Without the orphans, only what no loss explains remains.
	kept := *q
	kept.orphans, kept.acknowledged = nil, nil
	despiteLoss, _ := kept.notEmpty()
	if left <= len(q.unsure) && len(despiteLoss) == 0 {
		for _, e := range model.Few(empty) {
			all = append(all, q.cover(e))
		}
	}
	for i := ofOrphans; i < len(all) && blameLoss; i++ {
		all[i].Anomaly = anomaly.LostCommit
	}
	for _, e := range model.Few(despiteLoss) {
		all = append(all, kept.cover(e))
	}
	model.SmallFirst(all)
	return all, nil
}

// candidate is told of the nodes of those operations, unless it is of a loss.
func (q *fifo) candidate(name anomaly.Name, told []*history.Operation, witness []history.Operation, text func(sentence.Teller) string) model.Candidate {
	c := model.Candidate{Anomaly: name, Key: q.key, Told: told, Witness: witness, Text: text, During: sentence.SpanOf(told...), Nodes: sentence.Nodes(told...)}
	if q.total {
		return q.byTotalSteps(c)
	}
	return model.ByWitness(c, newSteps)
}

// single returns the elements that are wrong each by itself.
func (q *fifo) single(counts *counts.Queue) (phantoms, twice []*item) {
	for _, i := range q.items {
		if i.enqueue != nil {
			counts.Attempted++
			if i.enqueue.Outcome == history.OK {
				counts.Acknowledged++
			} else if len(i.dequeues) > 0 {
				counts.Recovered++
			}
		}
		if len(i.dequeues) > 0 {
			counts.Dequeued++
		}
		if i.early() != nil {
			counts.Unexpected++
			phantoms = append(phantoms, i)
		}
		if len(i.dequeues) > 1 {
			counts.Duplicated++
			twice = append(twice, i)
		}
	}
	return phantoms, twice
}

// An overtaking is of two elements, enqueued one before the other and dequeued
// the other way round.
type overtaking struct{ earlier, later *item }

// overtakes returns the elements that overtook another that was dequeued after
// them, and those that overtook orphans, of which some cannot have been taken.
func (q *fifo) overtakes() (overtaken []overtaking, skipped []*item) {
	byEntry := slices.Clone(q.taken)
	slices.SortStableFunc(byEntry, func(a, b *item) int { return cmp.Compare(a.entered(), b.entered()) })
	latest := make([]*item, len(byEntry)) // of those up to here, the one whose dequeue was called last
	for n, i := range byEntry {
		latest[n] = i
		if n > 0 && latest[n-1].dequeue().Invoke > i.dequeue().Invoke {
			latest[n] = latest[n-1]
		}
	}
	for _, b := range q.taken {
		before, _ := slices.BinarySearchFunc(byEntry, b.enqueue.Invoke, func(i *item, t time.Duration) int { return cmp.Compare(i.entered(), t) })
		if before > 0 && latest[before-1].dequeue().Invoke > b.dequeue().Complete {
			overtaken = append(overtaken, overtaking{latest[before-1], b})
		}
		if q.orphansBefore(b.enqueue.Invoke) > q.unsureUpTo(b.dequeue().Complete) {
			skipped = append(skipped, b)
		}
	}
	return overtaken, skipped
}

// notEmpty returns the dequeues that found nothing although the queue cannot
// have been empty, and those of them that prove a loss.
//
// The times at which it can have been empty are closed intervals that begin when
// a dequeue is called, or when time does. So a dequeue of nothing is right iff it
// holds such a beginning, or if the queue can have been empty when it was called.
func (q *fifo) notEmpty() (empty, lost []*history.Operation) {
	var entries, exits []time.Duration // of the stretches in which an element was certainly inside
	for _, i := range q.taken {
		if i.entered() < i.dequeue().Invoke {
			entries, exits = append(entries, i.entered()), append(exits, i.dequeue().Invoke)
		}
	}
	slices.Sort(entries)
	slices.Sort(exits)
	times := slices.Concat(exits, q.called)
	for _, e := range q.empties {
		times = append(times, e.Invoke)
	}
	slices.Sort(times)
	canBeEmpty := slices.DeleteFunc(times, func(t time.Duration) bool {
		return countBefore(entries, t) > countUpTo(exits, t) || q.orphansBefore(t) > q.unsureUpTo(t)
	})
	for _, e := range q.empties {
		switch {
		case countBefore(canBeEmpty, e.Invoke) < countUpTo(canBeEmpty, e.Complete):
		case q.orphansBefore(e.Invoke) > q.unsureUpTo(e.Complete):
			lost = append(lost, e)
		default:
			empty = append(empty, e)
		}
	}
	return empty, lost
}

// countBefore returns how many of sorted times are less than t, countUpTo how
// many are not greater.
func countBefore(sorted []time.Duration, t time.Duration) int {
	n, _ := slices.BinarySearch(sorted, t)
	return n
}

func countUpTo(sorted []time.Duration, t time.Duration) int { return countBefore(sorted, t+1) }
