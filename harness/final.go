package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/load"
	"github.com/rashomon-io/rashomon/harness/internal/settle"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
)

const (
	// maxSettleTimeouts limits the whole wait for a system that keeps making progress, in settle timeouts.
	maxSettleTimeouts = 30
	// maxSettlingOfFailed limits the default wait in real time if the trial has already broken the claim. The wait can
	// then only add lost updates to the result.
	maxSettlingOfFailed = time.Minute
	// cleanRounds is how many rounds in a row must find nothing amiss once one has. Where each read goes
	// to a random replica, a single round may miss the one that lacks an update.
	cleanRounds = 4
	// maxFailedRounds is how many rounds may be incomplete once the settle timeout has passed.
	maxFailedRounds = 3
	// minSettlePause is the shortest pause between two rounds of final reads.
	minSettlePause = 100 * time.Millisecond
	// settleReportEvery is the time between two lines about a long wait.
	settleReportEvery = 15 * time.Second
	// finalPatience is how long a node may answer nothing before its workers move to another one.
	finalPatience = 2 * time.Second
	// These are the default settle timeouts in simulation. Nodes that disagree may have yet to sync. If all
	// lack an update, only a cache or a batch can still be holding it.
	virtualSyncTimeout  = 5 * time.Minute
	virtualCacheTimeout = 90 * time.Second
	// retryTimeout is how long after the last fault a real replica may stand still. Many reconnect once a minute.
	retryTimeout = 70 * time.Second
)

func (t *Trial) settleTimeout() time.Duration {
	return cmp.Or(t.Timeouts.Settle, settle.DefaultTimeout)
}

// settleLimit is the settle timeout for a system that lacks updates, and whose nodes may disagree. Idle
// nodes cost some real time even in simulation, so it is long only if a late update would break the claim.
func (t *Trial) settleLimit(disagree bool) time.Duration {
	switch {
	case t.isVirtual() && disagree && t.needsAgreement():
		return cmp.Or(t.Timeouts.Settle, virtualSyncTimeout)
	case t.isVirtual() && t.needsLateUpdates():
		return cmp.Or(t.Timeouts.Settle, virtualCacheTimeout)
	}
	return t.settleTimeout()
}

// needsLateUpdates reports whether the claim allows updates to be late, but not to be lost.
func (t *Trial) needsLateUpdates() bool {
	return slices.ContainsFunc([]anomaly.Name{anomaly.StaleRead, anomaly.OutOfOrder, anomaly.WrongCount}, t.policy().Allows) && !t.allowsLoss()
}

// needsAgreement reports whether the claim allows a replica to lag, but not to stay behind.
func (t *Trial) needsAgreement() bool {
	return t.policy().Needs(guarantee.Agreement) || t.needsLateUpdates()
}

// patience returns how long the reads are repeated after the last progress, given the last round.
func (f finalReads) patience(last settle.Result, progressed time.Duration) time.Duration {
	t, healed := f.trial, f.load.Situation.LastHealed()
	limit := t.settleLimit(last.Disagree)
	if last.Disagree && healed > 0 && t.Timeouts.Settle == 0 && t.needsAgreement() {
		return max(limit, (healed + retryTimeout - progressed).Round(time.Second))
	}
	return limit
}

// allowsLoss reports whether the claim allows lost commits. One with an isolation level is taken to be about transactions.
func (t *Trial) allowsLoss() bool {
	claim := t.policy()
	return claim.AllowsLoss(len(claim.Levels()) > 0)
}

// finalReads runs the settling and final phases.
type finalReads struct {
	trial     *Trial
	load      *load.Load
	generator func(worker int) load.Generator
	// readBack is called when the wait is over. If the round that it returns has not settled, the wait begins again.
	readBack func(ctx context.Context, f finalReads, settled, repeatable bool) settle.Result
}

