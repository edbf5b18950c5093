package counters

import (
	"context"
	"maps"
	"math/big"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// mostSums bounds the sums of subsets of the increments that impossibleReads keeps.
const mostSums = 1 << 22

const errSums = court.Reason("the allowed anomalies may hide a wrong count, and the increments have too many different sums to rule it out; use smaller amounts")

// review makes the violations of a counter fit for a claim that allows some anomalies. Bounds alone
// miss a read that is no sum of increments, and a search alone cannot tell it from a stale read.
func (c *Counter) review(ctx context.Context, memory *court.Memory, claim policy.Policy, found model.Confirmed, operations []*history.Operation) (model.Confirmed, error) {
	shows := func(name anomaly.Name) bool {
		return slices.ContainsFunc(found.Candidates, func(f model.Candidate) bool { return f.Anomaly == name })
	}
	if len(found.Candidates) == 0 || slices.ContainsFunc(found.Candidates, func(f model.Candidate) bool { return !claim.Allows(f.Anomaly) && f.Anomaly != anomaly.Disorder }) ||
		!claim.Allows(anomaly.StaleRead) && !claim.Allows(anomaly.WrongCount) && !claim.Allows(anomaly.LostCommit) ||
		!slices.ContainsFunc(c.additions, func(a *addition) bool { return a.amount != c.divisor }) {
		return found, nil
	}
	impossible, err := c.impossibleReads(ctx)
	if err != nil {
		return found, err
	}
	if len(impossible) > 0 {
		found.Candidates = slices.DeleteFunc(found.Candidates, func(f model.Candidate) bool { return f.Anomaly == anomaly.Disorder })
		if !shows(anomaly.WrongCount) {
			found.Candidates, found.First = append(found.Candidates, c.noSum(impossible[0])), min(found.First, impossible[0].Complete)
		}
		if claim.Allows(anomaly.WrongCount) && !claim.Allows(anomaly.StaleRead) && !shows(anomaly.LostCommit) {
			var rest model.Confirmed
			rest, err = c.without(ctx, memory, impossible, operations)
			found.Candidates = append(found.Candidates, rest.Candidates...)
		}
	}
	for i := range found.Candidates {
		if f := &found.Candidates[i]; f.Anomaly == anomaly.Disorder && !claim.Allows(anomaly.Disorder) {
			f.Anomaly = claim.Either(anomaly.StaleRead, anomaly.LostCommit) // every read is a sum, so one of them missed an increment
		}
	}
	return found, err
}

// without checks the counter again without some reads.
func (c *Counter) without(ctx context.Context, memory *court.Memory, reads []*reading, operations []*history.Operation) (model.Confirmed, error) {
	dropped := xslices.Set(reads, func(r *reading) *history.Operation { return r.Operation })
	rest, err := newCounter(c.key, c.final, slices.DeleteFunc(slices.Clone(operations), func(o *history.Operation) bool { return dropped[o] }))
	if err != nil {
		return model.Confirmed{}, err
	}
	rest.end = c.end
	return rest.decide(ctx, memory, "", model.NewAnswer(), &counts.Counter{})
}

// impossibleReads returns the reads that are no sum of increments invoked before they completed.
func (c *Counter) impossibleReads(ctx context.Context) (impossible []*reading, err error) {
	// Counted from the least sum and in units of the divisor, all amounts are positive. The sums are
	// bits if that is small enough, and a set otherwise.
	dense, bits, set := c.sum/c.divisor < mostSums, big.NewInt(1), map[int64]bool{0: true}
	next, least := c.additions, int64(0)
	for _, r := range c.readsByCompletion() {
		for ; len(next) > 0 && next[0].call <= r.Complete; next = next[1:] {
			units := max(next[0].amount, -next[0].amount) / c.divisor
			least += min(0, next[0].amount)
			if dense {
				bits.Or(bits, new(big.Int).Lsh(bits, uint(units)))
			} else {
				for _, sum := range slices.Collect(maps.Keys(set)) {
					set[sum+units] = true
				}
			}
			if len(set) > mostSums {
				return nil, errSums
			}
			if err := ctx.Err(); err != nil {
				return nil, err
			}
		}
		if units := (r.value - least) / c.divisor; r.wrong(c.divisor) || dense && bits.Bit(int(units)) == 0 || !dense && !set[units] {
			impossible = append(impossible, r)
		}
	}
	return impossible, nil
}

// noSum explains one of impossibleReads.
func (c *Counter) noSum(r *reading) model.Candidate {
	told := []*history.Operation{r.Operation}
	for _, a := range c.additions {
		if a.call <= r.Complete {
			told = append(told, a.Operation)
		}
	}
	return model.Candidate{
		Anomaly: anomaly.WrongCount, Key: c.key, Told: told, Witness: model.Witness(told), During: sentence.SpanOf(r.Operation),
		Text: func(t sentence.Teller) string {
			return c.did(r) + t.When(r.Operation, r.Complete) + ", but no subset of the increments invoked by then has that sum"
		},
	}
}
