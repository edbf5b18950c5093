package comparison

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker"
)

func TestComparisonVerdicts(t *testing.T) {
	s := System{Runs: []Judged{
		{Verdict: checker.Invalid, AsClaimed: checker.AsClaimed}, {Verdict: checker.Valid, AsClaimed: checker.AsClaimed},
		{Verdict: checker.Valid, Vacuous: true, AsClaimed: checker.Undecided}, {Verdict: checker.Invalid, Vacuous: true, AsClaimed: checker.NotAsClaimed},
	}}
	if diff := cmp.Diff("FAIL × 1\nINCONCLUSIVE × 1\nPASS × 2", verdicts(s)); diff != "" {
		t.Error(diff)
	}
}
