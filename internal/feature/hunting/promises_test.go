package hunting

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

func TestHuntAddsUpEvidence(t *testing.T) {
	held := checker.Promise{Name: "converges", Status: checker.Held, Required: true, Evidence: 5}
	oneNode := checker.Promise{Name: "converges", Status: checker.NotChecked, Required: true, Unexercised: true}
	outOfTime := checker.Promise{Name: "converges", Status: checker.NotChecked, Required: true}
	tolerated := checker.Promise{Name: "converges", Status: checker.Broken, Detail: "n2 lacks 1"}
	for name, c := range map[string]struct {
		trials   []checker.Promise
		want     checker.Conformance
		evidence int
		warns    string
	}{
		"another trial makes up for it": {[]checker.Promise{oneNode, held, oneNode, held}, checker.AsClaimed, 10, ""},
		"never exercised":               {[]checker.Promise{oneNode, oneNode}, checker.Undecided, 0, ""},
		"a violation may be hidden":     {[]checker.Promise{held, outOfTime}, checker.Undecided, 5, ""},
		"a warning stays":               {[]checker.Promise{held, tolerated, held}, checker.AsClaimed, 0, "in 1 trial, first with seed 1: n2 lacks 1"},
	} {
		tally := newTally("store", 1, Options{})
		for seed, p := range c.trials {
			result := checker.Result{Promises: checker.Promises{p, {Name: "other", Status: checker.Held, Required: true}}}
			result.AsClaimed = result.Promises.Conformance()
			tally.Trials++
			tally.addCoverage(result)
			tally.promises.Add(uint64(seed), result.Promises)
		}
		r := tally.result()
		if r.Conformance() != c.want || r.Promises[0].Evidence != c.evidence || strings.Join(xslices.Map(r.warnings(), func(w warning) string { return w.text }), "") != c.warns {
			t.Errorf("%s: %s, %+v, %+v", name, r.Conformance(), r.Promises, r.warnings())
		}
	}
}
