package shrink

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Delta debugging needs dozens of attempts to get from thousands of operations to a few. Focusing often needs one: it keeps only
// what was done close to the moments that mattered in the best candidate's replay, and at the same times.

// reaches are the distances from those moments within which a focused candidate keeps operations.
var reaches = []time.Duration{10 * time.Millisecond, 100 * time.Millisecond, time.Second}

// focus tries the focused candidates until none of them violates.
func (s *search) focus() {
	for s.violationOf != nil && s.ctx.Err() == nil {
		v, known := s.violationOf(s.best)
		if !known {
			return
		}
		candidates := focused(s.best, v, nil)
		if s.take(len(candidates), func(i int) *history.Run { return candidates[i] }) < 0 {
			return
		}
	}
}

// focused returns candidates that have at most half of the operations or faults of a run, the smallest first. The moments that
// matter are those of the witness, of the faults next to it, and the given ones.
func focused(run *history.Run, v anomaly.Violation, moments []time.Duration) (candidates []*history.Run) {
	end := v.At()
	if end == 0 {
		return nil
	}
	proof := witness(run, v)
	moments = append(slices.Clone(moments), xslices.Map(proof, func(o history.Operation) time.Duration { return o.Invoke })...)
	if len(moments) == 0 {
		moments = append(moments, end)
	}
	adjacent := adjacentFaults(run, moments)
	for _, number := range adjacent {
		moments = append(moments, injection(run, number).Time)
	}
	from := extentOf(run)
	var sizes []extent
	for _, reach := range reaches {
		near := withOperations(run, xslices.Filter(run.History.Operations, func(o history.Operation) bool {
			return slices.ContainsFunc(moments, func(at time.Duration) bool { return (o.Invoke - at).Abs() <= reach })
		}))
		for _, numbers := range [][]int{adjacent, faults(run)} {
			candidate := until(end, withFaults(near, numbers))
			to := extentOf(candidate)
			if smaller := 2*to.operations < from.operations || 2*to.faults < from.faults; smaller && !slices.Contains(sizes, to) {
				candidates, sizes = append(candidates, candidate), append(sizes, to)
			}
		}
	}
	return candidates
}

// adjacentFaults returns the faults that are in force at one of the moments, the first that begins between them, and the last
// that begins before they are over.
func adjacentFaults(run *history.Run, moments []time.Duration) (numbers []int) {
	earliest, latest := slices.Min(moments), slices.Max(moments)
	begun := xslices.Filter(faults(run), func(number int) bool { return injection(run, number).Time <= latest })
	first := slices.IndexFunc(begun, func(number int) bool { return injection(run, number).Time >= earliest })
	for i, number := range begun {
		began, healed := injection(run, number).Time, healing(run, number)
		if i == first || i == len(begun)-1 || slices.ContainsFunc(moments, func(at time.Duration) bool { return began <= at && at <= healed }) {
			numbers = append(numbers, number)
		}
	}
	return numbers
}
