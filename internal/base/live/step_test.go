package live

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var told []string
		done := Step(func(step string) { told = append(told, step) }, "pulling")
		time.Sleep(16*time.Second - time.Millisecond) // of virtual time
		done()
		time.Sleep(time.Minute)
		if want := []string{"pulling: 2 s so far …"}; !slices.Equal(told, want) {
			t.Errorf("told %q, want %q", told, want)
		}
	})
}
