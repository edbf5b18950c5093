package sim

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"
)

// Time passes inside only, and not while something is done aside. The context of outside ends
// the one inside.
func TestLive(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	why := errors.New("enough")
	began := time.Now()
	err := World().Live(ctx, 1, "", func(inner context.Context, _ string, aside func(func())) {
		before := time.Now()
		aside(func() {
			if time.Since(began) > time.Hour {
				t.Error("what is done aside is not in real time")
			}
		})
		if passed := time.Since(before); passed > time.Microsecond {
			t.Errorf("%v have passed meanwhile", passed)
		}
		time.Sleep(time.Hour)
		go time.Sleep(time.Second) // ends a bit later
		if inner.Err() != nil {
			t.Error("it has ended by itself")
		}
		cancel(why)
		<-inner.Done()
		if context.Cause(inner) != why {
			t.Errorf("it has ended with %v", context.Cause(inner))
		}
	})
	if err != nil || time.Since(began) > time.Minute {
		t.Errorf("%v, after %v", err, time.Since(began))
	}
}

func waitForever()            { select {} }
func waitOutside(c chan bool) { <-c }
func lockAgain(l sync.Locker) { l.Lock() }

// What does not end, or keeps time from passing, is named.
func TestStandstill(t *testing.T) {
	outside, mutex := make(chan bool), &sync.Mutex{}
	defer close(outside)
	for name, test := range map[string]struct {
		standstill time.Duration
		f          func()
		want       []string
	}{
		"left":    {standstill, func() { go waitForever(); go waitForever() }, []string{"blocked goroutines remain", "2 × select (no cases) in sim.waitForever (bubble_test.go:"}},
		"outside": {50 * time.Millisecond, func() { waitOutside(outside) }, []string{"virtual time cannot advance", "chan receive in sim.waitOutside (bubble_test.go:"}},
		"mutex": {50 * time.Millisecond, func() {
			mutex.Lock()
			go lockAgain(mutex)
			time.Sleep(time.Second)
		}, []string{"virtual time cannot advance", "sync.Mutex.Lock in sim.lockAgain (bubble_test.go:"}},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "mutex" && canPause() == nil {
				t.Skip("this runtime lets time pass while goroutines wait for a lock")
			}
			err := live(t.Context(), test.standstill, func(context.Context, func(func())) { test.f() })
			for _, want := range test.want {
				if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
					t.Errorf("error %v does not say %q in a line", err, want)
				}
			}
		})
	}
}
