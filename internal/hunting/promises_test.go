package hunting

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
)

func TestHuntAddsUpEvidence(t *testing.T) {
	held := checker.Promise{Name: "converges", Status: checker.Held, Required: true, Evidence: 5}
	oneNode := checker.Promise{Name: "converges", Status: checker.NotChecked, Required: true, Unexercised: true}
	outOfTime := checker.Promise{Name: "converges", Status: checker.NotChecked, Required: true}
	fact := checker.Promise{Name: "converges", Status: checker.NotChecked, Unexercised: true}
	for name, c := range map[string]struct {
		trials   []checker.Promise
		want     checker.Conformance
		evidence int
	}{
		"another trial makes up for it": {[]checker.Promise{oneNode, held, oneNode, held}, checker.AsClaimed, 10},
		"never exercised":               {[]checker.Promise{oneNode, oneNode}, checker.Undecided, 0},
		"a violation may be hidden":     {[]checker.Promise{held, outOfTime}, checker.Undecided, 5},
		"ruled out in every trial":      {[]checker.Promise{fact, fact}, checker.AsClaimed, 0},
		"ruled out in only some":        {[]checker.Promise{fact, oneNode}, checker.Undecided, 0},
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
		if r.Conformance() != c.want || r.Promises[0].Evidence != c.evidence {
			t.Errorf("%s: %s, %+v", name, r.Conformance(), r.Promises)
		}
	}
}

func TestHuntNeedsEachNamedFaultAndSometimesAssertion(t *testing.T) {
	injected := checker.Promise{Name: claims.Happens("kill"), Family: "kill", Status: checker.Held, Required: true}
	missing := checker.Promise{Name: injected.Name, Family: "kill", Status: checker.NotChecked, Required: true, Unexercised: true, Detail: "No seed injected kill."}
	for name, c := range map[string]struct {
		hunts, injects, holds bool
		reason                string
	}{
		"all tested":           {hunts: true, injects: true, holds: true},
		"no kill":              {hunts: true, holds: true, reason: "No seed injected kill"},
		"never sometimes":      {hunts: true, injects: true, reason: `"snapshot" held in no trial`},
		"not so in single run": {injects: true},
	} {
		tally := newTally("store", 1, Options{})
		tally.Trials, tally.hunts, tally.expected = 1, c.hunts, checker.Promises{missing}
		tally.sometimes["snapshot"] = c.holds
		tally.promises.Add(1, checker.Promises{{Name: claims.TestedEnough, Status: checker.Held, Required: true}})
		if c.injects {
			tally.promises.Add(2, checker.Promises{injected})
		}
		r := tally.result()
		if passed := r.Conformance() == checker.AsClaimed; passed != (c.reason == "") || !strings.Contains(r.reason(), c.reason) {
			t.Errorf("%s: %s: %s", name, r.Conformance(), r.reason())
		}
	}
}
