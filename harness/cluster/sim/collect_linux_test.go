package sim

import (
	"context"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestNothingRunsBesideAScheduledCollection(t *testing.T) {
	collections := func() uint32 {
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return stats.NumForcedGC
	}
	before := collections()
	var during, after uint32
	err := live(t.Context(), standstill, func(context.Context, func(func())) {
		time.Sleep(beat / 2)
		starts.Add(startsPerCollection) // so that the next beat collects
		time.Sleep(beat/2 + time.Nanosecond)
		_ = unix.Nanosleep(&unix.Timespec{Nsec: 200e6}, nil) // real time, in which a collection could finish
		during = collections()
		time.Sleep(time.Nanosecond)
		after = collections()
	})
	if err != nil || during != before || after != before+1 {
		t.Errorf("got %d, %d and %d collections before, during and after the instant (%v)", before, during, after, err)
	}
}
