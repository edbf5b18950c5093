package guard

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestPanicEndsTheTrial(t *testing.T) {
	var failure error
	g := &Guard{Fail: func(err error) { failure = err }, Describe: strings.ToUpper, Logf: t.Logf}
	err := g.Do(t.Context(), "ready", func(context.Context) error { panic("two\nlines") })
	if !errors.As(err, new(*Panic)) || !errors.Is(failure, err) {
		t.Fatalf("the call returned %v and the trial failed with %v, want the same panic", err, failure)
	}
	if text := err.Error(); !strings.HasPrefix(text, "READY panicked: two lines") || !strings.Contains(text, "guard_test.go:") {
		t.Errorf("got %q, want the call, the value and the place", text)
	}
}

func TestCallIsAbandonedAfterTheGrace(t *testing.T) {
	for late, abandoned := range map[time.Duration]bool{Grace / 2: false, 2 * Grace: true} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			g := &Guard{Describe: strings.ToUpper, Logf: t.Logf}
			err := g.Do(ctx, "ready", func(context.Context) error {
				time.Sleep(time.Second + late)
				return nil
			})
			if errors.Is(err, context.DeadlineExceeded) != abandoned {
				t.Errorf("a call that was %v late returned %v", late, err)
			}
			time.Sleep(late) // lets the abandoned call return
		})
	}
}
