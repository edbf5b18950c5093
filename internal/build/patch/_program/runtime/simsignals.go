package runtime

import (
	"internal/runtime/sys"
	_ "unsafe" // for linkname
)

// simReceiveSignals delivers the signals that the harness has sent.
func simReceiveSignals() {
	h := simHeader()
	for ; h.Signals != 0; h.Signals &= h.Signals - 1 {
		simDeliver(uint32(sys.TrailingZeros64(h.Signals)) + 1)
	}
}

// simDeliver passes a signal to package os/signal, or takes the default action of a Go program.
func simDeliver(sig uint32) {
	if sig < _NSIG && !sigsend(sig) && !signal_ignored(sig) && sigtable[sig].flags&(_SigKill|_SigThrow|_SigPanic) != 0 {
		simDie(sig)
	}
}

// simDie ends the program as the signal would.
//
//go:nosplit
func simDie(sig uint32) {
	simHeader().FatalSignal = int32(sig)
	exit(2)
}

// simHandleSignal sees each real signal first, and reports whether it has handled it. It is a variable in
// order to hide simCall.do from the compiler, which forbids write barriers in signal handlers. An
// immediate call has none.
var simHandleSignal func(sig uint32, c *sigctxt) bool

func simSignal(sig uint32, c *sigctxt) bool {
	switch {
	case sig == _SIGSYS && c.sigFromSeccomp():
		simTrapped(c)
	case sig == _SIGPROF:
		simWatch(c)
	default:
		return false
	}
	return true
}

// A program spins if it uses simSpinTicks ticks of processor time while virtual time advances by less than
// simSpinProgress, or if it sends simSpinCalls calls at one virtual time, which take the harness's
// processor time instead. A turn counts as simTurnCalls calls.
const (
	simTickMicroseconds = 100_000
	simSpinTicks        = 50
	simSpinProgress     = 10e6
	simSpinCalls        = 1_000_000
	simTurnCalls        = 4

	simSpinProblem = "kept running without blocking or waiting for the clock"
)

var simWatched struct {
	since int64
	ticks int
}

// simWatch is called at each tick of processor time. It changes nothing that the program can see.
func simWatch(c *sigctxt) {
	if simState.now-simWatched.since >= simSpinProgress {
		simWatched.since, simWatched.ticks = simState.now, 0
	}
	simWatched.ticks++
	simLimitMemory(simHeader().MemoryLimit + simHeader().MemoryLimit/8)
	gp := getg().m.curg
	if simWatched.ticks > simSpinTicks && gp != nil && !isSystemGoroutine(gp, false) || simWatched.ticks > simSpinTicks*3/2 {
		simFail(simSpinProblem, c)
	}
}

// simFailing is set while simFail writes the traceback.
var simFailing bool

// simFail ends the program because it did something that the simulation cannot control. The context is nil
// outside a signal handler.
func simFail(problem string, c *sigctxt) {
	h := simHeader()
	h.Problem.Length = int32(copy(h.Problem.Bytes[:], problem))
	simFailing = true
	switch gp := getg().m.curg; {
	case gp == nil:
	case gp == getg():
		pc, sp := sys.GetCallerPC(), sys.GetCallerSP()
		systemstack(func() { traceback(pc, sp, 0, gp) })
	case c != nil && gp.stack.lo <= c.sigsp() && c.sigsp() < gp.stack.hi:
		tracebacktrap(simWithLine(c.sigpc()), c.sigsp(), c.siglr(), gp)
	default:
		traceback(^uintptr(0), ^uintptr(0), 0, gp)
	}
	exit(2)
}

// simWithLine returns the nearest program counter, at or before pc, that belongs to a line. The jump of an empty loop does not.
func simWithLine(pc uintptr) uintptr {
	for f := findfunc(pc); f.valid() && pc > f.entry(); pc -= sys.PCQuantum {
		if _, line := funcline(f, pc); line != 0 {
			break
		}
	}
	return pc
}

// simEscape is simFail for the standard library.
//
//go:linkname simEscape
func simEscape(problem string) bool {
	simFail(problem, nil)
	return true
}

// simCallbacks is the number of calls from C to Go that have not returned.
var simCallbacks int

// simEndCallback waits until the callbacks that began later have returned. All C code shares the stack of
// the only thread, so it must unwind in order.
func simEndCallback(depth int) {
	for simCallbacks != depth {
		timeSleep(simPollSleep)
	}
	simCallbacks--
}
