package pacing

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// wantMeanRate checks the rate that remains of the offered one during a period.
func wantMeanRate(t *testing.T, f *Focus, from, length time.Duration, offered, want float64) {
	t.Helper()
	const tick = 10 * time.Microsecond
	var open time.Duration
	for now := from; now < from+length; now += tick {
		if f.Admits(now, offered) {
			open += tick
		}
	}
	if got := offered * open.Seconds() / length.Seconds(); got < want*0.99 || got > want*1.01 {
		t.Errorf("%v from %v on: %.1f of %g operations/s, want %g", length, from, got, offered, want)
	}
}

func TestFocusThinsOnlyHighRates(t *testing.T) {
	wantMeanRate(t, NewFocus(), 0, pulsePeriod, 600, steadyRate)
	wantMeanRate(t, NewFocus(), 0, pulsePeriod, 10, 10)
	wantMeanRate(t, nil, 0, pulsePeriod, 600, 600)
}

func TestFocusFollowsAFault(t *testing.T) {
	f := NewFocus()
	f.Note(0, history.Event{Type: history.PhaseBegins, Phase: history.Faults})
	wantMeanRate(t, f, 0, time.Second, 600, 600) // nothing is announced

	f.Expect(2 * time.Second)
	wantMeanRate(t, f, time.Second, pulsePeriod, 600, steadyRate)
	wantMeanRate(t, f, 2*time.Second-burst, time.Second, 600, 600) // the step is late

	f.Note(3*time.Second, history.Event{Type: history.Inject})
	f.Expect(history.Never)
	wantMeanRate(t, f, 3*time.Second, burst, 600, 600)
	wantMeanRate(t, f, 3*time.Second+burst, pulsePeriod, 600, steadyRate)

	f.Resumed(4*time.Second, "n1")
	wantMeanRate(t, f, 4*time.Second, burst/2, 600, 600)
	f.Resumed(5*time.Second, "n1")
	wantMeanRate(t, f, 5*time.Second, pulsePeriod, 600, steadyRate)
}
