package comparison

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker"
)

// A vacuous run proves no less what it proves.
func TestComparisonVerdicts(t *testing.T) {
	s := System{Runs: []Judged{{Verdict: checker.Invalid, Vacuous: true}, {Verdict: checker.Valid, Vacuous: true}, {Verdict: checker.Invalid, Vacuous: true}}}
	if diff := cmp.Diff("INCONCLUSIVE, VACUOUS × 2\nVACUOUS × 1", verdicts(s)); diff != "" {
		t.Error(diff)
	}
}
