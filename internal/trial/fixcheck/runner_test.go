package fixcheck

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
)

// scripted returns a runner whose runs fail if fails says so, and the number of runs that it has kept.
func scripted(fails func(redrawn bool, seed uint64) bool) (Runner, *int) {
	kept := new(int)
	return Runner{Virtual: true, Run: func(redrawn bool, seed uint64) Outcome {
		o := Outcome{Release: func(keep bool) {
			if keep {
				*kept++
			}
		}}
		if fails(redrawn, seed) {
			o.Failures = []anomaly.Violation{{Anomaly: anomaly.StaleRead}}
		}
		return o
	}}, kept
}

func TestAnInterruptedCountIsContinued(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	seen := map[uint64]bool{}
	runner, _ := scripted(func(_ bool, seed uint64) bool {
		if seed == 6 && ctx.Err() == nil {
			interrupt()
			return false
		}
		if seen[seed] {
			t.Errorf("seed %d is counted twice", seed)
		}
		seen[seed] = true
		return seed%2 == 0
	})
	var record Record
	runner.Count(ctx, &record, time.Hour, time.Hour)
	if record.Best() != (Tally{2, 5}) || record.Sufficient() {
		t.Fatalf("counted %v before the interruption", record.Best())
	}
	runner.Count(t.Context(), &record, time.Hour, time.Hour)
	if record.Best() != (Tally{25, 50}) {
		t.Errorf("counted %v", record.Best())
	}
}

func TestCheck(t *testing.T) {
	trial := json.RawMessage("{}")
	counted := Record{Replayed: Tally{1, 8}, Redrawn: Tally{20, 50}, Trial: trial}
	never, onlyRedrawn := func(bool, uint64) bool { return false }, func(redrawn bool, seed uint64) bool { return redrawn && seed > 20 }
	for _, test := range []struct {
		before Record
		fails  func(bool, uint64) bool
		passed bool
		want   string
	}{
		{counted, never, true, "the fix is confirmed: similar runs failed in 20 of 50 before, 0 of 50 now"},
		{counted, onlyRedrawn, false, "it is not fixed"},
		{Record{Trial: trial}, never, true, "0 of 100 similar runs failed; none were counted before"},
		{Record{Trial: trial}, onlyRedrawn, false, "it is not fixed (stale read): 1 of 22 similar runs failed"},
	} {
		runner, kept := scripted(test.fails)
		check := runner.Check(t.Context(), test.before, MaxRuns, time.Hour)
		if check.Passed() != test.passed || !strings.Contains(check.String(), test.want) || (*kept == 1) == test.passed {
			t.Errorf("got %q and %d kept runs, want %q", check, *kept, test.want)
		}
	}
}

func TestACheckThatCannotConfirmMayUseAllTime(t *testing.T) {
	for useAll, want := range map[bool]string{false: "0 of 50 now, which may be chance", true: "it is not fixed"} {
		runner, _ := scripted(func(_ bool, seed uint64) bool { return seed == 70 })
		runner.UseAllTime = useAll
		if check := runner.Check(t.Context(), Record{Replayed: Tally{1, 50}}, MaxRuns, time.Hour); !strings.Contains(check.String(), want) {
			t.Errorf("UseAllTime is %v: got %q, want %q", useAll, check, want)
		}
	}
}

func TestAnUndecidedCheckUsesTheTimeBeforeADeadline(t *testing.T) {
	for _, test := range []struct {
		before  Tally
		left    time.Duration
		failing uint64 // a seed
		want    string
	}{
		{Tally{2, 50}, 12 * time.Minute, 0, "not confirmed: similar runs failed in 2 of 50 before, 0 of 540 now"},
		{Tally{2, 50}, 12 * time.Minute, 70, "it is not fixed"},
		{Tally{2, 50}, time.Hour, 0, "the fix is confirmed"},
		{Tally{2, 50}, time.Minute, 0, "0 of 50 now"},
		{Tally{1, 50}, 24 * time.Hour, 0, "0 of 5000 now"},
		{Tally{20, 50}, time.Hour, 0, "the fix is confirmed: similar runs failed in 20 of 50 before, 0 of 33 now"},
		{Tally{}, time.Hour, 0, "0 of 100 similar runs failed"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), test.left)
			defer cancel()
			runner, _ := scripted(func(_ bool, seed uint64) bool {
				time.Sleep(time.Second)
				return seed == test.failing
			})
			check := runner.Check(ctx, Record{Replayed: test.before}, test.before.TestRuns(), history.Never)
			if !strings.Contains(check.String(), test.want) {
				t.Errorf("with %v left: got %q, want %q", test.left, check, test.want)
			}
		})
	}
}

func TestAFixNeedsEvidence(t *testing.T) {
	outcome := func(shrunk bool, unchecked string) Outcome {
		result := checker.Result{Verdict: checker.Valid, AsClaimed: checker.AsClaimed}
		if unchecked != "" {
			result.AsClaimed = checker.Undecided
			result.Promises = checker.Promises{{Name: unchecked, Required: true, Status: checker.NotChecked, Detail: "no write succeeded"}}
		}
		o := OutcomeOf(result, history.Manifest{Replayed: shrunk}, "", nil)
		o.Release = func(bool) {}
		return o
	}
	works, refuses := outcome(false, ""), outcome(false, claims.TestedEnough)
	for name, test := range map[string]struct {
		similar, control Outcome
		passed           bool
	}{
		"refuses everything":     {refuses, refuses, false},
		"shrunk, and refuses":    {outcome(true, ""), refuses, false},
		"refuses only the bug":   {outcome(true, claims.TestedEnough), works, true},
		"a promise is undecided": {outcome(false, history.Converges), works, false},
	} {
		runner := Runner{Run: func(bool, uint64) Outcome { return test.similar }, Control: func(uint64) Outcome { return test.control }}
		for _, before := range []Record{{Replayed: Tally{20, 50}}, {}} {
			check := runner.Check(t.Context(), before, MaxRuns, time.Hour)
			if check.Passed() != test.passed || strings.Contains(check.String(), "no write succeeded") == test.passed {
				t.Errorf("%s: %s", name, check)
			}
		}
	}
}

func TestOnlyAPassCountsAsOne(t *testing.T) {
	for _, result := range []checker.Result{
		{Verdict: checker.Unknown, AsClaimed: checker.Undecided},
		{Verdict: checker.Invalid, AsClaimed: checker.Undecided},
		{Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed}, // without a witness
	} {
		if OutcomeOf(result, history.Manifest{}, "", nil).Decided() {
			t.Errorf("a result that is %s counts as a pass", result.Judgement())
		}
	}
}

func TestAnInterruptedCheckSaysHowManyRunsRemain(t *testing.T) {
	before := Record{Replayed: Tally{4, 4}}
	passing, _ := scripted(func(bool, uint64) bool { return false })
	whole := passing.Check(t.Context(), before, MaxRuns, time.Hour)
	if !whole.Confirmed() || whole.Now.Runs != 15 {
		t.Fatalf("got %q, want a confirmation by 15 runs", whole)
	}

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	interrupted, _ := scripted(func(_ bool, seed uint64) bool {
		if seed == 5 {
			interrupt()
		}
		return false
	})
	part := interrupted.Check(ctx, before, MaxRuns, time.Hour)
	if want := "0 of 4 now, with 11 to go"; !strings.HasSuffix(part.String(), want) {
		t.Errorf("got %q, want it to end with %q", part, want)
	}
}
