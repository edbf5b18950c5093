package clientload

import (
	"math/rand/v2"
	"time"

	"github.com/rashomon-io/rashomon/internal/trial/session"
)

const (
	// maxBackOff is how often session.RetryPause is doubled at most.
	maxBackOff = 4
	// restPerOperation is roughly the idle time of a traced cluster that costs as much as one operation.
	restPerOperation = 5 * time.Millisecond
)

// Rest returns the least pause before the last round is repeated, only to see whether anything has changed.
// A round may have more operations than the whole faults phase. With this pause, polling costs no more than waiting.
func (l *Load) Rest() time.Duration {
	if !l.Sparing {
		return 0
	}
	return time.Duration(l.lastRound.Load()) * restPerOperation
}

// admits reports whether the Focus lets a step go ahead that is due.
func (l *Load) admits(step plannedStep) bool {
	return l.Focus == nil || !step.deferrable || l.Focus.Admits(l.Recorder.Now(), l.Calibration.OfferedRate())
}

// deferral returns the time until a step that was not admitted is due again. It is distributed like the pauses of the rate,
// so a burst has that rate from its first moment. Only a simulation has a Focus, and there the seed decides the number.
func (l *Load) deferral() time.Duration {
	return 1 + time.Duration(rand.ExpFloat64()*float64(l.Interval()))
}

// retryPause returns how long the worker waits after a failure. The pause grows with the tries of a final operation
// and, under a Focus, with the failures in a row: a refusal can cost a server more than an answer does.
func (s *seat) retryPause(r *Round) time.Duration {
	doublings := r.try - 1
	if s.load.Focus != nil && r.tries == 1 {
		doublings = max(s.unanswered-1, 0)
		if s.load.LeaderOnly { // It may have to ask every node.
			doublings /= max(len(s.load.Serving()), 1)
		}
	}
	return session.RetryPause << min(doublings, maxBackOff)
}
