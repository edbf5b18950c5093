package concurrently

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// A slow call must not shift the later ones, as a sleep between the calls would.
func TestEveryKeepsItsPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3500*time.Millisecond)
		defer cancel()
		began := time.Now()
		var calls []time.Duration
		Every(ctx, time.Second, func() {
			calls = append(calls, time.Since(began))
			time.Sleep(300 * time.Millisecond)
		})
		if want := []time.Duration{time.Second, 2 * time.Second, 3 * time.Second}; !slices.Equal(calls, want) {
			t.Errorf("got calls at %v, want %v", calls, want)
		}
	})
}
