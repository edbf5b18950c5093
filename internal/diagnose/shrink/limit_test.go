package shrink

import (
	"errors"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/worker/pool"
)

// The worker never answers, and exits when the pool dismisses it.
func TestTheLimitStopsARunningAttempt(t *testing.T) {
	finding := &Finding{Run: recorded()}
	worker := pool.Binary{Path: "/bin/sh", Arguments: []string{"-c", "cat >/dev/null"}}
	result, err := finding.Shrink(t.Context(), worker, Options{For: 50 * time.Millisecond, Parent: t.TempDir()})
	if !errors.Is(err, ErrNotReproduced) || !result.TimedOut || result.Attempts != 0 {
		t.Errorf("got %v after %d attempts; timed out: %t", err, result.Attempts, result.TimedOut)
	}
}
