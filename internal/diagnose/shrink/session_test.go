package shrink

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
)

// Run directories of unreliable candidates do not pile up, but the best one's is never lost.
func TestOnlyUsefulOutcomesAreKept(t *testing.T) {
	violation := anomaly.Violation{Anomaly: anomaly.StaleRead}
	s := session{finding: &Finding{Run: &history.Run{}, Violation: violation}, outcomes: map[*history.Run]*pool.Outcome{}}
	candidate := &history.Run{}
	stale := pool.Outcome{Result: checker.Result{Verdict: checker.Invalid, Violations: []anomaly.Violation{violation}}}
	if !s.record(candidate, stale) || len(s.outcomes) != 1 {
		t.Fatalf("%d outcomes are kept after a violation, want 1", len(s.outcomes))
	}
	if s.record(candidate, pool.Outcome{}) || len(s.outcomes) != 0 {
		t.Errorf("%d outcomes are kept after a pass, want 0", len(s.outcomes))
	}
	s.record(candidate, stale)
	s.better(candidate)
	if s.record(candidate, pool.Outcome{}) || s.outcomes[candidate] == nil {
		t.Error("the best candidate lost its violating outcome")
	}
}

// A search must not move from one violation to a different one.
func TestSameKind(t *testing.T) {
	logged := func(text string) anomaly.Violation {
		return anomaly.Violation{Anomaly: anomaly.LogPattern, Sentence: text}
	}
	for _, c := range []struct {
		a, b anomaly.Violation
		want bool
	}{
		{anomaly.Violation{Anomaly: anomaly.StaleRead, Key: "k1", Sentence: "p1 read"}, anomaly.Violation{Anomaly: anomaly.StaleRead, Key: "k2", Sentence: "p2 saw"}, true},
		{anomaly.Violation{Anomaly: anomaly.StaleRead}, anomaly.Violation{Anomaly: anomaly.LostCommit}, false},
		{anomaly.Violation{Anomaly: anomaly.Disorder, Part: "notes are short"}, anomaly.Violation{Anomaly: anomaly.Disorder, Part: "notes are seen"}, false},
		{logged("n1 logged: panic: index 7 of 3"), logged("n3 logged: panic: index 12 of 3"), true},
		{logged("n1 logged: fault at 0xc0000b4"), logged("n1 logged: fault at 0x7fe01"), true},
		{logged("n1 logged: panic: index 7 of 3"), logged("n1 logged: panic: closed"), false},
	} {
		if got := sameKind(c.a, c.b); got != c.want {
			t.Errorf("sameKind(%+v, %+v) = %t", c.a, c.b, got)
		}
	}
}
