// Package final ends a trial's load. It issues the final operations, and repeats them until the system has settled or
// has stopped making progress.
//
// Settling only decides how long to wait. The last round of reads is recorded as the final phase, so no checker knows
// about the repetition.
package final

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
)

const (
	// cleanRounds is how many rounds in a row must find nothing amiss once one has. Where each read goes
	// to a random replica, a single round may miss the one that lacks an update.
	cleanRounds = 4
	// maxFailedRounds is how many rounds may be incomplete once the settle timeout has passed.
	maxFailedRounds = 3
	// MinPause is the shortest pause between two rounds of final reads.
	MinPause = 100 * time.Millisecond
	// settleReportEvery is the time between two lines about a long wait.
	settleReportEvery = 15 * time.Second
	// Patience is how long a node may answer nothing before its workers move to another one.
	Patience = 2 * time.Second
)

// Reads issues a trial's final operations. The load must have stopped.
type Reads struct {
	Load      *clientload.Load
	Limits    limits.Limits
	Generator func(worker int) clientload.Generator // returns a worker's final operations
	// HasFailed reports whether the history so far breaks the claim.
	HasFailed func(context.Context) bool
	// AfterFailure then limits the default wait in real time, which can only add lost updates to the result.
	AfterFailure time.Duration
	// Decides reports whether the trial would not pass because of the reads so far, if those phases made them the final ones.
	Decides func(ctx context.Context, settling, final history.Event) bool
	Logf    func(format string, args ...any)
}

// A ReadBack is called when the wait is over, with whether the system has settled and whether the final operations
// can be repeated. If the round that it returns has not settled, the wait begins again.
type ReadBack func(ctx context.Context, settled, repeatable bool) settle.Result

// Run issues the final operations, and repeats them while acknowledged updates are missing or nodes
// disagree. The last round is the final phase, and what came before it is the settling phase. Both
// phases are therefore recorded afterwards. A trial that must stop before the system has settled or
// stopped making progress has no final phase, so that nothing is taken for lost. It returns false if
// ctx ended first. readBack may be nil.
func (f Reads) Run(ctx context.Context, readBack ReadBack) bool {
	stopped := f.Load.Recorder.Now()
	f.Load.Situation.Note(history.Event{Type: history.PhaseBegins, Phase: history.Final}, stopped)
	first, timedOut := f.round(ctx, true)
	final := history.Event{Type: history.PhaseBegins, Phase: history.Final, Time: stopped}
	settling := history.Event{Type: history.PhaseBegins, Phase: history.Settling, Time: stopped}
	repeats := first.Amiss() != "" && first.Repeatable
	if repeats && timedOut {
		settling.Detail = first.Amiss()
		settling.Reason = "the first reads timed out"
	} else if repeats {
		f.Load.Situation.Note(settling, stopped)
		settling, final = f.repeat(ctx, settling, stopped, first).mark(settling)
	}
	if ctx.Err() == nil && readBack != nil {
		if round := f.readBackAfter(ctx, readBack, first, timedOut, settling, final); round.Amiss() != "" {
			repeats = true
			settling, final = f.repeat(ctx, settling, f.Load.Recorder.Now(), round).mark(settling)
		}
	}
	if ctx.Err() != nil {
		return false
	}
	if repeats {
		f.Load.Note(settling)
	}
	if settling.Reason == "" {
		f.Load.Note(final)
	}
	return true
}

