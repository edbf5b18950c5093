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
	// maxSettleTimeouts limits the whole wait for a system that keeps making progress, in settle timeouts.
	maxSettleTimeouts = 30
	// cleanRounds is how many rounds in a row must find nothing amiss once one has. Where each read goes
	// to a random replica, a single round may miss the one that lacks an update.
	cleanRounds = 4
	// maxFailedRounds is how many rounds may be incomplete once the settle timeout has passed.
	maxFailedRounds = 3
	// minSettlePause is the shortest pause between two rounds of final reads.
	minSettlePause = 100 * time.Millisecond
)

func (t *Trial) settleTimeout() time.Duration {
	return cmp.Or(t.Timeouts.Settle, settle.DefaultTimeout)
}

// final issues the final operations, and repeats them while acknowledged updates are missing or nodes
// disagree. The last round is the final phase, and what came before it is the settling phase. Both
// phases are therefore recorded afterwards. A trial that must stop before the system has settled or
// stopped making progress has no final phase, so that nothing is taken for lost.
func (r *run) final(ctx context.Context) {
	stopped := r.recorder.Now()
	r.load.situation.note(history.Event{Type: history.PhaseBegins, Phase: history.Final}, stopped)
	first, timedOut := r.finalRound(ctx, true)
	final := history.Event{Type: history.PhaseBegins, Phase: history.Final, Time: stopped}
	settling := history.Event{Type: history.PhaseBegins, Phase: history.Settling, Time: stopped}
	repeats := unsettled(first) != "" && first.Repeatable
	if repeats && timedOut {
		settling.Detail, settling.Reason = unsettled(first), "the first reads timed out"
	} else if repeats {
		r.load.situation.note(settling, stopped)
		final.Time, settling.Detail, settling.Reason = r.repeatFinalReads(ctx, stopped, first)
	}
	if ctx.Err() != nil {
		return
	}
	if repeats {
		r.note(settling)
	}
	if r.phase = history.Final; settling.Reason == "" {
		r.note(final)
	}
}

// repeatFinalReads returns when the last round began and what it found amiss, or why it had to stop
// early. Rounds that only watch for progress stay out of the history, where they would count the same
// stale reads many times. Those that drain queues cannot.
func (r *run) repeatFinalReads(ctx context.Context, stopped time.Duration, last settle.Result) (final time.Duration, amiss, cut string) {
	timeout, progressed, amiss := r.settleTimeout(), stopped, unsettled(last)
	if resumed, _ := r.load.situation.tcpResumed(); r.Timeouts.Settle == 0 { // an update may wait in an old connection
		progressed = max(stopped, resumed)
	}
	for announced, failures, clean := false, 0, 0; failures < maxFailedRounds; {
		now := r.recorder.Now()
		// The pause grows with the wait, and a round begins when the timeout has passed.
		pause := min(max(now-progressed, (now-stopped)/8, minSettlePause), timeout/4, progressed+timeout-now)
		if clean > 0 { // the next round only has to confirm it
			pause = 0
		}
		if cut := r.cannotSettle(progressed-stopped, pause); cut != "" {
			return 0, amiss, cut
		}
		if !announced && now+pause-stopped > progressEvery {
			announced = true
			r.tell("%s; repeating the final reads until that has not improved for %v …", amiss, timeout)
		}
		if !sleep(ctx, max(pause, time.Millisecond)) {
			break
		}
		began := r.recorder.Now()
		due := began >= progressed+timeout
		recorded := due && clean == 0 || clean+1 >= cleanRounds || last.Drains
		round, timedOut := r.finalRound(ctx, recorded)
		if round.Improved {
			progressed = max(progressed, r.recorder.Now())
		}
		if clean++; unsettled(round) != "" || !round.Complete {
			clean = 0
		}
		switch last, amiss = round, cmp.Or(unsettled(round), amiss); {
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

// cannotSettle returns why there is no time for a pause and another round, or "". The system was
// last seen to make progress when it had been given the time catchingUp.
func (r *run) cannotSettle(catchingUp, pause time.Duration) string {
	if catchingUp >= maxSettleTimeouts*r.settleTimeout() {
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

// finalRound issues every worker's final operations once, and adds them to the history if recorded is set.
func (r *run) finalRound(ctx context.Context, recorded bool) (round settle.Result, timedOut bool) {
	ctx, cancel := context.WithTimeout(ctx, r.atMost(r.finalTimeout(), closeReserve+checkReserve))
	defer cancel()
	r.load.settling.Begin()
	r.load.unrecorded.Store(!recorded)
	for _, seat := range r.load.seats {
		if seat.worker.Node != seat.home && !r.Target.LeaderOnly { // its node did not answer in the last round
			seat.sit(seat.home)
		}
	}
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
