package shrink

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestNoRecoveryNeedsLateOperations(t *testing.T) {
	original := &history.Run{Events: []history.Event{
		{Type: history.PhaseBegins, Phase: history.Recovery, Time: 10 * time.Second},
		{Type: history.PhaseBegins, Phase: history.Final, Time: 70 * time.Second},
	}}
	at := func(seconds time.Duration, kind history.Kind) history.Operation {
		return history.Operation{Kind: kind, Invoke: seconds * time.Second}
	}
	for name, test := range map[string]struct {
		operations []history.Operation
		want       bool
	}{
		"late":            {[]history.Operation{at(1, history.Write), at(11, history.Read), at(60, history.Read)}, true},
		"first attempt":   {[]history.Operation{at(1, history.Read), at(60, history.Read)}, false},
		"early":           {[]history.Operation{at(1, history.Read), at(11, history.Read)}, false},
		"one kind early":  {[]history.Operation{at(11, history.Read), at(60, history.Write)}, false},
		"only final ones": {[]history.Operation{at(1, history.Read), at(71, history.Read)}, false},
	} {
		candidate := withOperations(original, test.operations)
		if got := outlastsRecovery(candidate, original); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
		s := session{finding: &Finding{Run: original, Violation: anomaly.Violation{Anomaly: anomaly.NoRecovery}}}
		if !test.want && (s.violates(t.Context(), candidate) || s.attempts > 0) {
			t.Errorf("%s: the candidate was run", name)
		}
	}
}
