package runtime

import (
	"internal/goarch"
	"internal/runtime/atomic"
	"internal/runtime/gc"
	"unsafe"
)

// Goroutines of bubbles take turns: one runs until it waits, and then the next one in the
// line does. Who has the turn keeps it in system calls, when it is preempted, and while the
// garbage collector has it wait. So what they do does not depend on how fast the machine is.
//
//go:linkname turns runtime.turns
var turns struct {
	mu     mutex
	holder guintptr // who has the turn; a g0 while it is passed on; 0 if nobody wants it
	line   gQueue   // who is runnable, and waits for the turn
	halted gQueue   // who would be, if its node did not stand still
	still  uint64   // the nodes that do, a bit each
	state  uint64   // of the random numbers
}

// bubbleSeed is GODEBUG=bubbleseed: what is random in bubbles follows from it.
//
//go:linkname bubbleSeed runtime.bubbleSeed
var bubbleSeed atomic.Int32

// beginTurns gives the turn to the goroutine that begins a bubble.
//
//go:linkname beginTurns runtime.beginTurns
func beginTurns(root *g) {
	settleHeap()
	startingStackSize = 8 << 10 // else most stacks are copied twice: only garbage collection learns how large they get
	turns.state = uint64(bubbleSeed.Load()) * 0x9e3779b97f4a7c15
	turns.holder.set(root)
}

// settleHeap has what is allocated from now on lie at the same addresses, whatever the process
// did before, as long as garbage is collected at the same moments: maps of pointers are ordered
// by them. It uses up all room below a round address, of pages and then of objects of each size.
//
//go:linkname settleHeap runtime.settleHeap
func settleHeap() {
	if bubbleSeed.Load() == 0 || gcController.gcPercent.Load() >= 0 {
		return
	}
	const round = 16 << 20
	from := alignUp(mheap_.curArena.base, round)
	for uintptr(mallocgc(pageSize, nil, false)) < from {
	}
	var pointer any = unsafe.Pointer(nil)
	for _, size := range gc.SizeClassToSize[1:] {
		for uintptr(mallocgc(uintptr(size), nil, false)) < from {
		}
		words := int(size) / goarch.PtrSize
		if !heapBitsInSpan(uintptr(size)) {
			words -= gc.MallocHeaderSize / goarch.PtrSize
		}
		for uintptr(newarray(efaceOf(&pointer)._type, words)) < from {
		}
	}
}

// queuesForTurn puts gp, which is runnable, in the line. False means that gp may run, and is
// the scheduler's.
//
//go:linkname queuesForTurn runtime.queuesForTurn
func queuesForTurn(gp *g) bool {
	if gp.bubble == nil || turns.holder.ptr() == gp {
		return false
	}
	if turns.still != 0 && halts(gp) {
		return true
	}
	lock(&turns.mu)
	free := turns.holder == 0
	switch {
	case free:
		turns.holder.set(gp)
	case bubbleRandom()&1 == 0:
		turns.line.push(gp)
	default:
		turns.line.pushBack(gp)
	}
	unlock(&turns.mu)
	return !free
}

// liftTurn takes the turn from gp, which parks. Nobody has it until it is passed on. False
// means that gp had no turn, or keeps it.
//
//go:linkname liftTurn runtime.liftTurn
func liftTurn(gp *g) bool {
	if turns.holder.ptr() != gp {
		return false
	}
	switch gp.waitreason {
	case waitReasonGCAssistWait, waitReasonWaitForGCCycle, waitReasonGCWeakToStrongWait:
		return false
	}
	turns.holder.set(getg())
	return true
}

// passTurn has the next one in the line run.
//
//go:linkname passTurn runtime.passTurn
func passTurn() {
	lock(&turns.mu)
	next := turns.line.pop()
	turns.holder.set(next)
	unlock(&turns.mu)
	if next != nil {
		runqput(getg().m.p.ptr(), next, false)
	}
}

// endTurn passes on the turn of gp, which ends, if it has it.
//
//go:linkname endTurn runtime.endTurn
func endTurn(gp *g) {
	if turns.holder.ptr() == gp {
		mp := acquirem()
		passTurn()
		releasem(mp)
	}
}

