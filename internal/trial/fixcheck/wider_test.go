package fixcheck

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
)

func TestWiderRunsCanOnlyRefuteAFix(t *testing.T) {
	before := Record{Replayed: Tally{25, 25}, Redrawn: Tally{3, 8}, Trial: json.RawMessage("{}")}
	pass, fail := Outcome{Families: []string{"pause", "kill"}}, Outcome{Failures: []anomaly.Violation{{Anomaly: anomaly.LostCommit}}}
	never := func(bool, uint64) bool { return false }
	for _, test := range []struct {
		fails         func(redrawn bool, seed uint64) bool
		hunted        []Outcome
		err           error
		want, covered string
	}{
		{never, []Outcome{pass, pass}, nil, "the fix is confirmed", "the run before shrinking, with 9 seeds; a hunt of 2 seeds with its workload (kill, pause)"},
		{func(redrawn bool, seed uint64) bool { return redrawn && seed == 0 }, nil, nil, "it is not fixed (stale read): the run before shrinking", ""},
		{func(redrawn bool, seed uint64) bool { return redrawn && seed == 5 }, nil, nil, "it is not fixed (stale read): the run before shrinking", ""},
		{never, []Outcome{pass, fail, fail}, nil, "the fix is incomplete, or there is another bug (lost commit)", "a hunt of 2 seeds"},
		{never, []Outcome{{Err: errors.New("no verdict")}}, nil, "the fix is confirmed", "no hunt, because no seed reached a verdict in time"},
		{never, nil, errors.New("it cannot start"), "the fix is confirmed", "no hunt, because it cannot start"},
	} {
		runner, kept := scripted(test.fails)
		runner.Shrunk = true
		runner.Hunt = func(_ context.Context, _ int, _ time.Time, done func(Outcome) bool) error {
			for _, o := range test.hunted {
				o.Release = func(keep bool) {
					if keep {
						*kept++
					}
				}
				if done(o) {
					break
				}
			}
			return test.err
		}
		check := runner.Check(t.Context(), before, MaxRuns, time.Hour)
		confirmed := test.want == "the fix is confirmed"
		if !strings.HasPrefix(check.String(), test.want) || check.Passed() != confirmed || (*kept == 0) != confirmed || !strings.Contains(check.Wider.String(), test.covered) {
			t.Errorf("got %q after %q with %d kept, want %q after %q", check, check.Wider, *kept, test.want, test.covered)
		}
	}
}
