package runtime

import "unsafe"

// Computation takes no virtual time, so a goroutine that waits for the clock in a loop would wait forever.
// It therefore sleeps for simPollSleep whenever the program has done simPollLimit units of polling at one
// virtual time. Writing starts the count again, so that a loop which only reads the clock for its log
// lines is reported as a spin.
const (
	simPollLimit = 1000
	simPollSleep = 1e6

	simClockCost   = 1
	simGoschedCost = 5
	simCallCost    = 30
)

var simPolls int

// simCanPark reports whether the caller is a goroutine of the program that may block.
//
//go:nosplit
func simCanPark() bool {
	gp := getg()
	return gp == gp.m.curg && gp.m.locks == 0 && gp.m.preemptoff == "" && gp.m.dying == 0 && gp.syscallsp == 0
}

func simPoll(cost int) {
	if simPolls += cost; simPolls > simPollLimit && simCanPark() && !isSystemGoroutine(getg(), false) {
		simPolls = 0
		timeSleep(simPollSleep)
	}
}

// A goroutine that retries at once and logs each failure would keep the others from ever removing the cause. After
// simLogBurst lines at one virtual time it therefore sleeps, twice as long each time. If it still goes on after
// simMaxLogPauses, which add up to four seconds, it is left to be reported as a spin.
const (
	simLogBurst     = 500
	simMaxLogPauses = 12
)

var simLog struct {
	at            int64 // the virtual time of the last line
	pausedUntil   int64
	lines, pauses int
}

// simPaceLog is called after a write to standard output or error.
func simPaceLog() {
	if simLog.at != simState.now {
		simLog.at, simLog.lines = simState.now, 0
		if simState.now > simLog.pausedUntil+1e9 { // more than the delays of simDelay add up to
			simLog.pauses = 0
		}
	}
	if simLog.lines++; simLog.lines > simLogBurst && simLog.pauses < simMaxLogPauses {
		pause := int64(simPollSleep) << simLog.pauses
		simLog.lines, simLog.pauses, simLog.pausedUntil = 0, simLog.pauses+1, simState.now+pause
		timeSleep(pause)
	}
}

// simGosched hides simPoll from the compiler, which forbids write barriers in what exitsyscall calls.
// That calls Gosched only when it has a P, so they are safe.
var simGosched func()

func init() { simGosched = func() { simPoll(simGoschedCost) } }

// simWall holds what the harness had set the wall clock to at the last time.Now, and what that returned.
var simWall struct{ set, returned int64 }

// simReadClock is called by time.Now. As on a real machine, each reading is later than the one before, unless
// the clock was set back. Servers rely on that to order writes and to generate IDs.
func simReadClock() {
	simPoll(simClockCost)
	h := simHeader()
	h.WallReads++
	if h.Wall < simWall.set {
		simWall.returned = h.Wall
	} else {
		simWall.returned = max(h.Wall, simWall.returned+1)
	}
	simWall.set = h.Wall
}

//go:nosplit
func simNow() (sec int64, nsec int32, mono int64) {
	wall := simHeader().Wall
	if wall == simWall.set {
		wall = simWall.returned
	}
	if sec, nsec = wall/1e9, int32(wall%1e9); nsec < 0 {
		sec, nsec = sec-1, nsec+1e9
	}
	return sec, nsec, simState.now
}

// simTicks implements cputicks. It never returns the same value twice.
//
//go:nosplit
func simTicks() int64 {
	simLastTick = max(simLastTick+1, simState.now)
	return simLastTick
}

var simLastTick int64

// simIdentity tells package x509 that the program is simulated.
//
//go:linkname simIdentity
func simIdentity() unsafe.Pointer { return simAt(0) }

// simProcs is what GOMAXPROCS reports. The program has one P whatever it asks for.
var simProcs = simCPUs

// simCPUs is what NumCPU reports.
const simCPUs = 4

func simSetProcs(n int) (old int) {
	if old = simProcs; n > 0 {
		simProcs = n
	}
	return old
}