// run issues the final operations, and repeats them while acknowledged updates are missing or nodes
// disagree. The last round is the final phase, and what came before it is the settling phase. Both
// phases are therefore recorded afterwards. A trial that must stop before the system has settled or
// stopped making progress has no final phase, so that nothing is taken for lost. It returns false if
// ctx ended first.
func (f finalReads) run(ctx context.Context) bool {
	stopped := f.load.Recorder.Now()
	f.load.Situation.Note(history.Event{Type: history.PhaseBegins, Phase: history.Final}, stopped)
	first, timedOut := f.round(ctx, true)
	final := history.Event{Type: history.PhaseBegins, Phase: history.Final, Time: stopped}
	settling := history.Event{Type: history.PhaseBegins, Phase: history.Settling, Time: stopped}
	repeats := unsettled(first) != "" && first.Repeatable
	if repeats && timedOut {
		settling.Detail, settling.Reason = unsettled(first), "the first reads timed out"
	} else if repeats {
		f.load.Situation.Note(settling, stopped)
		final.Time, settling.Detail, settling.Reason = f.repeat(ctx, stopped, first)
	}
	if ctx.Err() == nil {
		// Under such a claim, all nodes may rightly lack some updates.
		resolved := f.trial.policy().LimitsLoss() && settling.Reason == "" && f.load.NodesAgree()
		if round := f.readBack(ctx, f, (settling.Detail == "" || resolved) && !timedOut, first.Repeatable && !first.Drains); unsettled(round) != "" {
			repeats = true
			final.Time, settling.Detail, settling.Reason = f.repeat(ctx, f.load.Recorder.Now(), round)
		}
	}
	if ctx.Err() != nil {
		return false
	}
	if repeats {
		f.load.Note(settling)
	}
	if settling.Reason == "" {
		f.load.Note(final)
	}
	return true
}

// repeat returns when the last round began and what it found amiss, or why it had to stop
// early. Rounds that only watch for progress stay out of the history, where they would count the same
// stale reads many times. Those that drain queues cannot. Between rounds, one read of each replica that is behind is
// repeated and recorded, which measures its lag.
func (f finalReads) repeat(ctx context.Context, stopped time.Duration, last settle.Result) (final time.Duration, amiss, cut string) {
	progressed, amiss := stopped, unsettled(last)
	if resumed, _ := f.load.Situation.TCPResumed(); f.trial.Timeouts.Settle == 0 { // an update may wait in an old connection
		progressed = max(stopped, resumed)
	}
	timeout := f.patience(last, progressed)
	boundsPassed := f.boundsPassed(stopped, last.Disagree) // The first round after that is recorded.
	reportAt := progressEvery
	hasFailed := sync.OnceValue(func() bool {
		_, _, proven := f.trial.partialCheck().violation(ctx)
		return proven
	})
	for failures, clean := 0, 0; failures < maxFailedRounds; {
		now := f.load.Recorder.Now()
		// The pause grows with the wait, and a round begins when the timeout has passed.
		longest := f.trial.settleTimeout() / 4
		if now-progressed > f.trial.settleTimeout() {
			longest = (now - progressed) / 2
		}
		if !f.trial.isVirtual() {
			longest = min(longest, settleReportEvery)
		}
		pause := min(max(now-progressed, (now-stopped)/8, minSettlePause), longest)
		pause = min(max(pause, f.load.Rest()), cmp.Or(boundsPassed, progressed+timeout)-now)
		if clean > 0 { // the next round only has to confirm it
			pause = 0
		}
		if cut := f.cannotSettle(progressed-stopped, pause); cut != "" {
			return 0, amiss, cut
		}
		byDefaultInRealTime := f.trial.Timeouts.Settle == 0 && !f.trial.isVirtual()
		if byDefaultInRealTime && now-stopped > maxSettlingOfFailed && hasFailed() {
			return 0, amiss, "the trial had already failed"
		}
		if now+pause-stopped > reportAt {
			reportAt = f.reportWait(now-stopped, reportAt, amiss, last, timeout)
		}
		if !f.load.Watch(ctx, last.Behind, max(pause, time.Millisecond)) {
			break
		}
		began := f.load.Recorder.Now()
		due, testsBounds := began >= max(progressed+timeout, boundsPassed), boundsPassed > 0 && began >= boundsPassed
		recorded := due && clean == 0 || clean+1 >= cleanRounds || last.Drains || testsBounds
		if testsBounds {
			boundsPassed = 0
		}
		round, timedOut := f.round(ctx, recorded)
		if round.Improved {
			progressed = max(progressed, f.load.Recorder.Now())
		}
		if round.Complete {
			// Reads from random quorums may agree in one round and differ in the next, which then gets the longer wait.
			timeout = f.patience(round, progressed)
			due = due && began >= progressed+timeout
		}
		clean++
		if unsettled(round) != "" || !round.Complete {
			clean = 0
		}
		last, amiss = round, cmp.Or(unsettled(round), amiss)
		switch {
		case timedOut:
			failures = maxFailedRounds
		case recorded && due && round.Missing && !round.Improved: // reads that failed do not excuse this
			return began, unsettled(round), ""
		case !round.Complete && due:
			failures++
		case clean >= cleanRounds, round.Complete && recorded && clean == 0 && due && !round.Improved:
			return began, unsettled(round), ""
		}
	}
	return 0, amiss, "the repeated reads failed"
}

