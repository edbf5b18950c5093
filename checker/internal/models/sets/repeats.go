package sets

import (
	"fmt"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// only returns the first occurrences of some elements in what a read returned.
func only(read history.Value, elements []int64) history.Value {
	kept := xslices.Distinct(xslices.Filter(read.Ints(), func(number int64) bool { return slices.Contains(elements, number) }))
	return history.Ints(kept...)
}

// Repeats looks for reads that returned an element more often than it was added. That is a violation unless a guarantee
// is about them, and so is any repetition if the claim forbids it. For a stored trial that did not promise either, the
// result is a note instead.
func Repeats(run *history.Run, answer *model.Answer) (notes []string) {
	claim := policy.Of(run.Manifest.Claim)
	forbidden := claim.Forbids(anomaly.DuplicateElements)
	if !forbidden && claim.Needs(guarantee.LateEffects) {
		return nil
	}
	fails := forbidden || !run.IsTrial() || run.Manifest.Defaults.Has(defaults.WholeData)
	adds := sync.OnceValue(func() map[member]int { return countAdds(run) })
	var first string
	var sorted []int64
	reads := 0
	for o := range run.History.Each() {
		if o.Kind != history.ReadAll || o.Outcome != history.OK {
			continue
		}
		sorted = append(sorted[:0], o.Output.Ints()...)
		slices.Sort(sorted)
		copies := 1
		for i := 1; i < len(sorted); i++ {
			if sorted[i] != sorted[i-1] {
				copies = 1
				continue
			}
			copies++
			if !forbidden && copies <= adds()[member{o.Key, sorted[i]}] {
				continue
			}
			reads++
			if reads == 1 {
				first = fmt.Sprintf("p%d's read of %s returned %d", o.Process, sentence.Teller{Run: run, Key: o.Key}.Name(o.Kind), sorted[i])
			}
			if fails && reads <= model.PerKey {
				addDuplicate(run, answer, o, sorted[i])
			}
			break
		}
	}
	if reads == 0 || fails {
		return nil
	}
	return []string{fmt.Sprintf(`Duplicate elements in %s: %s twice.`, sentence.Several(reads, "read"), first)}
}

// A member is an element of one set.
type member struct {
	key     string
	element int64
}

// countAdds counts the adds that may have taken effect.
func countAdds(run *history.Run) map[member]int {
	adds := map[member]int{}
	for o := range run.History.Each() {
		if o.Kind == history.Add && o.Outcome != history.Fail {
			adds[member{o.Key, o.Input.At(0)}]++
		}
	}
	return adds
}

func addDuplicate(run *history.Run, answer *model.Answer, read *history.Operation, element int64) {
	copies := xslices.Filter(read.Output.Ints(), func(number int64) bool { return number == element })
	text := func(t sentence.Teller) string {
		return fmt.Sprintf("%s, and the result has that element %d times", t.Dated(read), len(copies))
	}
	found := model.Evident{Key: read.Key}
	shown := found.Abridged(read, func(history.Value) history.Value { return history.Ints(copies...) })
	found.Add(anomaly.DuplicateElements, []int64{element}, text, shown)
	if !slices.ContainsFunc(answer.Violations, func(v anomaly.Violation) bool { return v.Key == read.Key }) {
		answer.KeysInvalid++
	}
	answer.First = min(answer.First, read.Complete)
	v := found.Confirmed().Candidates[0].Violation(run, nil)
	if claim := policy.Of(run.Manifest.Claim); !claim.Forbids(v.Anomaly) && !claim.Allows(v.Anomaly) {
		v.Sentence += " " + policy.Allow(v.Anomaly).Advice(run.Manifest)
	}
	answer.Violations = append(answer.Violations, v)
}
