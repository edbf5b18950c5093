package mix

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
)

// drawsFaults reports whether seeds choose their faults, or at least when those come.
func (m *Mix) drawsFaults() bool { return m.fixed.Nemesis == "" || len(m.request.words) > 0 }

// NamedFaults returns a promise for each fault that the user has named and that seeds may leave out, as it stands
// before any seed has injected it.
func (m *Mix) NamedFaults() (promises checker.Promises) {
	for _, family := range m.request.asked.Families() {
		if !family.Named || family.IfSupported {
			continue
		}
		words := xslices.Map(family.Variants, func(v requested.Variant) string { return v.Word })
		for _, text := range append(words, family.Name) {
			reason := "No seed injected " + text + ". Try more seeds, or remove it from the faults."
			if slices.Contains(m.request.skipped, family.Name) {
				reason = "No " + text + " fault can be injected in this world or cluster. Choose another, or remove it from the faults."
			}
			promises = append(promises, checker.Promise{
				Name: claims.Happens(text), Family: family.Name,
				Status: checker.NotChecked, Required: true, Unexercised: true, Detail: reason,
			})
		}
	}
	return promises
}

// Attribute returns the result of a seed with the promises that the user has made. Its trial took all its faults and
// its timing for the user's, although the seed has chosen some of them.
func (m *Mix) Attribute(result checker.Result) checker.Result {
	if !m.drawsFaults() || len(result.Promises) == 0 || result.Promises.Conformance() != result.AsClaimed {
		return result
	}
	named := xslices.Set(m.NamedFaults(), func(p checker.Promise) string { return p.Name })
	fixed := m.fixed
	choseTiming := !hasFixedTiming(fixed) && max(fixed.Duration, fixed.Recovery, fixed.Timeouts.Settle) == 0 && fixed.Operations == 0
	result.Promises = xslices.FilterMap(result.Promises, func(p checker.Promise) (checker.Promise, bool) {
		if p.FixedTiming && choseTiming {
			p.Required = true
			p.FixedTiming = false
		}
		return p, p.Family == "" || named[p.Name]
	})
	result.AsClaimed = result.Promises.Conformance()
	return result
}
