package final

import (
	"cmp"
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/load"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/harness/internal/settle"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// AwaitService repeats each worker's first final read until all restarted nodes answer. It returns
// what still fails when ctx ends, or why waiting is of no use.
func (f Reads) AwaitService(ctx context.Context, restarted time.Duration) (failure, excuse string) {
	firstRead := func(worker int) load.Generator { return once(f.Generator(worker)) }
	for {
		f.Load.Reconnect()
		f.Load.FinalRound(ctx, firstRead, false, 0)
		switch reached := f.Load.Recovery(restarted); {
		case len(reached.Down) > 0: // the crash is recorded
			return "", "a node did not start again"
		case len(reached.Unserved)+len(reached.Lacks) == 0:
			return "", ""
		case !concurrently.Sleep(ctx, MinPause):
			return cmp.Or(recovery.Describe(history.Event{Nodes: reached.Unserved}), "no read was acknowledged") + "; example error: " + f.Load.Counts().Example, ""
		}
	}
}

// AwaitSame gives restarted nodes some time to apply their logs, and returns the last round of reads.
func (f Reads) AwaitSame(ctx context.Context) settle.Result {
	for pause := MinPause; ; pause *= 2 {
		round, _ := f.round(ctx, false)
		if round.Amiss() == "" || pause > f.Limits.Settle()/4 || !concurrently.Sleep(ctx, pause) {
			return round
		}
	}
}

// once returns a generator that ends after the first step of next.
func once(next load.Generator) load.Generator {
	turns := 0
	return func(round *load.Round, now time.Duration, previous *history.Operation) (load.Step, bool) {
		step, ok := next(round, now, previous)
		turns++
		return step, ok && turns == 1
	}
}
