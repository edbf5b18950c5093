// Package eventually is how tests wait for what real processes and containers do.
package eventually

import (
	"testing"
	"time"
)

// patience is for what takes seconds at most, on a machine that runs much else.
const patience = 2 * time.Minute

// Holds polls until something holds, and ends the test if it does not within two minutes.
func Holds(t testing.TB, what string, holds func() bool) {
	t.Helper()
	ticker := time.NewTicker(2 * time.Millisecond)
	defer ticker.Stop()
	for end := time.Now().Add(patience); !holds(); <-ticker.C {
		if time.Now().After(end) {
			t.Fatalf("still not after %v: %s", patience, what)
		}
	}
}
