package pacer

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

const (
	stallTick = 25 * time.Millisecond
	// minStall is the shortest delay that is recorded. It is long enough to expire a client's call.
	minStall = 200 * time.Millisecond
	// maxStalls limits the events of one run.
	maxStalls = 1000
)

// DetectStalls calls report whenever the harness did not get to run, for example on an overloaded
// machine, until stop is called. The count includes the reported stall.
func DetectStalls(now func() time.Duration, report func(count int, took time.Duration)) (stop func()) {
	before := now()
	return concurrently.Start(context.Background(), func(ctx context.Context) {
		for count := 0; concurrently.Sleep(ctx, stallTick); {
			after := now()
			if late := after - before - stallTick; late >= minStall {
				count++
				report(count, late)
			}
			before = after
		}
	})
}
