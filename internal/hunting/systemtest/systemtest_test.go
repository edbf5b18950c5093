package systemtest

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
)

func TestAdviceNamesFieldsOfSystem(t *testing.T) {
	for want, result := range map[string]checker.Result{
		"System.Timeouts.Recovery": {AsClaimed: checker.NotAsClaimed, Violations: []anomaly.Violation{{Anomaly: anomaly.NoRecovery}}},
		"System.Timeouts.Settle":   {AsClaimed: checker.Undecided, Statistics: statistics.Statistics{Settling: -1}},
		"rashomontest.Definite":    {AsClaimed: checker.Undecided, Verdict: checker.Unknown, KeysUnknown: 1},
		"Node.Data":                {AsClaimed: checker.AsClaimed, NotTested: counts.NotTested{counts.Unreached("powerloss")}},
	} {
		if got := Advice(history.Claim{}, result); len(got) != 1 || !strings.Contains(got[0].Text, want) {
			t.Errorf("got %q, want one row with %s", got, want)
		}
	}
}

func TestAdviceIgnoresTheWordsOfAViolation(t *testing.T) {
	crash := anomaly.Violation{Anomaly: anomaly.LogPattern, Sentence: "n1 logged: raise --recovery-timeout"}
	if got := Advice(history.Claim{}, checker.Result{AsClaimed: checker.NotAsClaimed, Violations: []anomaly.Violation{crash}}); got != nil {
		t.Errorf("got %q", got)
	}
}
