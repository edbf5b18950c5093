package observer

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A key that seems stale is no longer written, which would hide that its writes hang.
func TestWritesThatTimeOutDoNotMakeAKeyStale(t *testing.T) {
	var keys staleKeys
	now := time.Duration(0)
	observe := func(o history.Operation) {
		now += time.Second
		o.Node, o.Key, o.Invoke, o.Complete = "n1", "k", now, now+1
		keys.observe(&o)
	}
	for value := range int64(3 * maxCandidates) {
		observe(history.Operation{Kind: history.Write, Input: history.Ints(value), Outcome: history.Info})
		observe(history.Operation{Kind: history.Read, Output: history.Ints(0), Outcome: history.OK})
	}
	if keys.has("n1", "k") {
		t.Error("the value of a write with an unknown outcome counts as stale")
	}
	observe(history.Operation{Kind: history.Write, Input: history.Ints(-1), Outcome: history.OK})
	observe(history.Operation{Kind: history.Read, Output: history.Ints(-2), Outcome: history.OK})
	if !keys.has("n1", "k") {
		t.Error("another value than the acknowledged one does not count as stale")
	}
}
