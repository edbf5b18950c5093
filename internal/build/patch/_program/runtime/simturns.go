package runtime

import (
	"internal/runtime/atomic"
	"internal/runtime/protocol"
	"internal/runtime/syscall/linux"
	"unsafe"
)

// A simulated program has one thread, one P and no sysmon. Its clock and its random numbers come from the
// harness, so everything that it does, including garbage collection, follows from what the harness sends.
// Package protocol describes the exchange.

// simMemory is the address of the shared memory.
const simMemory = 0x0800_0000_0000

//go:nosplit
func simHeader() *protocol.Header { return (*protocol.Header)(simAt(0)) }

//go:nosplit
func simAt(offset uintptr) unsafe.Pointer { return unsafe.Pointer(simMemory + offset) }

var simState struct {
	startedAt int64  // the first value of now
	attached  bool   // the shared memory is mapped
	now       int64  // Header.Now, as of the current turn
	seed      uint64 // the Header.Seed from which rand draws
	turns     uint64 // that began at this virtual time
	calls     uint64 // that were sent at this virtual time
	// collectedAt is the virtual time of the last collection that simStartCollection started.
	collectedAt int64
}

// simHostCall makes a real system call. It returns a negated error number on failure.
//
//go:nosplit
func simHostCall(trap, a1, a2, a3, a4, a5, a6 uintptr) int {
	result, _, errno := linux.Syscall6(trap, a1, a2, a3, a4, a5, a6)
	if errno != 0 {
		return -int(errno)
	}
	return int(result)
}

// simAttach connects the program to the harness. It runs before the runtime is initialized.
func simAttach() {
	const mapShared = 1
	if simHostCall(simMmap, simMemory, protocol.Size, _PROT_READ|_PROT_WRITE, mapShared|simMapNoReplace, protocol.MemoryFD, 0) != simMemory {
		print("this program was built for rashomon's simulation, and runs only there, with addresses of 48 bits\n")
		exit(2)
	}
	simState.attached, simState.now, simState.seed = true, simHeader().Now, simHeader().Seed
	simState.startedAt, simState.collectedAt = simState.now, simState.now
	numCPUStartup = 1
	simDieWithHarness()
	simDieFirst()
	if isPIE := firstmoduledata.text >= 1<<32; iscgo || isPIE {
		simFixAddresses()
	}
	if iscgo {
		simRedirectVDSO()
	}
	simShareCounters()
	vdsoGettimeofdaySym, vdsoClockgettimeSym = 0, 0 // Go code then makes system calls
}

// simYield ends the program's turn, and returns when the next one begins.
func simYield(idle bool) {
	h := simHeader()
	h.Idle, h.Allocated = idle, gcController.totalAlloc.Load()
	simAwaitHarness()
	simState.turns++
	if h.Now != simState.now {
		simState.now, simState.turns, simState.calls, simLoop.polls = h.Now, 0, 0, 0
	}
	// The order of goroutines, select cases and map entries depends only on the seed and the time, so that
	// a small change to the program leaves the rest of a trial as it was.
	simOrder = simMix(simMix(h.Seed+uint64(h.Now)*simGolden) + simState.turns)
}

// simAwaitHarness lets the harness go on, and obeys its commands until it resumes the program.
func simAwaitHarness() {
	for {
		var token byte
		watched := atomic.Xchg(&simHeader().Turn, protocol.Ended) == protocol.Watched
		for watched && simHostCall(simWrite, protocol.YieldFD, uintptr(noescape(unsafe.Pointer(&token))), 1, 0, 0, 0) == -_EINTR {
		}
		n := -_EINTR
		for n == -_EINTR {
			n = simHostCall(simRead, protocol.ResumeFD, uintptr(noescape(unsafe.Pointer(&token))), 1, 0, 0, 0)
		}
		if n != 1 {
			exit(2)
		}
		if !simObey() {
			return
		}
	}
}

// simIdle is called by the scheduler when no goroutine can run.
func simIdle(pp *p) {
	deadline := pp.timers.wakeTime()
	if deadline != 0 && deadline <= simState.now || simWakeNotes() || simStartCollection() {
		return
	}
	simHeader().Deadline = deadline
	simYield(true)
	if seed := simHeader().Seed; seed != simState.seed { // the replay has branched
		simState.seed = seed
		getg().m.chacha8.Init64([4]uint64{seed})
	}
	simReceiveReplies()
	simReceiveReadiness()
	simReceiveSignals()
}

// simGolden is the increment of SplitMix64 (Steele, Lea and Flood, OOPSLA 2014).
const simGolden = 0x9e3779b97f4a7c15

// simMix is the output function of SplitMix64.
//
//go:nosplit
func simMix(z uint64) uint64 {
	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9
	z = (z ^ (z >> 27)) * 0x94d049bb133111eb
	return z ^ (z >> 31)
}

// simOrder is the state of simOrderRandom.
var simOrder uint64

// simOrderRandom makes the runtime's own choices. Values that the program asks for come from rand.
//
//go:nosplit
func simOrderRandom() uint64 {
	simOrder += simGolden
	return simMix(simOrder)
}

// Garbage is collected while the program is idle, where that does not change the order of goroutines.
const (
	// simCollectionPeriod is the virtual time after which garbage is collected, so that finalizers run.
	simCollectionPeriod = 10e9
	// simLeastGarbage is how much the heap must have grown for an earlier collection.
	simLeastGarbage = 32 << 20
	// simBusyGarbage is how far the heap may exceed the usual trigger before a busy program collects.
	simBusyGarbage = 128 << 20
)

// simStartCollection starts a garbage collection if one is due, and reports whether it did.
func simStartCollection() bool {
	if !forcegc.idle.Load() || gcphase != _GCoff {
		return false
	}
	live := gcController.heapLive.Load()
	due := simState.now-simState.collectedAt >= simCollectionPeriod && gcController.gcPercent.Load() >= 0
	if !due && live >= gcController.heapMarked+simLeastGarbage {
		trigger, _ := gcController.trigger()
		due = live >= trigger
	}
	if due {
		simState.collectedAt = simState.now
		forcegc.idle.Store(false)
		ready(forcegc.g, 0, false)
	}
	return due
}

// A simNoteWaiter is a goroutine in notetsleepg, which would otherwise block the only thread.
type simNoteWaiter struct {
	note uintptr // notes are never on a stack, and the scheduler allows no write barriers
	g    guintptr
}

var simNoteWaiters []simNoteWaiter

// simAwaitNote implements notetsleepg.
func simAwaitNote(n *note, timeout int64) bool {
	if n.key == 0 && timeout >= 0 {
		timeSleep(timeout)
	} else if n.key == 0 {
		simNoteWaiters = append(simNoteWaiters, simNoteWaiter{uintptr(unsafe.Pointer(n)), getg().guintptr()})
		gopark(nil, nil, waitReasonIOWait, traceBlockGeneric, 1)
	}
	return n.key != 0
}

// simWakeNotes readies one goroutine whose note has been woken, and reports whether there was one.
func simWakeNotes() bool {
	for i, w := range simNoteWaiters {
		if (*note)(unsafe.Pointer(w.note)).key != 0 {
			last := len(simNoteWaiters) - 1
			simNoteWaiters[i] = simNoteWaiters[last]
			simNoteWaiters = simNoteWaiters[:last]
			ready(w.g.ptr(), 0, false)
			return true
		}
	}
	return false
}
