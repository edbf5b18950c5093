package checker

import (
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/trial"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

func TestPromisesDecideWhatIsUnexpected(t *testing.T) {
	result := Result{
		AsClaimed:  NotAsClaimed,
		Violations: []anomaly.Violation{{Anomaly: anomaly.StaleRead}, {Anomaly: anomaly.LostCommit}, {Anomaly: anomaly.Disorder}},
		Guarantees: []guarantees.Result{{Guarantee: "sequential", Verdict: guarantees.Broken}},
		Promises: Promises{
			{Name: "converges", Status: Broken, Named: true, Required: true},
			{Name: claims.Consistent, Status: Broken, Required: true, BrokenBy: []string{"disorder"}},
			{Name: claims.Kept, Status: Broken, Required: true, BrokenBy: []string{"lost commit"}},
		},
	}
	claim := history.Claim{Expect: []string{"disorder"}}
	if got := result.Unexpected(claim); !slices.Equal(got, []string{"lost commit", "disorder", `the guarantee "converges" is broken`}) {
		t.Errorf("with promises: got %q", got)
	}
	for name, promises := range map[string]Promises{"stored by an earlier release": nil, "failed by a custom workload": {counted(claims.Consistent, 1, "operation", "")}} {
		result.Promises = promises
		if got := result.Unexpected(claim); !slices.Equal(got, []string{"stale read", "lost commit", `the guarantee "sequential" is broken`}) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestDerivedPromisesKeepTheVerdict(t *testing.T) {
	for _, want := range []Conformance{AsClaimed, NotAsClaimed, Undecided} {
		for _, verdict := range []guarantees.Verdict{guarantees.Holds, guarantees.Broken, guarantees.Unknown, guarantees.NotJudged} {
			for _, violations := range [][]anomaly.Violation{nil, {{Anomaly: anomaly.LostCommit}}} {
				result := Result{Verdict: Invalid, AsClaimed: want, Violations: violations, Guarantees: []guarantees.Result{{Guarantee: "converges", Verdict: verdict}}}
				if promises := result.PromisesFor(history.Claim{}); promises.Conformance() != want {
					t.Errorf("got %+v, want promises that are %s", promises, want)
				}
			}
		}
	}
}

func TestAGapDoesNotHideWhyTheModelGaveUp(t *testing.T) {
	result, gaps := Result{Verdict: Unknown, Reason: "The history is malformed."}, trial.Gaps{Service: []string{"n1 never served."}}
	result.leave(gaps.All()...)
	run := &history.Run{}
	claim := policy.Of(run.Manifest.Claim)
	result.Promises = result.implicit(run, claim, dataCheck{}, gaps)
	result.AsClaimed = result.Promises.Conformance()
	if got, want := result.Why(), "The history is malformed. n1 never served"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
