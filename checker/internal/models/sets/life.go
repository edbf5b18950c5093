package sets

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A life is the history of one element that may be removed and added again.
type life struct {
	number        int64
	adds, removes []*history.Operation // that did not fail, by invocation
	reads         []*history.Operation // all that were acknowledged, by invocation
	shown         bitset               // the indexes of those that returned it
	firstShown    *history.Operation   // the first of them to complete, or nil
}

// livesOf returns the elements whose updates pass the test, in the order of their first updates.
func livesOf(operations []*history.Operation, keep func(*life) bool) (lives []*life, byNumber map[int64]*life) {
	reads := xslices.Filter(operations, isRead)
	get := xslices.ByKey(&lives, func(number int64) *life { return &life{number: number, reads: reads} })
	for _, o := range xslices.Filter(operations, isUpdate) {
		if e := get(o.Input.At(0)); o.Kind == history.Add {
			e.adds = append(e.adds, o)
		} else {
			e.removes = append(e.removes, o)
		}
	}
	lives, byNumber = xslices.Filter(lives, keep), map[int64]*life{}
	for _, e := range lives {
		e.shown = newBitset(len(reads))
		byNumber[e.number] = e
	}
	for i, read := range reads {
		for _, number := range read.Output.Ints() {
			if e := byNumber[number]; e != nil {
				e.shown.put(i, true)
				if e.firstShown == nil || read.Complete < e.firstShown.Complete {
					e.firstShown = read
				}
			}
		}
	}
	return lives, byNumber
}

func isRead(o *history.Operation) bool { return o.Kind == history.ReadAll && o.Outcome == history.OK }

func isUpdate(o *history.Operation) bool {
	return o.Kind != history.ReadAll && o.Outcome != history.Fail
}

func isAcknowledged(o *history.Operation) bool { return o.Outcome == history.OK }

// provesFirstAdd reports whether a read that returned the element can only have seen its first add.
func (e *life) provesFirstAdd(read *history.Operation) bool {
	return read != nil && len(e.adds) > 0 && e.adds[0].Invoke <= read.Complete && (len(e.adds) == 1 || read.Complete < e.adds[1].Invoke)
}

// doneBy returns a time by which the update had certainly taken effect.
func (e *life) doneBy(update *history.Operation) time.Duration {
	if e.provesFirstAdd(e.firstShown) && update == e.adds[0] {
		return min(model.Returns(update), e.firstShown.Complete)
	}
	return model.Returns(update)
}

// missedBy returns an update that the read of the given index had to reflect and does not, or nil.
func (e *life) missedBy(index int) *history.Operation {
	read, agreeing, opposing := e.reads[index], e.removes, e.adds
	if e.shown.has(index) {
		agreeing, opposing = opposing, agreeing
	}
	explained := -history.Never // the latest time at which the state that it saw can have begun
	for _, update := range agreeing {
		if update.Invoke <= read.Complete {
			explained = max(explained, e.doneBy(update))
		}
	}
	for _, update := range slices.Backward(opposing) {
		if isAcknowledged(update) && explained < update.Invoke && update.Complete < read.Invoke {
			return update
		}
	}
	return nil
}

// lastState reports whether the element is present in the end. That is settled unless the run was cut off, or
// some read disagrees that overlaps the last one or the final phase. Final is as model.FinalBegins returns it.
func (e *life) lastState(final time.Duration) (present, settled bool) {
	if len(e.reads) == 0 || final == model.CutOff {
		return false, false
	}
	last := len(e.reads) - 1
	present = e.shown.has(last)
	return present, e.lastRead(!present) < min(final, e.reads[last].Invoke)
}

// lastRead returns when the last read completed that found the element present or absent.
func (e *life) lastRead(present bool) time.Duration {
	last := -history.Never
	for i, read := range e.reads {
		if e.shown.has(i) == present {
			last = max(last, read.Complete)
		}
	}
	return last
}

// A bitset is a set of small numbers.
type bitset []uint64

func newBitset(size int) bitset { return make(bitset, (size+63)/64) }

func (b bitset) has(i int) bool { return b[i/64]>>(i%64)&1 == 1 }

func (b bitset) put(i int, present bool) {
	if b.has(i) != present {
		b[i/64] ^= 1 << (i % 64)
	}
}
