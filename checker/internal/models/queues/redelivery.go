package queues

import (
	"context"
	"fmt"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// DecideAtLeastOnce checks queues that may reorder and redeliver elements. It compares the
// multiset of enqueued elements with that of dequeued ones.
func DecideAtLeastOnce(ctx context.Context, run *history.Run, budget court.Budget) (*model.Answer, *counts.Queue) {
	answer, total := model.NewAnswer(), &counts.Queue{}
	once := policy.Of(run.Manifest.Claim).Forbids(anomaly.DequeuedTwice)
	cutOff := model.FinalBegins(run) == model.CutOff
	answer.EachKey(ctx, run, budget, "queue", func(_ context.Context, _ *court.Memory, key string, operations []*history.Operation) (model.Confirmed, error) {
		answer.Decided(model.Polynomial, "elements may be reordered and redelivered", key)
		found := model.Evident{Key: key}
		elements, unsure := deliveries(operations)
		var missing []*history.Operation
		for _, d := range elements {
			total.Attempted += d.attempts
			total.Acknowledged += len(d.acknowledged)
			missing = append(missing, d.acknowledged[min(len(d.dequeued), len(d.acknowledged)):]...)
			if len(d.dequeued) == 0 {
				continue
			}
			total.Dequeued += max(1, min(len(d.dequeued), d.attempts))
			total.Recovered += max(0, min(len(d.dequeued), d.attempts)-len(d.acknowledged))
			if len(d.dequeued) > max(1, d.attempts) {
				total.Duplicated++
				if once {
					found.Add(anomaly.DequeuedTwice, nil, func(t sentence.Teller) string {
						return fmt.Sprintf("%s, and that element was dequeued %d times in all, after %s", t.Dated(d.dequeued[0]), len(d.dequeued), sentence.Several(d.attempts, "enqueue"))
					}, d.dequeued...)
				}
			}
			if d.enqueue == nil || d.dequeue.Complete < d.enqueue.Invoke {
				total.Unexpected++
				found.Add(anomaly.PhantomRead, nil, func(t sentence.Teller) string { return t.Phantom(d.dequeue, d.enqueue) }, d.dequeue, d.enqueue)
			}
		}
		answer.Lost.AtLeast(key, counts.Bounds{Possible: len(missing)})
		var err error
		switch {
		case len(missing) == 0:
		case cutOff:
			err = court.Reason("the history ends before the queue was drained")
		case len(missing) <= len(unsure):
			err = court.Reason(fmt.Sprintf("no client dequeued %s (%s), but %s may have removed them; they may or may not be lost",
				sentence.Several(len(missing), "acknowledged element"), sentence.Few(inputs(missing)), unsureDequeues(len(unsure))))
		default:
			addMissing(&answer.Lost, key, missing, len(unsure))
			found.Add(anomaly.LostCommit, nil, func(t sentence.Teller) string { return undelivered(t, missing, len(unsure)) },
				append(missing[:len(unsure)+1:len(unsure)+1], unsure...)...)
		}
		return found.Confirmed(), err
	})
	total.Lost = answer.Lost.Count()
	return answer, total
}

// A delivery sums up the enqueues and dequeues of one element.
type delivery struct {
	enqueue, dequeue       *history.Operation // the first to be invoked and the first to complete
	attempts               int
	acknowledged, dequeued []*history.Operation
}

// deliveries returns the elements in order of appearance, and the dequeues with unknown outcome.
func deliveries(operations []*history.Operation) (all []*delivery, unsure []*history.Operation) {
	of := xslices.ByKey(&all, func(int64) *delivery { return &delivery{} })
	for _, o := range operations {
		switch {
		case o.Outcome == history.Fail:
		case o.Kind == history.Enqueue:
			d := of(o.Input.At(0))
			d.attempts++
			if d.enqueue == nil {
				d.enqueue = o
			}
			if o.Outcome == history.OK {
				d.acknowledged = append(d.acknowledged, o)
			}
		case o.Outcome == history.Info:
			unsure = append(unsure, o)
		case o.Output.Len() > 0:
			d := of(o.Output.At(0))
			d.dequeued = append(d.dequeued, o)
			if d.dequeue == nil || o.Complete < d.dequeue.Complete {
				d.dequeue = o
			}
		}
	}
	return all, unsure
}

func inputs(enqueues []*history.Operation) (elements []int64) {
	return xslices.Map(enqueues, func(o *history.Operation) int64 { return o.Input.At(0) })
}

func undelivered(t sentence.Teller, missing []*history.Operation, unsure int) string {
	if len(missing) == 1 {
		return fmt.Sprintf("%s%s, but no dequeue accounts for it by the end of the history: the element is lost", t.Had(missing[0]), t.At(missing[0].Complete))
	}
	text := fmt.Sprintf("no dequeue accounts for %d acknowledged elements (%s) by the end of the history", len(missing), sentence.Few(inputs(missing)))
	if unsure == 0 {
		return text + ": they are lost"
	}
	return fmt.Sprintf("%s; %s may have removed some, which leaves at least %d lost", text, unsureDequeues(unsure), len(missing)-unsure)
}
