package fixcheck

import (
	"errors"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
)

func TestAFixKeepsThePromisesOfTheOriginalRun(t *testing.T) {
	wedged := Outcome{Failures: []anomaly.Violation{{Anomaly: anomaly.NoRecovery}}}
	for name, c := range map[string]struct {
		notChecked string
		whole      Outcome
		passed     bool
		failure    anomaly.Name
	}{
		"never serves again":       {claims.Serves, wedged, false, anomaly.NoRecovery},
		"one node refuses":         {claims.Serves, Outcome{Unchecked: errors.New("n2 served no requests")}, false, ""},
		"only recovers slowly":     {claims.Serves, Outcome{}, true, ""},
		"nothing needs a full run": {claims.Durable, wedged, true, ""},
	} {
		always := func(o Outcome) func(uint64) Outcome {
			o.Release = func(bool) {}
			return func(uint64) Outcome { return o }
		}
		similar := always(Outcome{Thin: "the run was shrunk", NotChecked: []string{c.notChecked}})
		runner := Runner{
			Run:     func(_ bool, seed uint64) Outcome { return similar(seed) },
			Control: always(Outcome{}), Whole: always(c.whole), Promised: []string{claims.Kept, claims.Serves},
		}
		check := runner.Check(t.Context(), Record{Replayed: Tally{20, 50}}, MaxRuns, time.Hour)
		if check.Passed() != c.passed || check.Failure != c.failure {
			t.Errorf("%s: %s", name, check)
		}
	}
}
