package raft

import (
	"slices"
	"testing"
	"time"
)

func TestExpiryIsNotProposedWhilePending(t *testing.T) {
	proposed, start := proposedExpiries{}, time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, step := range []struct {
		at        time.Duration
		due, want []string
	}{
		{0, []string{"a"}, []string{"a"}},
		{expiryInterval, []string{"a", "b"}, []string{"b"}},
		{expiryRetry, []string{"a", "b"}, []string{"a"}},
	} {
		if got := proposed.add(step.due, start.Add(step.at)); !slices.Equal(got, step.want) {
			t.Errorf("at %v: proposed %q, want %q", step.at, got, step.want)
		}
	}
}
