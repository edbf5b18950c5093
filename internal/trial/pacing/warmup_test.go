package pacing

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A cluster that loses its leader just after its first answer has not warmed up.
func TestWarmUpOutlastsALoneAnswer(t *testing.T) {
	c := NewCalibration(MinTimeout, 100, history.Derived{})
	for w, want := range map[WarmUp]bool{
		{Completed: 9, Answered: 1}: true,
		{Completed: 9, Answered: 3}: false,
		{Completed: 2, Answered: 2}: false,
	} {
		w.Now, w.Planned = time.Second, time.Second
		if c.Extends(w) != want {
			t.Errorf("%+v: got %t, want %t", w, !want, want)
		}
	}
}
