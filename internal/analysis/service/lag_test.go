package service

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

func exchange(second time.Duration, node string, kind history.Kind, input, output history.Value) history.Operation {
	o := onKey("k", operation(second*time.Second, node, kind, ok))
	o.Input = input
	o.Output = output
	return o
}

func TestAReadLagsOnlyBehindUpdatesThatTheSystemKept(t *testing.T) {
	var none history.Value
	one, two := history.Ints(1), history.Ints(2)
	for name, c := range map[string]struct {
		update, read  history.Kind
		first, second history.Value // the inputs of two updates
		old, current  history.Value // what a read returns after the first, and after both
	}{
		"register": {history.Write, history.Read, one, two, one, two},
		"set":      {history.Add, history.ReadAll, one, two, history.Ints(1), history.Ints(1, 2)},
		"counter":  {history.Increment, history.Read, one, one, one, two},
	} {
		for _, kept := range []bool{true, false} {
			inTheEnd, want := c.old, time.Duration(0)
			if kept {
				inTheEnd, want = c.current, 3*time.Second
			}
			var run history.Run
			run.History.Operations = []history.Operation{
				exchange(1, "n1", c.update, c.first, none),
				exchange(2, "n1", c.update, c.second, none),
				exchange(5, "n2", c.read, none, c.old),
				exchange(6, "n1", c.read, none, inTheEnd),
			}
			if _, got := LagsOf(&run).Longest(seconds(0, 9)); !near(got.Lag, want) {
				t.Errorf("%s, kept: %t: got %+v, want %v", name, kept, got, want)
			}
		}
	}
}

func TestOnlyTheEndOfALogShowsItsLag(t *testing.T) {
	for pageSize, want := range map[int64]time.Duration{1: 0, 10: 3 * time.Second} {
		var run history.Run
		run.History.Operations = []history.Operation{
			exchange(1, "n1", history.Append, history.Ints(7), history.Ints(0)),
			exchange(2, "n1", history.Append, history.Ints(8), history.Ints(1)),
			exchange(5, "n2", history.ReadLog, history.Ints(0, pageSize), history.Ints(0, 7)),
			exchange(6, "n1", history.ReadLog, history.Ints(0, 10), history.Ints(0, 7, 1, 8)),
		}
		if _, got := LagsOf(&run).Longest(seconds(0, 9)); !near(got.Lag, want) {
			t.Errorf("with pages of %d: got %+v, want %v", pageSize, got, want)
		}
	}
}

func TestCaughtUp(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		readings []Reading
		want     time.Duration
	}{
		"never behind":       {[]Reading{{6 * s, 0}}, 0},
		"catches up":         {[]Reading{{6 * s, 2 * s}, {7 * s, 0}}, 6 * s},
		"stays behind":       {[]Reading{{6 * s, 2 * s}}, history.Never},
		"as in the warm-up":  {[]Reading{{s / 2, 2 * s}, {6 * s, 2 * s}}, 0},
		"lacks a later one":  {[]Reading{{9 * s, s}}, 0},
		"stands still again": {[]Reading{{9 * s, 3900 * ms}}, history.Never},
	} {
		lags := Lags{{"n2", c.readings}}
		if got := lags.caughtUp(seconds(0, 1), seconds(5, 10), 5*s, 400*ms); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestAnUpdateThatALaterReadLacksCountsForEarlierOnes(t *testing.T) {
	const s = time.Second
	replica := Replica{"n2", []Reading{{3 * s, 0}, {5 * s, 4 * s}, {7 * s, 0}}}
	want := []Reading{{3 * s, 2 * s}, {5 * s, 4 * s}, {7 * s, 0}}
	if got := replica.Curve(s); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
