package checker

import (
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestNamesOfLossesAndSplitBrains(t *testing.T) {
	const (
		two         = "p1 n1 write x 1 [1,2] ok; p1 n1 write x 2 [3,4] ok;"
		missed      = two + "p2 n2 read x -> 1 [5,6] ok;"
		overwritten = missed + "p1 n1 write x 3 [7,8] ok; final 9; p2 n2 read x -> 3 [9,10] ok"
		undeleted   = "p1 n1 write x 1 [1,2] ok; p1 n1 delete x [3,4] ok; final 9; p2 n2 read x -> 1 [9,10] ok;"
		refusal     = two + "p2 n2 cas x 2 3 [5,6] fail; p1 n1 read x -> 2 [7,8] ok"
		chains      = "p1 n1 write x 1 [1,2] ok; p1 n1 cas x 1 2 [3,6] ok; p2 n2 write x 9 [4,5] ok; p1 n1 cas x 2 3 [7,8] ok"
		increments  = "p1 n1 increment c 1 [1,2] ok; p1 n1 increment c 1 [3,4] ok; p1 n1 increment c 1 [7,8] ok; final 9; p2 n2 read c -> 2 [9,10] ok;"
		stale, lost = "stale read", "lost commit"
		resurrected = "value resurrected"
	)
	expect := func(names ...string) history.Claim { return history.Claim{Expect: names} }
	noResurrection := history.Claim{Expect: []string{lost}, Forbid: []string{resurrected}}
	for name, c := range map[string]struct {
		history string
		model   Model
		claim   history.Claim
		passes  bool
		stale   int
		names   []string
	}{
		"lost for good":            {missed + "final 9; p2 n2 read x -> 1 [9,10] ok", Register, expect(), false, 0, []string{lost}},
		"overwritten, if lost":     {overwritten, Register, expect(lost), true, 0, []string{lost}},
		"overwritten, if stale":    {overwritten, Register, expect(stale), true, 1, []string{stale}},
		"shown later":              {missed + "p2 n2 read x -> 2 [7,8] ok", Register, expect(lost), false, 1, []string{stale}},
		"undeleted":                {undeleted, Register, expect(lost), true, 0, []string{resurrected}},
		"undeleted, and forbidden": {undeleted, Register, noResurrection, false, 0, []string{resurrected}},
		"undeleted behind a write": {undeleted + "p1 n1 write x 2 [5,6] ok", Register, noResurrection, false, 0, []string{lost, resurrected}},
		"refusal":                  {refusal, Register, expect(stale), true, 1, []string{stale}},
		"refusal, old claim":       {refusal, Register, expect("disorder"), true, 0, []string{"disorder"}},
		"refusal is no loss":       {refusal, Register, expect(lost), false, 1, []string{stale}},
		"two primaries":            {chains, Register, expect(stale, lost), true, 0, []string{lost}},
		"two primaries, old claim": {chains, Register, expect(resurrected), true, 0, []string{resurrected}},
		"lost increment":           {increments + "p2 n2 read c -> 1 [5,6] ok", Counter, expect(lost), true, 0, []string{lost}},
		"lost and late increments": {increments + "p2 n2 read c -> 0 [5,6] ok", Counter, expect(lost), false, 1, []string{lost, stale}},
	} {
		t.Run(name, func(t *testing.T) {
			run := bare(t, c.history)
			run.Manifest.Claim = c.claim
			result := checkWithWitnesses(t, run, c.model)
			var names []string
			for _, v := range result.Violations {
				names = append(names, string(v.Anomaly))
			}
			slices.Sort(names)
			if (result.AsClaimed == AsClaimed) != c.passes || result.StaleReads.Certain != c.stale || !slices.Equal(slices.Compact(names), c.names) {
				t.Errorf("%s with %s stale reads and %q: %s", result.AsClaimed, result.StaleReads, names, explanation(result))
			}
		})
	}
}
