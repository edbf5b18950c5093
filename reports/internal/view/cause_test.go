package view

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/runfiles"
)

func TestExplanationTextHasAllPartsOfTheWindow(t *testing.T) {
	const ms = time.Millisecond
	text := ExplanationText(runfiles.Explanation{
		Length: 10 * time.Second, SameTime: true, From: 900 * ms, To: 1100 * ms, Moments: []runfiles.Interval{{From: 3000 * ms, To: 3100 * ms}},
		Lines: []runfiles.SuspectLine{
			{Function: "kv.recover", File: "kv/kv.go", Line: 7, Node: "n1", Time: 3000 * ms, Failing: 1, Passing: 0.1},
			{Function: "kv.compact", File: "kv/kv.go", Line: 9, Node: "n1", Time: 950 * ms, Occasions: 2},
		},
	})
	text = strings.Join(strings.Fields(text), " ")
	for _, want := range []string{
		"only one at the time of the original's counts",
		"0.900 s to 1.100 s around the jump, and 3.000 s to 3.100 s for the first lines (3.0 % of the run)",
		"100% 10% kv.recover kv.go:7 n1 at 3.000 s kv.compact kv.go:9 n1 at 0.950 s, 2 times by the jump",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in %s", want, text)
		}
	}
}
