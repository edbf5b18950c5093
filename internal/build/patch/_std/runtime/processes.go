package runtime

import "unsafe"

// A simProcess is one start of a simulated node, or all other goroutines of a bubble (the clients).
// Goroutines and timers inherit it. All code in this file relies on the turns: at most one goroutine
// of the bubble runs, and the others are blocked or in the line.
type simProcess struct {
	handler simHandler
	node    bool
	dead    bool
	// A lock is delayed with a probability of 1/stallOdds, or never if that is 0.
	stallOdds uint64
	// socketTrap is the number of the socket system call, the only one that starts interception for clients.
	socketTrap uintptr
	semaphores []simSemaphore
	loop       simLoopState
	polledAt   int64 // the virtual time to which loop.polls refers
	// stalls counts the delays of locks that followed each other, the last of which ended at stalledUntil.
	stalls       int
	stalledUntil int64
	holders      simHolderState
}

// A simHandler is the operating system of a process. It must match hooks.Handler.
type simHandler interface {
	Crash(kind string, value any)
	Escape(what string)
	Exit(code int)
	Lookup(host string) string
	PID() int
	Poll(op int, fd uintptr, mode int, timeout int64) int
	Syscall(trap uintptr, args [6]uintptr, stackLow, stackHigh uintptr) (result, errno uintptr)
	TempDir() string
	Wall(now int64) int64
}

// simGoroutine is embedded in g.
type simGoroutine struct {
	process *simProcess // nil for clients
	// unhooked is set while the goroutine runs the simulation's own code, which is not intercepted.
	unhooked bool
	locking  bool // between beginLock and endLock
}

// simBubble is embedded in synctestBubble.
type simBubble struct {
	clients *simProcess // nil if the bubble has no simulated processes
	held    []simLock
	// delayed are the goroutines that sleep in simDelayHolder, which delays none until after sparedUntil.
	delayed     []*g
	sparedUntil int64
}

// These initialize variables of package hooks and package syscalls, which are nil in other runtimes.
//
//go:linkname simNewProcessVar github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks.newProcess
//go:linkname simEnterVar github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks.enter
//go:linkname simAdoptVar github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks.adopt
//go:linkname simKillVar github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks.kill
//go:linkname simKillClientsVar github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks.killClients
//go:linkname simEndDelaysVar github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks.endHolderDelays
//go:linkname simEndInitVar github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks.endInit
//go:linkname simRaceVar github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks.race
//go:linkname simStackTopVar github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls.stackTop
var (
	simNewProcessVar  = simNewProcess
	simEnterVar       = simEnter
	simAdoptVar       = simAdopt
	simKillVar        = simKill
	simKillClientsVar = simKillClients
	simEndDelaysVar   = simEndHolderDelays
	simEndInitVar     = simEndInit
	simRaceVar        = raceenabled
	simStackTopVar    = simStackTop
)

func simNewProcess(handler simHandler, node bool, socketTrap uintptr, stallOdds uint64, holderGap int64) *simProcess {
	p := &simProcess{handler: handler, node: node, socketTrap: socketTrap, stallOdds: stallOdds}
	if holderGap != 0 {
		p.holders = simHolderState{gap: holderGap, startedAt: getg().bubble.now}
	}
	return p
}

// simEnter moves the caller into a node's process, or makes p the process of the bubble's clients.
func simEnter(p *simProcess) {
	if gp := getg(); p.dead {
		goexit1()
	} else if p.node {
		gp.process, gp.paniconfault = p, true
	} else {
		gp.bubble.clients = p
	}
}

// simAdopt makes the caller a goroutine of a node's process that is not intercepted.
func simAdopt(p *simProcess) {
	simEnter(p)
	getg().unhooked = true
}

//go:nosplit
func simStackTop(depth uintptr) unsafe.Pointer { return unsafe.Pointer(getg().stack.hi - depth) }