// reportWait prints a line about a wait that has reached the length due, and returns when the next line is due.
func (f finalReads) reportWait(waited, due time.Duration, amiss string, last settle.Result, timeout time.Duration) time.Duration {
	switch {
	case due == progressEvery:
		f.trial.tell("%s; repeating the final reads until that has not improved for %v …", amiss, timeout)
	case f.trial.isVirtual(): // the wait passes in a moment
	case last.Lacking > 0:
		f.trial.tell("still settling after %.0f s: a node lacks at least %s …", waited.Seconds(), plural.Count(last.Lacking, "acknowledged update"))
	default:
		f.trial.tell("still settling after %.0f s: %s …", waited.Seconds(), amiss)
	}
	return max(due, waited) + settleReportEvery
}

// unsettled describes what a round found amiss. It is empty if the system has settled.
func unsettled(round settle.Result) string {
	switch {
	case round.Missing:
		return "some reads lacked acknowledged updates"
	case round.Disagree:
		return "nodes disagreed"
	case round.Changed:
		return "some reads differed from those before the restart"
	}
	return ""
}

// cannotSettle returns why there is no time for a pause and another round, or "". The system was
// last seen to make progress when it had been given the time catchingUp.
func (f finalReads) cannotSettle(catchingUp, pause time.Duration) string {
	if timeout := f.trial.settleLimit(true); catchingUp >= maxSettleTimeouts*timeout {
		return fmt.Sprintf("the system was still catching up after %d times %s", maxSettleTimeouts, f.trial.describeTimeout("Settle", timeout))
	}
	if f.trial.isVirtual() {
		return ""
	}
	if f.trial.atMost(pause, closeReserve+checkReserve+time.Second) < pause {
		return errOutOfTime.Error()
	}
	return ""
}

// round issues every worker's final operations once, and adds them to the history if recorded is set.
func (f finalReads) round(ctx context.Context, recorded bool) (round settle.Result, timedOut bool) {
	ctx, cancel := context.WithTimeout(ctx, f.trial.atMost(f.trial.finalTimeout(), closeReserve+checkReserve))
	defer cancel()
	round = f.load.FinalRound(ctx, f.generator, recorded, max(finalPatience, 2*f.trial.Timeout))
	timedOut = errors.Is(context.Cause(ctx), context.DeadlineExceeded)
	if timedOut {
		f.trial.tell("the final operations timed out and were stopped")
	}
	return round, timedOut
}
