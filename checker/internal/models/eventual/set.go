// Package eventual checks eventually consistent sets and counters. Reads may be stale, except
// for final reads: those invoked after the final phase began.
package eventual

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// maxNamed bounds the elements that the counts name.
const maxNamed = 100

const errNoFinalRead = court.Reason("no final read succeeded, so updates may or may not be lost")

// An element is what a history says about one member of a set.
type element struct {
	number int64
	add    *history.Operation // the first that did not fail
	shown  *history.Operation // the read that returned it and completed first
	known  *history.Operation // shown or an acknowledged add, whichever completed first
	acked  bool
	// present counts the reads that were invoked after known completed and returned it.
	present int
	// lastRead is the last read, by invocation, that returned it.
	lastRead *history.Operation
}

func earlier(a, b *history.Operation) *history.Operation {
	if a == nil || b.Complete < a.Complete {
		return b
	}
	return a
}

// Sets checks a history of grow-only sets.
func Sets(ctx context.Context, run *history.Run, budget court.Budget) (*model.Answer, *counts.Set) {
	answer, total := model.NewAnswer(), &counts.Set{}
	final := model.FinalBegins(run)
	answer.EachKey(ctx, run, budget, "set", func(ctx context.Context, _ *court.Memory, key string, operations []*history.Operation) (model.Confirmed, error) {
		answer.Decided(model.Polynomial, "every element must reach the final reads", key)
		elements, reads, err := follow(ctx, operations)
		if err != nil {
			return model.Confirmed{}, err
		}
		if final == model.CutOff || final != history.Never && (len(reads) == 0 || reads[len(reads)-1].Invoke < final) {
			err = errNoFinalRead
		}
		missedBy := map[*element]*history.Operation{}
		if err == nil {
			missedBy = missed(elements, reads, final)
		}
		found, stable := model.Evident{Key: key}, 0
		for _, e := range elements {
			if e.count(total, reads, missedBy[e], &found, &answer.Lost) {
				stable++
			}
		}
		confirmed := found.Confirmed()
		if err == nil && stable == 0 && len(confirmed.Candidates) == 0 {
			err = court.Reason("no read returned an element or followed its add, so elements may or may not be lost; end the test with a read")
		}
		return confirmed, err
	})
	return answer, total
}

// follow returns the elements in order of appearance, and the successful reads by invocation.
func follow(ctx context.Context, operations []*history.Operation) (elements []*element, reads []*history.Operation, err error) {
	of := xslices.ByKey(&elements, func(number int64) *element { return &element{number: number} })
	for _, o := range operations { // whatever completed before o was invoked comes before it
		switch {
		case o.Kind == history.Add && o.Outcome != history.Fail:
			e := of(o.Input.At(0))
			e.add = cmp.Or(e.add, o)
			if o.Outcome == history.OK {
				e.known, e.acked = earlier(e.known, o), true
			}
		case o.Kind == history.ReadAll && o.Outcome == history.OK:
			if err := ctx.Err(); err != nil {
				return nil, nil, err
			}
			reads = append(reads, o)
			for _, number := range o.Output.Ints() {
				e := of(number)
				if e.lastRead != o && e.known != nil && e.known.Complete < o.Invoke {
					e.present++
				}
				e.known, e.shown, e.lastRead = earlier(e.known, o), earlier(e.shown, o), o
			}
		}
	}
	return elements, reads, nil
}

// missed returns a read that proves the loss of each lost element. The last read must return
// every element known before it, and each process's last final read every element known before
// the final phase.
func missed(elements []*element, reads []*history.Operation, final time.Duration) map[*element]*history.Operation {
	missedBy, checked := map[*element]*history.Operation{}, map[int]bool{}
	for i, read := range slices.Backward(reads) {
		before := final
		switch {
		case i == len(reads)-1:
			before = read.Invoke
		case read.Invoke < final || checked[read.Process]:
			continue
		}
		checked[read.Process] = true
		returned := slices.Sorted(slices.Values(read.Output.Ints()))
		for _, e := range elements {
			if _, has := slices.BinarySearch(returned, e.number); !has && e.known != nil && e.known.Complete < before && missedBy[e] == nil {
				missedBy[e] = read
			}
		}
	}
	return missedBy
}

// count adds the element to the totals and its violation to found. It reports whether the element
// was read and not lost.
func (e *element) count(total *counts.Set, reads []*history.Operation, missedBy *history.Operation, found *model.Evident, lost *model.Losses) bool {
	note := func(count *int, named *[]int64) {
		*count++
		if len(*named) < maxNamed {
			*named = append(*named, e.number)
		}
	}
	if e.add != nil {
		total.Attempted++
	}
	if e.acked {
		total.Acknowledged++
	}
	switch {
	case e.shown != nil && (e.add == nil || e.shown.Complete < e.add.Invoke):
		note(&total.Unexpected, &total.UnexpectedElements)
		found.Add(anomaly.PhantomRead, []int64{e.number}, func(t sentence.Teller) string { return t.Phantom(e.shown, e.add) }, e.only(found, e.shown), e.add)
	case missedBy != nil:
		note(&total.Lost, &total.LostElements)
		lost.Add(model.LossOf(e.add, e.known.Complete))
		found.Add(anomaly.LostCommit, []int64{e.number}, func(t sentence.Teller) string {
			return fmt.Sprintf("%s%s, yet %s%s, in its last read: the element is lost", t.Had(e.known), t.At(e.known.Complete), t.Did(missedBy), t.When(missedBy, missedBy.Invoke))
		}, e.only(found, missedBy), e.only(found, e.known))
	case e.shown != nil:
		if later := len(reads) - sort.Search(len(reads), func(i int) bool { return reads[i].Invoke > e.known.Complete }); e.present < later {
			note(&total.Stale, &total.StaleElements)
		} else {
			total.OK++
		}
		if !e.acked {
			total.Recovered++
		}
		return true
	case e.acked:
		total.NeverRead++
	}
	return false
}

// only returns a copy of an operation without the other elements in its output.
func (e *element) only(found *model.Evident, o *history.Operation) *history.Operation {
	if o.Kind != history.ReadAll {
		return o
	}
	return found.Abridged(o, func(whole history.Value) history.Value {
		if slices.Contains(whole.Ints(), e.number) {
			return history.Ints(e.number)
		}
		return history.Value{}
	})
}