// simCurrent returns the caller's process, or nil if the caller is not intercepted.
//
//go:nosplit
func simCurrent() *simProcess {
	gp := getg()
	switch {
	case gp.bubble == nil || gp.unhooked:
		return nil
	case gp.process != nil && gp.process.node:
		return gp.process
	}
	return gp.bubble.clients
}

// simInNode reports whether the caller is a node's own code.
//
//go:linkname simInNode
func simInNode() bool {
	p := simCurrent()
	return p != nil && p.node
}

// simIdentity returns a value that identifies the caller's process, or nil if it has none.
//
//go:linkname simIdentity
func simIdentity() unsafe.Pointer { return unsafe.Pointer(simCurrent()) }

// simOwner returns the process of the goroutines and timers that gp creates.
func simOwner(gp *g) *simProcess {
	if gp.unhooked {
		return nil
	}
	return gp.process
}

// simInherit initializes a new goroutine. A fault in a node, such as a read beyond the end of a
// mapped file, becomes a panic, which ends only that node.
func simInherit(gp, parent *g) {
	gp.simGoroutine = simGoroutine{process: simOwner(parent)}
	gp.paniconfault = gp.process != nil && gp.process.node
}

// simUnhook suspends interception until simRehook, and returns the handler.
func simUnhook(p *simProcess) simHandler {
	if p.dead { // simKill could not remove this goroutine
		goexit1()
	}
	getg().unhooked = true
	return p.handler
}

func simRehook() {
	gp := getg()
	if gp.process != nil && gp.process.dead { // it has killed itself
		goexit1()
	}
	gp.unhooked = false
}

// Simulated descriptors have these leading bits; see package syscalls.
const (
	simFileBits   = 2
	simSocketBits = 3
	simKindShift  = 29
)

// simIntercepts reports whether a system call goes to simSyscall.
//
//go:nosplit
//go:linkname simIntercepts
func simIntercepts(trap, a1 uintptr) bool {
	p := simCurrent()
	return p != nil && (p.node || trap == p.socketTrap || a1>>simKindShift == simSocketBits)
}

// simSyscall must note where the stack is before it can move, because arguments may point into it.
//
//go:nosplit
//go:linkname simSyscall
func simSyscall(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2, errno uintptr) {
	gp := getg()
	low, high := gp.stack.lo, gp.stack.hi
	p := simCurrent()
	r1, errno = simUnhook(p).Syscall(trap, [6]uintptr{a1, a2, a3, a4, a5, a6}, low, high)
	simRehook()
	p.countCall(a1, errno)
	if GOARCH == "amd64" && errno == 0 { // Linux leaves the third argument in the second result's register
		r2 = a3
	}
	return r1, r2, errno
}

// The operations of simHandler.Poll; see package hooks.
const (
	simPollCheck = iota
	simPollWait
	simPollSetDeadline
	simPollUnblock
)

// simPolled reports whether pd is really the number of a simulated socket.
func simPolled(pd *pollDesc) bool { return uintptr(unsafe.Pointer(pd))>>simKindShift == simSocketBits }

// simPollOpen is poll_runtime_pollOpen for a simulated descriptor. Like real files, simulated ones
// cannot be polled.
func simPollOpen(fd uintptr) (*pollDesc, int) {
	if fd>>simKindShift == simFileBits {
		return nil, 1 // EPERM
	}
	return (*pollDesc)(unsafe.Pointer(fd)), 0
}

func simPoll(op int, pd *pollDesc, mode int, timeout int64) int {
	p := simCurrent()
	if p == nil { // the simulation has ended
		return pollErrClosing
	}
	defer simRehook()
	return simUnhook(p).Poll(op, uintptr(unsafe.Pointer(pd)), mode, timeout)
}

// simLookup resolves a host name for a simulated process. The address is empty if there is no such host.
//
//go:linkname simLookup
func simLookup(host string) (address string, simulated bool) {
	p := simCurrent()
	if p == nil {
		return "", false
	}
	defer simRehook()
	return simUnhook(p).Lookup(host), true
}

//go:linkname simTempDir
func simTempDir() string { return getg().process.handler.TempDir() }

