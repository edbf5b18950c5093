package serving

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A demoted primary may answer every update with a conflict.
func TestConflictIsARefusal(t *testing.T) {
	for message, lapses := range map[string]bool{Conflict + "HTTP status 409": false, "HTTP status 500": true} {
		var tracker Tracker
		tracker.EndWarmUp(nil)
		for i, o := range []history.Operation{
			{Kind: history.Write, Outcome: history.OK},
			{Kind: history.Read, Outcome: history.OK},
			{Kind: history.Write, Outcome: history.Info, Error: message},
		} {
			o.Node, o.Invoke, o.Complete = "n1", time.Duration(10*i+1), time.Duration(10*i+2)
			class, _ := ClassOf(&o, nil)
			tracker.Observe(&o, class, ReplyTo(&o, time.Second))
		}
		if _, found := tracker.Lapse("n1", 5); found != lapses {
			t.Errorf("%s: got a lapse: %t, want %t", message, found, lapses)
		}
	}
}
