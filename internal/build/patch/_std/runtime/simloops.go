package runtime

// Computation takes no virtual time, so a goroutine that waits or retries in a loop would keep the others from ever
// ending the wait. It therefore sleeps whenever its process has done simPollLimit units of work at one virtual time,
// which is about what a real machine does in simPollSleep.
//
// This file is part of both the harness's runtime and that of programs.
const (
	simPollLimit = 20_000
	simPollSleep = 1e6

	simLockCost    = 1 // also of a channel operation
	simClockCost   = 20
	simGoschedCost = 100
	simLogCost     = 100
	simCallCost    = 200
)

// A loop that goes on for long would take as much real time as virtual time. After simShortPauses, each pause is
// therefore twice as long as the one before, up to simPollSleep<<simMaxDoublings.
const (
	simShortPauses  = 1000
	simMaxDoublings = 6
	// simLoopGap is the time between two pauses that ends a loop. It is longer than a random delay.
	simLoopGap = 20e6
)

// A simLoopState belongs to a simulated process.
type simLoopState struct {
	polls int // the work at this virtual time, since the last pause

	// These describe the goroutine that seems to be in a loop.
	goid        uint64
	pauses      int
	pausedUntil int64
}

// pause makes the caller sleep.
func (l *simLoopState) pause(now int64) {
	length, goid := int64(simPollSleep), getg().goid
	l.polls = 0
	if now > l.pausedUntil+simLoopGap {
		l.goid, l.pauses = goid, 0
	}
	if goid == l.goid {
		l.pauses++
		length <<= min(max(l.pauses-simShortPauses, 0), simMaxDoublings)
		l.pausedUntil = now + length
	}
	timeSleep(length)
}

// progress is called after a system call that has succeeded. A long computation makes those, and is not a loop that waits.
func (l *simLoopState) progress() {
	if getg().goid == l.goid {
		l.pauses = 0
	}
}
