package sets

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/internal/record/defaults"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/verdict/policy"
)

// only returns the first occurrences of some elements in what a read returned.
func only(read history.Value, elements []int64) history.Value {
	kept := xslices.Distinct(xslices.Filter(read.Ints(), func(number int64) bool { return slices.Contains(elements, number) }))
	return history.Ints(kept...)
}

// Repeats looks for reads that returned an element more than once. That is a violation unless a guarantee
// is about them. For a stored trial that did not promise it, the result is a note instead.
func Repeats(run *history.Run, answer *model.Answer) (notes []string) {
	var first string
	claim := policy.Of(run.Manifest.Claim)
	promised := !run.IsTrial() || run.Manifest.Defaults.Has(defaults.WholeData)
	forbidden := claim.Forbids(anomaly.DuplicateElements) || promised && !claim.Needs(guarantee.LateEffects)
	var sorted []int64
	reads := 0
	for o := range run.History.Each() {
		if o.Kind != history.ReadAll || o.Outcome != history.OK {
			continue
		}
		sorted = append(sorted[:0], o.Output.Ints()...)
		slices.Sort(sorted)
		for i := 1; i < len(sorted); i++ {
			if sorted[i] != sorted[i-1] {
				continue
			}
			reads++
			if reads == 1 {
				first = fmt.Sprintf("p%d's read of %s returned %d", o.Process, sentence.Teller{Run: run, Key: o.Key}.Name(o.Kind), sorted[i])
			}
			if forbidden && reads <= model.PerKey {
				addDuplicate(run, answer, o, sorted[i])
			}
			break
		}
	}
	if reads == 0 || forbidden || claim.Needs(guarantee.LateEffects) {
		return nil
	}
	return []string{fmt.Sprintf(`Duplicate elements in %s: %s twice.`, sentence.Several(reads, "read"), first)}
}

func addDuplicate(run *history.Run, answer *model.Answer, read *history.Operation, element int64) {
	copies := xslices.Filter(read.Output.Ints(), func(number int64) bool { return number == element })
	text := func(t sentence.Teller) string {
		return fmt.Sprintf("%s, and the result has that element %d times", t.Dated(read), len(copies))
	}
	found := model.Evident{Key: read.Key}
	found.Add(anomaly.DuplicateElements, []int64{element}, text, found.Abridged(read, history.Ints(copies...)))
	if !slices.ContainsFunc(answer.Violations, func(v anomaly.Violation) bool { return v.Key == read.Key }) {
		answer.KeysInvalid++
	}
	answer.First = min(answer.First, read.Complete)
	v := found.Confirmed().Candidates[0].Violation(run)
	if claim := policy.Of(run.Manifest.Claim); !claim.Forbids(v.Anomaly) && !claim.Allows(v.Anomaly) {
		v.Sentence += " " + policy.Allow(v.Anomaly).Advice(run.Manifest)
	}
	answer.Violations = append(answer.Violations, v)
}
