package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/settle"
)

const (
	defaultSettleTimeout = 10 * time.Second
	// maxSettleTimeouts limits the whole wait for a system that keeps making progress, in settle timeouts.
	maxSettleTimeouts = 30
	// minSettlePause is the shortest pause between two rounds of final reads.
	minSettlePause = 100 * time.Millisecond
)

func (t *Trial) settleTimeout() time.Duration { return cmp.Or(t.Timeouts.Settle, defaultSettleTimeout) }

// final issues the final operations, and repeats them while acknowledged updates are missing or nodes
// disagree. The last complete round is the final phase, and earlier ones form the settling phase. Both
// phases are therefore recorded afterwards. A trial that must stop before the system has settled or
// stopped making progress has no final phase, so that nothing is taken for lost.
func (r *run) final(ctx context.Context) {
	stopped := r.recorder.Now()
	r.load.situation.note(history.Event{Type: history.PhaseBegins, Phase: history.Final}, stopped)
	last, timedOut := r.finalRound(ctx)
	settling := history.Event{Type: history.PhaseBegins, Phase: history.Settling, Time: stopped}
	final, began, progressed := stopped, stopped, stopped
	timeout := r.settleTimeout()
	for announced := false; unsettled(last) != "" && last.Repeatable && !timedOut && began-progressed < timeout && ctx.Err() == nil; {
		now := r.recorder.Now()
		// The pause grows with the wait, and the last round begins when the timeout has passed.
		pause := min(max(now-progressed, (now-stopped)/8, minSettlePause), timeout/4, progressed+timeout-now)
		if settling.Reason = r.cannotSettle(now-stopped, pause); settling.Reason != "" {
			break
		}
		if !announced && now+pause-stopped > progressEvery {
			announced = true
			r.tell("%s; repeating the final reads until that has not improved for %v …", unsettled(last), timeout)
		}
		r.load.situation.note(settling, now)
		if !sleep(ctx, max(pause, time.Millisecond)) {
			break
		}
		began = r.recorder.Now()
		var round settle.Result
		if round, timedOut = r.finalRound(ctx); round.Improved {
			progressed = r.recorder.Now()
		}
		if round.Complete && !timedOut {
			last, final = round, began
		} else if timedOut {
			settling.Reason = "the final reads timed out"
		}
	}
	if ctx.Err() != nil {
		return
	}
	if settling.Detail = unsettled(last); final > stopped || settling.Reason != "" {
		r.note(settling)
	}
	if r.phase = history.Final; settling.Reason == "" {
		r.note(history.Event{Type: history.PhaseBegins, Phase: history.Final, Time: final})
	}
}

// unsettled describes what a round found amiss. It is empty if the system has settled.
func unsettled(round settle.Result) string {
	switch {
	case round.Missing:
		return "some reads lacked acknowledged updates"
	case round.Disagree:
		return "nodes disagreed"
	}
	return ""
}

// cannotSettle returns why there is no time for a pause and another round, or "".
func (r *run) cannotSettle(waited, pause time.Duration) string {
	if waited >= maxSettleTimeouts*r.settleTimeout() {
		return fmt.Sprintf("the system was still catching up after %d times %s", maxSettleTimeouts, r.describeTimeout("Settle", r.settleTimeout()))
	}
	if r.manifest.Virtual {
		return ""
	}
	if r.atMost(pause, closeReserve+checkReserve+time.Second) < pause {
		return errOutOfTime.Error()
	}
	return ""
}

// finalRound issues every worker's final operations once.
func (r *run) finalRound(ctx context.Context) (round settle.Result, timedOut bool) {
	ctx, cancel := context.WithTimeout(ctx, r.atMost(r.finalTimeout(), closeReserve+checkReserve))
	defer cancel()
	r.load.settling.Begin()
	known := func(worker Worker) Generator { return without(r.Target.Lacks, r.Workload.Final(worker)) }
	r.load.run(ctx, known, r.finalTries(), max(finalPatience, 2*r.Timeout))
	if timedOut = errors.Is(context.Cause(ctx), context.DeadlineExceeded); timedOut {
		r.tell("the final operations timed out and were stopped")
	}
	return r.load.settling.End(), timedOut
}

// finalTries returns how often a final operation is tried. If only the leader serves, most tries go to
// other nodes.
func (r *run) finalTries() int {
	if r.Target.LeaderOnly {
		return max(finalTries, 4*len(r.serving()))
	}
	return finalTries
}