// simPID returns the caller's process ID, or 0 if that is the real one.
//
//go:linkname simPID
func simPID() int {
	switch {
	case simInNode():
		return getg().process.handler.PID()
	case simInitializing():
		return 1<<22 + 1 // no real process has it
	}
	return 0
}

// simEscape reports an escape, if the caller is simulated. In a node, it does not return.
//
//go:linkname simEscape
func simEscape(what string) (simulated bool) {
	p := simCurrent()
	if p == nil {
		return false
	}
	simUnhook(p).Escape(what)
	if p.node {
		goexit1()
	}
	simRehook()
	return true
}

// simExit ends the caller's node. Its handler must call simKill.
//
//go:linkname simExit
func simExit(code int) {
	simUnhook(simCurrent()).Exit(code)
	goexit1()
}

// simCrash is like simExit, for a panic or a fatal error. It returns if the caller is not a node.
func simCrash(kind string, value any) {
	if gp := getg(); simInNode() && gp == gp.m.curg && gp.m.locks == 0 {
		if kind == "panic" {
			runningPanicDefers.Add(-1)
		}
		simUnhook(gp.process).Crash(kind, value)
		goexit1()
	}
}

// simSpinVar hides simSpin from the compiler, which forbids write barriers in what exitsyscall calls.
// That calls Gosched only when it has a P, so they are safe.
var simSpinVar func()

func init() { simSpinVar = simSpin }

// simSpin is called by Gosched.
func simSpin() { simCurrent().poll(simGoschedCost) }

// count records work that a loop might do while it waits, and reports whether there has been too much.
func (p *simProcess) count(cost int) bool {
	if now := getg().bubble.now; p.polledAt != now {
		p.loop.polls, p.polledAt = 0, now
	}
	p.loop.polls += cost
	return p.loop.polls > simPollLimit
}

// poll is like count, but then sleeps.
func (p *simProcess) poll(cost int) {
	if gp := getg(); p.count(cost) && gp == gp.m.curg && gp.m.locks == 0 {
		p.loop.pause(gp.bubble.now)
	}
}

// countCall records a system call with its first argument. It never sleeps, because a kill would then leave
// os.Stderr locked for all nodes.
func (p *simProcess) countCall(fd, errno uintptr) {
	const again = 11 // EAGAIN
	switch {
	case errno == again:
	case errno != 0:
		p.count(simCallCost)
	case fd == 1 || fd == 2:
		p.count(simLogCost)
	default:
		p.loop.polls = 0
		p.loop.progress()
	}
}

// simEntropy fills the seed of FIPS 140 mode, if the caller is simulated.
//
//go:linkname simEntropy
func simEntropy(seed []byte) bool { return bubbleRead(seed) }

// simRunning reports whether any goroutine of the process is in a simulation.
//
//go:linkname simRunning
func simRunning() bool { return simBubbles > 0 }

// simEpoch is the virtual time at which a bubble starts.
const simEpoch = 946684800e9

// simNow is time.Now in a node, where only the wall clock is skewed, and in package initialization.
// The monotonic reading is negated, which tells package time that it is relative to the start of the process.
func simNow() (sec int64, nsec int32, mono int64) {
	gp := getg()
	if gp.bubble == nil {
		return simEpoch / 1e9, 0, -1
	}
	gp.process.poll(simClockCost)
	wall := gp.process.handler.Wall(gp.bubble.now)
	sec, nsec = wall/1e9, int32(wall%1e9)
	if nsec < 0 {
		sec, nsec = sec-1, nsec+1e9
	}
	return sec, nsec, simEpoch - gp.bubble.now - 1
}

// simNanotime takes the place of nanotime for packages that link to it.
//
//go:linkname simNanotime runtime.nanotime
func simNanotime() int64 {
	const uptime = 3600e9
	switch {
	case simCurrent() != nil:
		return uptime + getg().bubble.now - simEpoch
	case simInitializing():
		return uptime
	}
	return nanotime()
}
