package service

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// sendWrites sends a write to n1 and n2 in turn, which n2 fails whenever fails says so.
func sendWrites(l *Ledger, now time.Duration, count int, fails func(i int) bool) time.Duration {
	for i := range count {
		for _, node := range []string{"n1", "n2"} {
			now += time.Millisecond
			o := history.Operation{Node: node, Kind: history.Write, Invoke: now, Complete: now + 1, Outcome: history.OK}
			if node == "n2" && fails(i) {
				o.Outcome, o.Error = history.Fail, "503"
			}
			l.Observe(&o, nil, time.Second)
		}
	}
	return now + 1
}

func TestFaltering(t *testing.T) {
	never := func(int) bool { return false }
	mostly := func(i int) bool { return i%20 != 0 }
	for name, c := range map[string]struct {
		before, after func(i int) bool
		want          bool
	}{
		"steady":            {never, never, false},
		"one in twenty":     {never, mostly, true},
		"one in two":        {never, func(i int) bool { return i%2 != 0 }, true},
		"three in four":     {never, func(i int) bool { return i%4 == 0 }, true},
		"a few fail":        {never, func(i int) bool { return i%15 == 0 }, false},
		"steady again":      {never, func(i int) bool { return i < 170 && i%2 != 0 }, false},
		"back after outage": {never, func(i int) bool { return i < 197 }, false},
		"one answer so far": {never, func(i int) bool { return i < 199 }, true},
		"never reliable":    {mostly, mostly, false},
	} {
		l := NewLedger(false)
		healed := sendWrites(l, 0, 200, c.before)
		l.EndWarmUp(nil)
		sendWrites(l, healed, 200, c.after)
		if _, got := l.Faltering("n2", healed); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

// The harness asks after every request, so a lucky series must not end its wait.
func TestChanceDoesNotEndFaltering(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, share := range []float64{0.95, 0.5, 0.3} {
		fails := func(int) bool { return random.Float64() < share }
		l := NewLedger(false)
		healed := sendWrites(l, 0, 100, func(int) bool { return false })
		l.EndWarmUp(nil)
		now := sendWrites(l, healed, 200, fails)
		for i := range 20_000 {
			now = sendWrites(l, now, 1, fails)
			if _, falters := l.Faltering("n2", healed); !falters {
				t.Fatalf("with a share of %v failing, n2 counts as recovered after %d requests", share, i)
			}
		}
	}
}

// A system that always fails a quarter of its requests may have failed none in a short warm-up.
func TestAShortWarmUpNeedsAHigherShare(t *testing.T) {
	if short, long := clearlyMore(0, 10), clearlyMore(0, 500); short < 0.4 || long != leastUnrecovered {
		t.Errorf("got limits of %.2f and %.2f", short, long)
	}
}
