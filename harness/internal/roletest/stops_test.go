package roletest

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestDependencyThatIsSlowToStop(t *testing.T) {
	testtier.Full(t, "simulates trials")
	run(t, newTrial(t, "lingers patient", "stop:role=db"), checker.AsClaimed)
	run(t, newTrial(t, "lingers patient", "kill:role=db"), checker.NotAsClaimed)
	_, result := run(t, newTrial(t, "lingers", "stop:role=db"), checker.Undecided)
	if why := result.Why(); !strings.Contains(why, "db did not stop within its grace period") || !strings.Contains(why, "may have lost data") {
		t.Errorf("got %q", why)
	}
}

func TestAssertionsAroundAForcedStop(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for _, test := range []struct {
		service service
		faults  string
		want    checker.Conformance
	}{
		{"lingers asserts", "stop:role=db", checker.Undecided},
		{"lingers asserts", "kill:role=db", checker.NotAsClaimed},
		{"lingers mistaken", "stop:role=db", checker.NotAsClaimed},
	} {
		t.Run(string(test.service)+" "+test.faults, func(t *testing.T) {
			_, result := run(t, newTrial(t, test.service, test.faults), test.want)
			failed, reported := false, false
			for _, a := range result.Assertions {
				failed = failed || a.Failed > 0
			}
			for _, v := range result.Violations {
				reported = reported || v.Anomaly == anomaly.AssertionFailed
			}
			if !failed || reported != (test.want == checker.NotAsClaimed) {
				t.Errorf("got the assertions %+v and the violations %+v", result.Assertions, result.Violations)
			}
		})
	}
}
