package runtime

import (
	"internal/runtime/protocol"
	"unsafe"
)

var simLoop simLoopState

// simCanPark reports whether the caller is a goroutine of the program that may block.
//
//go:nosplit
func simCanPark() bool {
	gp := getg()
	return gp == gp.m.curg && gp.m.locks == 0 && gp.m.preemptoff == "" && gp.m.dying == 0 && gp.syscallsp == 0
}

// simPoll records work that a loop might do while it waits, and sleeps if there has been too much.
func simPoll(cost int) {
	simLoop.polls += cost
	if simLoop.polls > simPollLimit && mainStarted && simCanPark() && !isSystemGoroutine(getg(), false) {
		simLoop.pause(simState.now)
	}
}

// pace is called after each call that Go code makes.
func (c *simCall) pace(result int) {
	switch writes := c.trap == simWrite || c.trap == simSendto; {
	case result == -_EAGAIN:
	case result < 0:
		simPoll(0) // forward has counted it
	case writes && c.args[0] < protocol.FirstSocket: // perhaps a log
		simPoll(simLogCost)
	case writes:
		simLoop.polls = 0
		fallthrough
	default:
		simLoop.progress()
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
	sec, nsec = wall/1e9, int32(wall%1e9)
	if nsec < 0 {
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
	old = simProcs
	if n > 0 {
		simProcs = n
	}
	return old
}

// simEntropy fills the seed of FIPS 140 mode.
//
//go:linkname simEntropy
func simEntropy(seed []byte) bool {
	for i := range seed {
		seed[i] = byte(rand())
	}
	return true
}
