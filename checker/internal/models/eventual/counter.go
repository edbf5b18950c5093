package eventual

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
)

// Counters checks a history of counters.
func Counters(ctx context.Context, run *history.Run, budget court.Budget) (*model.Answer, *counts.Counter) {
	answer, total := model.NewAnswer(), &counts.Counter{}
	final := model.FinalBegins(run)
	answer.EachKey(ctx, run, budget, "counter", func(ctx context.Context, _ *court.Memory, key string, operations []*history.Operation) (model.Confirmed, error) {
		answer.Decided(model.Polynomial, "final reads must return the sum of the increments", key)
		c := counter{found: model.Evident{Key: key}}
		err := c.index(operations, total)
		if err == nil {
			err = c.checkFinal(ctx, c.checkBounds(), final, total)
		}
		return c.found.Confirmed(), err
	})
	return answer, total
}

// A counter is the history of one key.
type counter struct {
	adds, reads []*history.Operation // by invocation, without failed adds and unsuccessful reads
	reach       []span               // the least and greatest sum of the first i adds
	settled     time.Duration        // when the last acknowledged add completed
	found       model.Evident
}

// A span is a closed range of sums.
type span struct{ least, most int64 }

func (s span) with(amount int64) span { return span{s.least + min(amount, 0), s.most + max(amount, 0)} }

func (s span) String() string {
	if s.least == s.most {
		return fmt.Sprint(s.least)
	}
	return fmt.Sprintf("%d to %d", s.least, s.most)
}

// value is what a read returned; a counter that was not found is 0.
func value(read *history.Operation) int64 {
	if read.Output.Len() == 0 {
		return 0
	}
	return read.Output.At(0)
}

func (c *counter) index(operations []*history.Operation, total *counts.Counter) error {
	const limit = math.MaxInt64 / 4
	c.reach, c.settled = []span{{}}, -1
	for _, o := range operations {
		if o.Kind == history.Read && o.Outcome == history.OK {
			c.reads = append(c.reads, o)
		}
		if o.Kind != history.Increment || o.Outcome == history.Fail {
			continue
		}
		amount := o.Input.At(0)
		reach := c.reach[len(c.adds)].with(amount)
		if max(amount, reach.most) > limit || min(amount, reach.least) < -limit {
			return court.Reason("the increments are too large to sum in 64 bits")
		}
		c.adds, c.reach = append(c.adds, o), append(c.reach, reach)
		if o.Outcome == history.OK {
			c.settled = max(c.settled, o.Complete)
			total.Acknowledged += amount
			total.FinalLeast += amount
			total.FinalMost += amount
		} else {
			total.Unknown += amount
			total.FinalLeast += min(amount, 0)
			total.FinalMost += max(amount, 0)
		}
	}
	return nil
}

// invoked counts the adds that were invoked before a read completed.
func (c *counter) invoked(read *history.Operation) int {
	return sort.Search(len(c.adds), func(i int) bool { return c.adds[i].Invoke > read.Complete })
}

// checkBounds reports the reads that no staleness explains, and returns the others.
func (c *counter) checkBounds() (plausible []*history.Operation) {
	for _, read := range c.reads {
		n := c.invoked(read)
		if reach := c.reach[n]; value(read) < reach.least || value(read) > reach.most {
			c.wrong(read, n, fmt.Sprintf("the increments invoked by then allow only %s", reach))
		} else {
			plausible = append(plausible, read)
		}
	}
	return plausible
}

func (c *counter) wrong(read *history.Operation, adds int, why string) {
	c.found.Add(anomaly.WrongCount, nil, func(t sentence.Teller) string {
		return fmt.Sprintf("p%d read %s = %d%s%s, but %s", read.Process, t.Name(history.Increment), value(read), sentence.Through(read), t.When(read, read.Complete), why)
	}, append([]*history.Operation{read}, c.adds[:min(adds, model.MaxWitness)]...)...)
}

// checkFinal compares the final reads with the increments. If no read is marked as final, each
// process's last read after the last increment can show convergence, but cannot refute it.
func (c *counter) checkFinal(ctx context.Context, reads []*history.Operation, final time.Duration, total *counts.Counter) error {
	if final == model.CutOff {
		return errNoFinalRead
	}
	last := map[int]*history.Operation{}
	for _, read := range reads {
		last[read.Process] = read
	}
	marked, checked, sums := final != history.Never, false, map[[2]int][]span{}
	var lost int64
	for _, read := range reads {
		if marked && read.Invoke < final || !marked && (last[read.Process] != read || read.Invoke <= c.settled) {
			continue
		}
		checked = checked || read.Invoke > c.settled
		adds := c.adds[:c.invoked(read)]
		var certain int64
		var optional []int64
		for _, add := range adds {
			if model.Returns(add) < read.Invoke {
				certain += add.Input.At(0)
			} else {
				optional = append(optional, add.Input.At(0))
			}
		}
		id := [2]int{len(adds), len(optional)}
		if sums[id] == nil {
			var err error
			if sums[id], err = subsetSums(ctx, optional); err != nil {
				return err
			}
		}
		possible, rest := sums[id], value(read)-certain
		if slices.ContainsFunc(possible, func(s span) bool { return s.least <= rest && rest <= s.most }) {
			continue
		}
		why := fmt.Sprintf("the acknowledged increments sum to %d", certain)
		if len(optional) > 0 {
			why += fmt.Sprintf(", and no subset of the %s with unknown effect makes up the difference", sentence.Several(len(optional), "increment"))
		}
		if !marked {
			return court.Reason(fmt.Sprintf("p%d last read %d, but %s; the read is not marked :final?, so it may only be stale", read.Process, value(read), why))
		}
		c.wrong(read, len(adds), "this is a final read, and "+why)
		if c.reach[len(c.adds)].least == 0 && -rest > lost { // the counter only grows
			total.LostLeast += -rest - lost
			total.LostMost = total.LostLeast + total.Unknown
			lost = -rest
		}
	}
	if !checked && len(c.found.Confirmed().Candidates) == 0 {
		return court.Reason("no final read succeeded after the last increment, so increments may or may not be lost")
	}
	return nil
}

// maxSpans bounds the memory of subsetSums.
const maxSpans = 1 << 20

// subsetSums returns the sums of all subsets as disjoint ascending ranges.
func subsetSums(ctx context.Context, amounts []int64) ([]span, error) {
	slices.SortFunc(amounts, func(a, b int64) int { return cmp.Compare(max(a, -a), max(b, -b)) }) // small ones merge ranges early
	sums := []span{{}}
	for _, amount := range amounts {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if len(sums) > maxSpans {
			return nil, court.Reason("the increments with unknown outcome have too many possible sums; use smaller increments")
		}
		all := slices.Clone(sums)
		for _, s := range sums {
			all = append(all, span{s.least + amount, s.most + amount})
		}
		slices.SortFunc(all, func(a, b span) int { return cmp.Compare(a.least, b.least) })
		sums = all[:1]
		for _, s := range all[1:] {
			if top := &sums[len(sums)-1]; s.least <= top.most+1 {
				top.most = max(top.most, s.most)
			} else {
				sums = append(sums, s)
			}
		}
	}
	return sums, nil
}