// yieldsTurn puts gp, which is runnable, at the line's end, and passes its turn on. False
// means that it had none, and is the scheduler's.
//
//go:linkname yieldsTurn runtime.yieldsTurn
func yieldsTurn(gp *g) bool {
	if turns.holder.ptr() != gp {
		return false
	}
	lock(&turns.mu)
	turns.line.pushBack(gp)
	unlock(&turns.mu)
	passTurn()
	return true
}

// Package sim finds these two in its own variables, which are nil in another runtime.
//
//go:linkname simSetNode github.com/rashomon-io/rashomon/harness/cluster/sim.setNode
//go:linkname simHold github.com/rashomon-io/rashomon/harness/cluster/sim.hold
var (
	simSetNode = setNode
	simHold    = hold
)

// overlayApplied initializes a variable of package overlay, which is false in other runtimes.
//
//go:linkname overlayApplied github.com/rashomon-io/rashomon/harness/cluster/sim/overlay.applied
var overlayApplied = true

// setNode has the caller, and whatever it begins from now on, be of the node with that number,
// from 1 to 64, or with 0 of none. The field is free: it is for builds for Valgrind.
//
//go:linkname setNode runtime.setNode
func setNode(node int) { getg().valgrindStackID = uintptr(node) }

// hold has a node's goroutines stand still, or go on. The caller has the turn, so each of them
// waits, for the turn or for something else: it stops there, and never in the middle of work.
//
//go:linkname hold runtime.hold
func hold(node int, still bool) {
	systemstack(func() {
		lock(&turns.mu)
		turns.still &^= 1 << (node - 1)
		if still {
			turns.still |= 1 << (node - 1)
		}
		line, halted := turns.line, turns.halted
		turns.line, turns.halted = gQueue{}, gQueue{}
		unlock(&turns.mu)
		for !halted.empty() {
			gp := halted.pop()
			casgstatus(gp, _Gwaiting, _Grunnable)
			line.pushBack(gp)
		}
		for !line.empty() {
			if gp := line.pop(); !queuesForTurn(gp) { // it collects garbage, outside of its bubble
				runqput(getg().m.p.ptr(), gp, false)
			}
		}
	})
}

// halts has gp, which is runnable, wait until its node goes on. Virtual time does not wait for
// it. False means that its node does not stand still.
//
//go:linkname halts runtime.halts
func halts(gp *g) bool {
	bubble := gp.bubble
	bubble.incActive() // or else who is woken, as all wait, would queue under the lock
	lock(&turns.mu)
	still := turns.still&(1<<(gp.valgrindStackID-1)) != 0 // no bit for 0
	if still {
		gp.waitreason = waitReasonSleep
		casgstatus(gp, _Grunnable, _Gwaiting)
		turns.halted.pushBack(gp)
	}
	unlock(&turns.mu)
	bubble.decActive()
	return still
}

// bubbled returns whether a goroutine of a bubble asks, or one of its timers.
//
//go:nosplit
//go:linkname bubbled runtime.bubbled
func bubbled() bool {
	gp := getg()
	if user := gp.m.curg; user != nil {
		gp = user
	}
	return gp.bubble != nil
}

// bubbleRandom returns the next number of SplitMix64 (Steele, Lea and Flood, OOPSLA 2014).
//
//go:nosplit
//go:linkname bubbleRandom runtime.bubbleRandom
func bubbleRandom() uint64 {
	z := atomic.Xadd64(&turns.state, -0x61c8864680b583eb)
	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9
	z = (z ^ (z >> 27)) * 0x94d049bb133111eb
	return z ^ (z >> 31)
}

// steadyRandom decides when type assertions remember what they have found, which takes memory.
//
//go:linkname steadyRandom runtime.steadyRandom
func steadyRandom() uint32 {
	switch {
	case bubbled():
		return uint32(bubbleRandom() >> 32)
	case bubbleSeed.Load() != 0:
		return 1 // never: a bubble would find it remembered, or not
	}
	return cheaprand()
}

// bubbleRead is crypto/rand's source in bubbles.
//
//go:linkname bubbleRead crypto/internal/sysrand.bubbleRead
func bubbleRead(p []byte) bool {
	if !bubbled() {
		return false
	}
	for i := range p {
		p[i] = byte(bubbleRandom())
	}
	return true
}
