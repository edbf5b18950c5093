package final

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
)

// ReadOnce issues each worker's first final read on a new connection, after a pause and outside the history.
func (f Reads) ReadOnce(ctx context.Context, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, min(timeout, f.Limits.Final))
	defer cancel()
	concurrently.Sleep(ctx, MinPause)
	f.Load.Reconnect()
	f.Load.FinalRound(ctx, func(worker int) clientload.Generator { return once(f.Generator(worker)) }, false, 0)
}

// AwaitSame gives restarted nodes some time to apply their logs, and returns the last round of reads. That is
// zero if they answer as they did before the restart.
func (f Reads) AwaitSame(ctx context.Context) settle.Result {
	for pause := MinPause; ; pause *= 2 {
		round, _ := f.round(ctx, false)
		if f.agreesOnLoss(round) {
			return settle.Result{}
		}
		if round.Amiss() == "" || pause > f.Limits.Settle()/4 || !concurrently.Sleep(ctx, pause) {
			return round
		}
	}
}

// once returns a generator that ends after the first step of next.
func once(next clientload.Generator) clientload.Generator {
	turns := 0
	return func(round *clientload.Round, now time.Duration, previous *history.Operation) (clientload.Step, bool) {
		step, ok := next(round, now, previous)
		turns++
		return step, ok && turns == 1
	}
}
