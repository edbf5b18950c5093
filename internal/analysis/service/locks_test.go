package service

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A lock that is merely held for long during the wait must not replace the one that is awaited.
func TestOnlyEarlierLocksAreAwaited(t *testing.T) {
	locks := NewLocks(time.Second)
	for key, granted := range map[string]time.Duration{"old": time.Second, "new": 20 * time.Second} {
		refused := granted + 2*time.Second
		locks.Observe(&history.Operation{Kind: history.Acquire, Key: key, Invoke: granted, Complete: granted, Outcome: history.OK})
		locks.Observe(&history.Operation{Kind: history.Acquire, Key: key, Invoke: refused, Complete: refused, Outcome: history.Fail})
	}
	wrongUntil10s := func(granted time.Duration) time.Duration { return max(10*time.Second-granted, 0) }
	for by, want := range map[time.Duration]string{0: "", 15 * time.Second: "old", time.Minute: "new"} {
		if got, _ := locks.Overdue(by, wrongUntil10s); got != want {
			t.Errorf("by %v: got %q, want %q", by, got, want)
		}
	}
}