// repeat repeats the final reads until the wait is over. That is before the timeout if they show a loss which the claim
// allows. Rounds that only watch for progress stay out of the history, where they would count the same
// stale reads many times. Those that drain queues cannot. Between rounds, one read of each replica that is behind is
// repeated and recorded, which measures its lag.
func (f Reads) repeat(ctx context.Context, settling history.Event, stopped time.Duration, last settle.Result) ending {
	amiss := last.Amiss()
	progressed := stopped
	if resumed, _ := f.Load.Situation.TCPResumed(); f.Limits.Requested.Settle == 0 { // an update may wait in an old connection
		progressed = max(stopped, resumed)
	}
	timeout := f.patience(last, progressed)
	boundsPassed := f.boundsPassed(stopped, last.Disagree) // The first round after that is recorded.
	reportAt := limits.Silence
	hasFailed := sync.OnceValue(func() bool { return f.HasFailed(ctx) })
	clean := 0         // rounds in a row that found nothing to wait for
	forbidden := false // whether the claim has turned out not to allow the loss
	for failures := 0; failures < maxFailedRounds; {
		now := f.Load.Recorder.Now()
		nextDue := cmp.Or(boundsPassed, progressed+timeout) // A round begins when the timeout has passed.
		pause := min(f.pause(now-stopped, now-progressed), nextDue-now)
		if clean > 0 { // the next round only has to confirm it
			pause = 0
		}
		if cut := f.cannotSettle(progressed - stopped); cut != "" {
			return ending{amiss: amiss, cut: cut}
		}
		byDefaultInRealTime := f.Limits.Requested.Settle == 0 && !f.Limits.Virtual
		if byDefaultInRealTime && now-stopped > f.AfterFailure && hasFailed() {
			return ending{amiss: amiss, cut: "the trial had already failed"}
		}
		if now+pause-stopped > reportAt {
			reportAt = f.reportWait(now-stopped, reportAt, amiss, last, timeout)
		}
		if !f.Load.Watch(ctx, last.Behind, max(pause, time.Millisecond)) {
			break
		}
		began := f.Load.Recorder.Now()
		due := began >= max(progressed+timeout, boundsPassed)
		testsBounds := boundsPassed > 0 && began >= boundsPassed
		mayGiveUp := due && clean == 0
		mayConfirm := clean+1 >= cleanRounds
		mayBeLast := mayGiveUp || mayConfirm
		recorded := mayBeLast || last.Drains || testsBounds
		if testsBounds {
			boundsPassed = 0
		}
		round, timedOut := f.round(ctx, recorded)
		if round.Improved {
			progressed = max(progressed, f.Load.Recorder.Now())
		}
		if round.Complete {
			// Reads from random quorums may agree in one round and differ in the next, which then gets the longer wait.
			timeout = f.patience(round, progressed)
			due = due && began >= progressed+timeout
		}
		clean++
		isLost := !forbidden && f.showsLoss(round, began-stopped)
		if round.Amiss() != "" && !isLost || !round.Complete {
			clean = 0
		}
		if clean >= cleanRounds && isLost && !f.allows(ctx, settling, f.endWith(began, round)) {
			forbidden = true
			clean = 0
		}
		last = round
		amiss = cmp.Or(round.Amiss(), amiss)
		stuck := recorded && due && !round.Improved
		switch {
		case timedOut:
			failures = maxFailedRounds
		case stuck && round.Missing: // reads that failed do not excuse this
			return f.endWith(began, round)
		case !round.Complete && due:
			failures++
		case clean >= cleanRounds, stuck && round.Complete && clean == 0:
			return f.endWith(began, round)
		}
	}
	return ending{amiss: amiss, cut: "the repeated reads failed"}
}

// pause returns the time between two rounds, which grows with the wait and with the time since the last progress.
func (f Reads) pause(waited, stalled time.Duration) time.Duration {
	longest := f.Limits.Settle() / 4
	if stalled > f.Limits.Settle() {
		longest = stalled / 2
	}
	if !f.Limits.Virtual {
		longest = min(longest, settleReportEvery)
	}
	grown := max(stalled, waited/8, MinPause)
	return max(min(grown, longest), f.Load.Rest())
}

// reportWait prints a line about a wait that has reached the length due, and returns when the next line is due.
func (f Reads) reportWait(waited, due time.Duration, amiss string, last settle.Result, timeout time.Duration) time.Duration {
	switch {
	case due == limits.Silence:
		f.Logf("%s; repeating the final reads until that has not improved for %v …", amiss, timeout.Round(100*time.Millisecond))
	case f.Limits.Virtual: // the wait passes in a moment
	case last.Lacking > 0:
		lacking := plural.Count(last.Lacking, "acknowledged update")
		f.Logf("still settling after %.0f s: a node lacks at least %s …", waited.Seconds(), lacking)
	default:
		f.Logf("still settling after %.0f s: %s …", waited.Seconds(), amiss)
	}
	return max(due, waited) + settleReportEvery
}

// patience returns how long the reads are repeated after the last progress, given the last round.
func (f Reads) patience(last settle.Result, progressed time.Duration) time.Duration {
	healed := f.Load.Situation.LastHealed()
	limit := f.Limits.CatchUp(last.Disagree)
	mayAwaitRetry := last.Disagree && healed > 0 // A replica may try to reconnect only rarely.
	if mayAwaitRetry && f.Limits.Requested.Settle == 0 && f.Limits.NeedsAgreement() {
		return max(limit, (healed + limits.ReplicaRetry - progressed).Round(time.Second))
	}
	return limit
}

// cannotSettle returns why the wait must end, or "". The system was
// last seen to make progress when it had been given the time catchingUp.
func (f Reads) cannotSettle(catchingUp time.Duration) string {
	if timeout := f.Limits.CatchUp(true); catchingUp >= limits.MaxSettleTimeouts*timeout {
		limit := f.Limits.Describe("Settle", timeout)
		return fmt.Sprintf("the system was still catching up after %d times %s", limits.MaxSettleTimeouts, limit)
	}
	return ""
}

// round issues every worker's final operations once, and adds them to the history if recorded is set.
func (f Reads) round(ctx context.Context, recorded bool) (round settle.Result, timedOut bool) {
	ctx, cancel := context.WithTimeout(ctx, f.Limits.Final)
	defer cancel()
	round = f.Load.FinalRound(ctx, f.Generator, recorded, max(Patience, 2*f.Limits.Client))
	timedOut = errors.Is(context.Cause(ctx), context.DeadlineExceeded)
	if timedOut {
		f.Logf("the final operations timed out and were stopped")
	}
	return round, timedOut
}
