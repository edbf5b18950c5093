package harness_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

// The store serves 50 requests per second, also for clients that have given up. Their retries
// alone keep its queue longer than their timeout.
func TestOverloadedSystemRecovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var idle time.Time // when the queue will be empty
		s := &store{}
		s.around = func(ctx context.Context, _, _ string, do func()) error {
			mu.Lock()
			if now := time.Now(); now.After(idle) {
				idle = now
			}
			idle = idle.Add(20 * time.Millisecond)
			wait := time.Until(idle)
			mu.Unlock()
			select {
			case <-time.After(wait):
				do()
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		recorded, result := run(t, s, func(trial *harness.Trial) {
			trial.Concurrency, trial.Rate, trial.Timeout = 80, 400, time.Second
			trial.Timeouts.Recovery = time.Minute
		})
		if len(result.Violations) > 0 || slices.ContainsFunc(recorded.Events, func(e history.Event) bool { return e.Type == history.Unserved }) {
			t.Errorf("the store did not recover: %v", result.Violations)
		}
	})
}
