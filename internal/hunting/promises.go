package hunting

import (
	"maps"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/promises"
	"github.com/rashomon-io/rashomon/internal/results/summary"
)

// addPromises stores the totals, and describes those of the known findings.
func (r *Result) addPromises(totals promises.Tally) {
	r.Promises = totals.Promises()
	for _, total := range totals {
		mayHaveStoppedTooSoon := total.Status != checker.Broken && len(r.Unexpected) > 0
		if claims.IsKnown(total.Name) && !mayHaveStoppedTooSoon {
			r.known = append(r.known, summary.KnownRow(total.Promise, plural.Count(total.Trials, "trial")))
		}
	}
}

// sometimesPromises returns a hunt's promise for each sometimes assertion.
func (t *tally) sometimesPromises() checker.Promises {
	return xslices.Map(slices.Sorted(maps.Keys(t.sometimes)), func(name string) checker.Promise {
		p := checker.Promise{Name: claims.Sometimes(name), Status: checker.Held, Required: true}
		if !t.sometimes[name] {
			p.Status, p.Unexercised = checker.NotChecked, true
			p.Detail = `The sometimes assertion "` + name + `" held in no trial. Check it for a typo, or try more seeds.`
		}
		return p
	})
}

// whyUntested explains which required promises no trial has checked, or returns "".
func (r Result) whyUntested() string {
	reasons := xslices.FilterMap(r.Promises, func(p checker.Promise) (string, bool) {
		reason := strings.TrimSuffix(p.Detail, ".")
		if p.Named {
			reason = p.Name + " was never checked: " + reason
		}
		return reason, p.Required && p.Status == checker.NotChecked
	})
	const most = 3
	return strings.Join(plural.Abridge(xslices.Distinct(reasons), most), "; ")
}
