package harness

import (
	"context"
	"sync"
	"time"
)

const (
	stallTick = 25 * time.Millisecond
	// minStall is the shortest delay that is recorded. It is long enough to expire a client's call.
	minStall = 200 * time.Millisecond
	// maxStalls limits the events of one run.
	maxStalls = 1000
)

// detectStalls calls report whenever the harness did not get to run, for example on an overloaded
// machine, until stop is called. The count includes the reported stall.
func detectStalls(now func() time.Duration, report func(count int, took time.Duration)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	before := now()
	running.Go(func() {
		for count := 0; sleep(ctx, stallTick); {
			after := now()
			if late := after - before - stallTick; late >= minStall {
				count++
				report(count, late)
			}
			before = after
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}
