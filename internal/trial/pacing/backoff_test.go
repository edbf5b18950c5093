package pacing

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestRateFallsWhileNothingIsServed(t *testing.T) {
	c := NewCalibration(MinTimeout, 100, history.Derived{})
	for unserved, want := range map[time.Duration]float64{0: 100, 4 * time.Second: 100, 5 * time.Second: 10, 19 * time.Second: 10, 20 * time.Second: 2} {
		c.BackOff(unserved)
		if c.OfferedRate() != want {
			t.Errorf("after %v the rate is %v, want %v", unserved, c.OfferedRate(), want)
		}
	}
}
