package shrink

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// The violation needs the fourth fault, and a neighbour of its witness.
func TestFocusingNeedsFewAttempts(t *testing.T) {
	s := trying(func(run *history.Run) bool { _, ok := inForce(run, 4, 110); return ok && has(run, 109) })
	s.Parallel = 1
	s.violationOf = func(*history.Run) (anomaly.Violation, bool) { return witnessed(110)[0], true }
	small, _ := searchFor(t, 5500*time.Millisecond, s, witnessed(110))
	if len(small.History.Operations) >= 10 || !slices.Equal(faults(small), []int{4}) {
		t.Errorf("got %d operations and the faults %v", len(small.History.Operations), faults(small))
	}
}

// The violation is decided during the second fault, long before its witness.
func TestTheSearchBeginsAtTheMomentsOfAnExplanation(t *testing.T) {
	s := trying(func(run *history.Run) bool { _, ok := inForce(run, 2, 60); return ok && has(run, 250) })
	s.Parallel, s.moments = 1, []time.Duration{60 * 65 * time.Millisecond}
	s.violationOf = func(*history.Run) (anomaly.Violation, bool) { return anomaly.Violation{}, false }
	small, _ := searchFor(t, 500*time.Millisecond, s, witnessed(250))
	if small == nil || len(small.History.Operations) >= 10 || len(faults(small)) > 3 {
		t.Errorf("got %+v", small)
	}
}
