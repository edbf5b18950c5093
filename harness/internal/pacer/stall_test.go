package pacer

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestStallIsRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		var skipped atomic.Int64 // time in which nothing ran
		var stalls []time.Duration
		stop := DetectStalls(
			func() time.Duration { return time.Since(began) + time.Duration(skipped.Load()) },
			func(_ int, took time.Duration) { stalls = append(stalls, took) })
		for _, stall := range []time.Duration{minStall / 2, 700 * time.Millisecond, 0} {
			time.Sleep(time.Second)
			skipped.Add(int64(stall))
		}
		stop()
		if len(stalls) != 1 || stalls[0] != 700*time.Millisecond {
			t.Errorf("reported %v, want one stall of 700 ms", stalls)
		}
	})
}
