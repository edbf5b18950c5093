package clientload

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
)

// Watch waits for the given time between two rounds of reads. Meanwhile it repeats and records each of the reads until
// its answer changes. It returns false if ctx has ended.
func (l *Load) Watch(ctx context.Context, behind []settle.Straggler, length time.Duration) bool {
	end := l.Recorder.Now() + length
	if len(behind) > 0 {
		round, cancel := context.WithTimeout(ctx, length)
		defer cancel()
		defer l.lastRound.Store(l.lastRound.Load())
		l.unrecorded.Store(false)
		l.run(round, l.ownSeats(), func(worker int) Generator {
			own := slices.IndexFunc(behind, func(s settle.Straggler) bool { return s.Worker == worker })
			return func(_ *Round, now time.Duration, previous *history.Operation) (Step, bool) {
				if own < 0 {
					return Step{}, false
				}
				s := behind[own]
				repeated := previous != nil && previous.Invoke >= end-length
				if repeated && !s.Repeats(previous) {
					return Step{}, false
				}
				read := history.Operation{Kind: s.Read.Kind, Key: s.Read.Key, Input: s.Read.Input}
				wait := service.Pause(l.ObservationInterval(), now-s.Since)
				return Step{Operation: read, Wait: wait}, now+wait < end
			}
		}, 1, 0)
	}
	return concurrently.Sleep(ctx, max(end-l.Recorder.Now(), 0))
}
