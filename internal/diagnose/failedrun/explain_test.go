package failedrun

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func explainWith(t *testing.T, limit time.Duration, cost func(kind string) time.Duration) (e runfiles.Explanation, done map[string]int, took time.Duration) {
	t.Helper()
	done, took = runStep(t, cost, func(r *Run) (err error) {
		e, err = r.Explain(limit)
		return err
	})
	return e, done, took
}

func TestExplainKeepsItsLimitAndRunsContinuations(t *testing.T) {
	testtier.Full(t, "plays many replays")
	const limit = 4 * time.Minute
	for name, c := range map[string]struct {
		cost  func(string) time.Duration
		least map[string]int
	}{
		"fast replays":                {always(time.Second), map[string]int{continued: usualContinuations, traced: 2, similarRun: 2 * 40}},
		"slow replays":                {always(10 * time.Second), map[string]int{continued: 30, traced: 1, similarRun: 8}},
		"very slow replays":           {always(35 * time.Second), map[string]int{continued: 4, traced: 1}},
		"time for two replays":        {always(110 * time.Second), map[string]int{continued: 2}},
		"the trace never ends":        {slow(traced, 2*time.Second, time.Hour), map[string]int{continued: usualContinuations}},
		"similar runs never end":      {slow(similarRun, time.Second, time.Hour), map[string]int{continued: usualContinuations, traced: 2}},
		"the machine has become busy": {slow(firstReplay, 20*time.Second, time.Second), map[string]int{continued: 12, traced: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			_, done, took := explainWith(t, limit, c.cost)
			if took > limit {
				t.Errorf("took %v of the fake clock", took)
			}
			for kind, least := range c.least {
				if done[kind] < least {
					t.Errorf("finished %v, want at least %v", done, c.least)
				}
			}
		})
	}
}

func TestExplainNamesALimitThatSuffices(t *testing.T) {
	for cost, want := range map[time.Duration]string{
		20 * time.Second: "more time", 3 * time.Minute: "not even one continuation fits", 5 * time.Minute: "not even one continuation fits",
	} {
		e, _, took := explainWith(t, 4*time.Minute, always(cost))
		advice := regexp.MustCompile(`--for (\w+) should suffice`).FindStringSubmatch(e.Unclear)
		if advice == nil || !strings.Contains(e.Unclear, want) || took > max(4*time.Minute, cost) {
			t.Fatalf("with replays of %v: got %q after %v", cost, e, took)
		}
		limit, err := time.ParseDuration(advice[1])
		if err != nil {
			t.Fatal(err)
		}
		if e, _, _ := explainWith(t, limit, always(cost)); e.Unclear != "" || e.From > fakeCause || e.To < fakeCause {
			t.Errorf("with replays of %v and --for %v: got %q", cost, limit, e)
		}
	}
}
