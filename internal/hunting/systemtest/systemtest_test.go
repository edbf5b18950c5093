package systemtest

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/results/summary"
)

func TestAdviceNamesFieldsOfSystem(t *testing.T) {
	for want, result := range map[string]checker.Result{
		"rashomontest.Definite": {AsClaimed: checker.Undecided, Verdict: checker.Unknown, KeysUnknown: 1},
		"Node.Data":             {AsClaimed: checker.AsClaimed, NotTested: counts.NotTested{counts.Unreached("powerloss")}},
	} {
		if got := Advice(result); len(got) != 1 || !strings.Contains(got[0].Text, want) {
			t.Errorf("got %q, want one row with %s", got, want)
		}
	}
}

func TestInGoNamesFieldsForOurFlagsOnly(t *testing.T) {
	got := InGo(summary.Summary{
		Reason:   "the wait (--settle-timeout) lasted 10 s",
		Sentence: "n1 logged: unknown flag --start-timeout. If it needs longer, raise --recovery-timeout, or --start-timeout.",
		Advice:   "If it needs longer, raise --settle-timeout.",
	}, true)
	want := summary.Summary{
		Reason:   "the wait (System.Timeouts.Settle) lasted 10 s",
		Sentence: "n1 logged: unknown flag --start-timeout. If it needs longer, raise System.Timeouts.Recovery, or System.Timeouts.Start.",
		Advice:   "If it needs longer, raise System.Timeouts.Settle.",
	}
	if got.Reason != want.Reason || got.Sentence != want.Sentence || got.Advice != want.Advice {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
