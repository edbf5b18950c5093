package pacing

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestAfford(t *testing.T) {
	const ms, us = time.Millisecond, time.Microsecond
	fixed := func(cost time.Duration) func(int) time.Duration { return func(int) time.Duration { return cost } }
	burst := func(cost time.Duration) func(int) time.Duration {
		return func(operation int) time.Duration {
			if operation == 1000 {
				return cost
			}
			return ms
		}
	}
	for _, test := range []struct {
		name        string
		cost        func(operation int) time.Duration
		chosen      bool // by the user
		least, most float64
	}{
		{"cheap", fixed(1500 * us), false, 600, 600},
		{"expensive", fixed(20 * ms), false, 25, 50},
		{"expensive at a chosen rate", fixed(20 * ms), true, 600, 600},
		{"very expensive", fixed(time.Second), false, 10, 10},
		{"growing", func(operation int) time.Duration { return time.Duration(operation) * 10 * us }, false, 20, 80},
		{"short burst", burst(2 * time.Second), false, 600, 600},
		{"long burst", burst(time.Minute), false, 150, 150},
	} {
		c := NewCalibration(MinTimeout, 600, history.Derived{Rate: !test.chosen})
		work := time.Minute // of starting the cluster
		for now, operation := time.Duration(0), 0; now < 30*time.Second; operation++ {
			before := c.Rate()
			if expense := c.Afford(now, work); (expense > maxExpense) != (c.Rate() < before) {
				t.Fatalf("%s: at an expense of %v, the rate went from %v to %v", test.name, expense, before, c.Rate())
			}
			now, work = now+time.Duration(float64(time.Second)/c.Rate()), work+test.cost(operation)
		}
		if c.Rate() < test.least || c.Rate() > test.most {
			t.Errorf("%s: the rate is %v, want %v to %v", test.name, c.Rate(), test.least, test.most)
		}
	}
}
