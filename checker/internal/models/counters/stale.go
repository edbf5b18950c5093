package counters

import (
	"math"
	"sort"
)

// markStale marks the reads that are behind, except those that miss only lost increments. A read
// missed one that is not lost if a later read exceeds it by more than the increments in between.
func (c *Counter) markStale(lost deficit) {
	if c.mixed || lost.amount() == 0 && !c.blameLoss {
		for _, r := range c.reads {
			r.stale = !r.wrong(c.divisor) && r.behind()
		}
		return
	}
	// shortfall[i] is the least by which a read from the ith on is below all increments invoked by then.
	shortfall := make([]int64, len(c.reads)+1)
	shortfall[len(c.reads)] = math.MaxInt64
	for i := len(c.reads) - 1; i >= 0; i-- {
		shortfall[i] = shortfall[i+1]
		if r := c.reads[i]; !r.wrong(c.divisor) {
			shortfall[i] = min(shortfall[i], r.high-r.value)
		}
	}
	for _, r := range c.reads {
		if r.wrong(c.divisor) || !r.behind() {
			continue
		}
		later := sort.Search(len(c.reads), func(i int) bool { return c.reads[i].Invoke > r.Complete })
		belowOtherFinal := lost.last != nil && r.Invoke >= c.final && r.value < lost.shown
		r.stale = shortfall[later] < r.doneUp-r.value || belowOtherFinal
	}
}
