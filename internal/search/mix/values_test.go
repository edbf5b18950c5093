package mix

import (
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

func TestValueSizes(t *testing.T) {
	testtier.Full(t, "plans many seeds")
	const small, medium, large = "--value-size 1024", "--value-size 8192", "--value-size 32768"
	passed, failed := checker.Result{AsClaimed: checker.AsClaimed}, checker.Result{AsClaimed: checker.NotAsClaimed}
	for name, test := range map[string]struct {
		limit           int // the largest size that passes
		result          checker.Result
		err             error
		present, absent []string
	}{
		"any size":           {limit: 1 << 20, present: []string{small, medium, large, "--value-size 131072"}},
		"only integers":      {result: failed, absent: []string{"--value-size"}},
		"a limit":            {limit: 8 << 10, err: errors.New("too long"), present: []string{small, medium}, absent: []string{large}},
		"undecided above it": {limit: 1 << 10, result: checker.Result{AsClaimed: checker.Undecided}, present: []string{small}, absent: []string{medium, large}},
		"a bug above it":     {limit: 1 << 10, result: failed, present: []string{small, medium, large}},
	} {
		t.Run(name, func(t *testing.T) {
			var tried sync.Map
			c := packageConfig()
			c.Trial.Target.NoFailover = true
			c.Run = func(trial spec.Trial) (checker.Result, error) {
				if _, again := tried.LoadOrStore(sizedWorkload{trial.Workload, trial.ValueSize}, true); again || trial.Nemesis != "none" {
					t.Errorf("tried %v; again: %t", trial.Flags(), again)
				}
				if trial.ValueSize <= test.limit {
					return passed, nil
				}
				return test.result, test.err
			}
			wantDrawn(t, drawAll(t, c, 300, 4, nil), test.present, test.absent)

			tried.Clear()
			m := New(t.Context(), c)
			stored, reasons := m.stores("register", agedValueSize), m.Replaced()
			if stored != (len(reasons) == 0) || !stored && !strings.Contains(reasons[0].Error(), "register with --value-size") {
				t.Errorf("stored: %t, with the reasons %v", stored, reasons)
			}

			c.Fixed.ValueSize = 64
			wantDrawn(t, drawAll(t, c, 100, 1, nil), []string{"--value-size 64"}, []string{small, medium, large})
		})
	}
}

func TestABugWithoutFaultsDoesNotRuleOutLargeValues(t *testing.T) {
	for withPayloads, want := range map[anomaly.Name]bool{anomaly.StaleRead: true, anomaly.LostCommit: false} {
		c := packageConfig()
		c.Run = func(trial spec.Trial) (checker.Result, error) {
			name := withPayloads
			if trial.ValueSize == 0 {
				name = anomaly.StaleRead
			}
			return checker.Result{AsClaimed: checker.NotAsClaimed, Violations: []anomaly.Violation{{Anomaly: name}}}, nil
		}
		if got := New(t.Context(), c).stores("register", agedValueSize); got != want {
			t.Errorf("with a stale read of integers and a %s of payloads, stores returned %t, want %t", withPayloads, got, want)
		}
	}
}
