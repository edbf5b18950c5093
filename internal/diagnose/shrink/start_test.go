package shrink

import (
	"cmp"
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// searchFor runs a search with a time limit, in which each attempt takes a virtual second. It
// returns the result and the time that the search took.
func searchFor(t *testing.T, limit time.Duration, s Search, violations []anomaly.Violation) (smallest *history.Run, took time.Duration) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		violates, began := s.Violates, time.Now()
		s.Violates = func(ctx context.Context, run *history.Run) bool {
			time.Sleep(time.Second)
			return violates(ctx, run)
		}
		smallest, took = s.Run(ctx, recorded(), violations), time.Since(began)
	})
	return smallest, took
}

// has reports whether the run has operations with all of the values.
func has(run *history.Run, values ...int64) bool {
	for _, value := range values {
		if !slices.ContainsFunc(run.History.Operations, func(o history.Operation) bool { return o.Input.At(0) == value }) {
			return false
		}
	}
	return true
}

// witnessed returns a violation for each of the operations of recorded.
func witnessed(operations ...int) (violations []anomaly.Violation) {
	all := recorded().History.Operations
	for _, i := range operations {
		violations = append(violations, anomaly.Violation{Witness: all[i : i+1]})
	}
	return violations
}

// The third fault lasts from operation 77 to 92.
func TestWitnessFarFromFaultEdgesIsTriedFirst(t *testing.T) {
	first := firstCandidates(planned(recorded()), witnessed(77, 78, 79, 90, 91, 92, 85))[0]
	if len(first.History.Operations) != 1 || !has(first, 85) {
		t.Errorf("the first candidate has the operations %+v, want number 85", first.History.Operations)
	}
}

// In real time, three attempts are enough for a result, even if only the whole run violates.
func TestWholeRunIsTriedEarly(t *testing.T) {
	s := trying(func(run *history.Run) bool { return len(run.History.Operations) == 300 })
	s.Tries, s.Enough, s.Parallel = 3, 2, 1
	if smallest, _ := searchFor(t, 2500*time.Millisecond, s, witnessed(77, 78, 79, 90, 91, 92)); smallest == nil {
		t.Error("the search gave up")
	}
}

func TestSearchForAFirstCandidateUsesTheLimit(t *testing.T) {
	s := trying(func(run *history.Run) bool { return run.Manifest.Seed == 9 && has(run, 90) })
	s.Seeds = 2
	if smallest := s.Run(t.Context(), recorded(), nil); smallest != nil {
		t.Fatal("seed 9 was reached without a deadline")
	}
	if smallest, _ := searchFor(t, time.Hour, s, nil); smallest == nil {
		t.Error("the search gave up before seed 9")
	}
}

func TestSearchEndsEarlyOnlyAtAMinimum(t *testing.T) {
	const limit = 10 * time.Minute
	for _, c := range []struct {
		name       string
		violates   func(*history.Run) bool
		operations int
		early      bool
	}{
		{"two operations", func(run *history.Run) bool { return has(run, 10, 90) }, 2, true},
		{"three operations", func(run *history.Run) bool { return has(run, 10, 50, 90) }, 3, false},
		{"two operations under a distant seed", func(run *history.Run) bool {
			return has(run, 10, 50, 90) && run.Manifest.Seed == 0 || has(run, 10, 90) && run.Manifest.Seed == 7
		}, 2, true},
	} {
		s := trying(c.violates)
		s.Seeds = 2
		smallest, took := searchFor(t, limit, s, nil)
		if got := len(smallest.History.Operations); got != c.operations || (took < limit) != c.early {
			t.Errorf("%s: %d operations after %v", c.name, got, took)
		}
	}
}

func TestOddVariantsMoveFaultsAndKeepTheOrder(t *testing.T) {
	plan := planned(recorded())
	for n := 1; n < 40; n += 2 {
		variant := new(search).varied(plan, n)
		if variant.Manifest.Seed != plan.Manifest.Seed || extentOf(variant) != extentOf(plan) || injection(variant, 3).Time == injection(plan, 3).Time {
			t.Errorf("variant %d: seed %d, extent %+v, third fault at %v", n, variant.Manifest.Seed, extentOf(variant), injection(variant, 3).Time)
		}
		if !slices.IsSortedFunc(variant.Events, func(a, b history.Event) int { return int(a.Time - b.Time) }) {
			t.Errorf("variant %d has its events out of order", n)
		}
	}
}

// A search in real time may have time for a few attempts only.
func TestTheFirstSlowAttemptIsShortAndHasOneFault(t *testing.T) {
	var first *history.Run
	s := trying(func(run *history.Run) bool {
		first = cmp.Or(first, run)
		return true
	})
	s.Tries, s.Enough, s.Parallel = 3, 2, 1
	s.Run(t.Context(), recorded(), []anomaly.Violation{{Witness: []history.Operation{recorded().History.Operations[100], recorded().History.Operations[299]}}})
	if e := extentOf(first); !slices.Equal(faults(first), []int{4}) || !has(first, 100, 299) || e.length > 4*time.Second {
		t.Errorf("the first candidate has the faults %v and the extent %+v", faults(first), e)
	}
}

func TestTheSearchLeavesTimeForTheFinalReplays(t *testing.T) {
	b := newBudget(90*time.Second, false)
	for replay, want := range map[time.Duration]time.Duration{100 * time.Millisecond: 3 * time.Second, 20 * time.Second: 30 * time.Second, 40 * time.Second: 0} {
		if left := b.end.Sub(b.searchEnd(replay)); left != want {
			t.Errorf("replays of %v get %v, want %v", replay, left, want)
		}
	}
}
