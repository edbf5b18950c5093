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

	seed  uint64
	cache uint64 // the state of steadyRandom
	// From the virtual time branchAt on, salt is mixed into all random numbers.
	branchAt int64
	salt     uint64
	// streams are the sources of random numbers, by node; 0 is for goroutines of no node. They are
	// independent, so that a change to one part of a trial does not change the choices in the rest.
	streams [65]struct {
		starts uint64 // how often the node has been started
		values uint64 // the state of valueRandom; it restarts with the node
		// The draws of each kind at the virtual time now.
		now            int64
		orders, others uint64
	}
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
	turns.seed = splitMix(uint64(bubbleSeed.Load()) * golden)
	turns.cache, turns.salt = turns.seed, 0
	clear(turns.streams[:])
	turns.holder.set(root)
}

// firstSettled is the address from which the first bubble allocates.
//
//go:linkname firstSettled runtime.firstSettled
var firstSettled uintptr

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
	if firstSettled == 0 {
		firstSettled = from
	} else if from-firstSettled > 256<<20 {
		return // Only the first bubble must repeat. At the memory limit, the loops below would never end.
	}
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
	case orderRandomOf(gp)&1 == 0:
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

// Package sim finds these in its own variables, which are nil in another runtime.
//
//go:linkname simSetNode github.com/rashomon-io/rashomon/harness/cluster/sim.setNode
//go:linkname simHold github.com/rashomon-io/rashomon/harness/cluster/sim.hold
//go:linkname simSetBranch github.com/rashomon-io/rashomon/harness/cluster/sim.setBranch
var (
	simSetNode   = setNode
	simHold      = hold
	simSetBranch = setBranch
)

// setBranch changes all random numbers from a virtual time on.
//
//go:linkname setBranch runtime.setBranch
func setBranch(at int64, salt uint64) { turns.branchAt, turns.salt = at, salt }

// saltOf returns the salt at gp's virtual time.
//
//go:nosplit
//go:linkname saltOf runtime.saltOf
func saltOf(gp *g) uint64 {
	if gp.bubble == nil || gp.bubble.now < turns.branchAt {
		return 0
	}
	return turns.salt
}

// overlayApplied initializes a variable of package overlay, which is false in other runtimes.
//
//go:linkname overlayApplied github.com/rashomon-io/rashomon/internal/build/overlay.applied
var overlayApplied = true

// setNode has the caller, and whatever it begins from now on, be of the node with that number,
// from 1 to 64, or with 0 of none. The field is free: it is for builds for Valgrind. A number other
// than 0 means that the node starts, with a new stream of values.
//
//go:linkname setNode runtime.setNode
func setNode(node int) {
	getg().valgrindStackID = uintptr(node)
	if node > 0 && node < len(turns.streams) {
		s := &turns.streams[node]
		s.starts++
		s.values = splitMix(turns.seed + s.starts<<8 + uint64(node))
	}
}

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

// asker returns the goroutine that runs, also while it is on the system stack.
//
//go:nosplit
//go:linkname asker runtime.asker
func asker() *g {
	gp := getg()
	if user := gp.m.curg; user != nil {
		return user
	}
	return gp
}

// bubbled returns whether a goroutine of a bubble asks, or one of its timers.
//
//go:nosplit
//go:linkname bubbled runtime.bubbled
func bubbled() bool { return asker().bubble != nil }

// golden is the increment of SplitMix64 (Steele, Lea and Flood, OOPSLA 2014).
const golden = 0x9e3779b97f4a7c15

// splitMix is the output function of SplitMix64.
//
//go:nosplit
//go:linkname splitMix runtime.splitMix
func splitMix(z uint64) uint64 {
	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9
	z = (z ^ (z >> 27)) * 0x94d049bb133111eb
	return z ^ (z >> 31)
}

// instantRandom returns a number that depends only on the seed, gp's node, the virtual time, and
// how many numbers of that kind the node has drawn at that time. An additional draw therefore has
// no effect once time has advanced.
//
//go:nosplit
//go:linkname instantRandom runtime.instantRandom
func instantRandom(gp *g, order bool) uint64 {
	node := uint64(gp.valgrindStackID) % uint64(len(turns.streams))
	s := &turns.streams[node]
	if bubble := gp.bubble; bubble != nil && s.now != bubble.now {
		s.now, s.orders, s.others = bubble.now, 0, 1<<48
	}
	count := &s.others
	if order {
		count = &s.orders
	}
	*count++
	return splitMix(splitMix(turns.seed+saltOf(gp)+uint64(s.now)*golden) + (*count<<8+node)*golden)
}

// orderRandomOf decides when gp runs.
//
//go:nosplit
//go:linkname orderRandomOf runtime.orderRandomOf
func orderRandomOf(gp *g) uint64 { return instantRandom(gp, true) }

// orderRandom decides the order of select cases, of map entries, and of timers that are due at once.
//
//go:nosplit
//go:linkname orderRandom runtime.orderRandom
func orderRandom() uint64 { return instantRandom(asker(), true) }

// valueRandom is the source of math/rand and crypto/rand. A node draws from one sequence per start,
// so its nth election timeout stays the same when other events move in time.
//
//go:nosplit
//go:linkname valueRandom runtime.valueRandom
func valueRandom() uint64 {
	gp := asker()
	node := gp.valgrindStackID
	if node == 0 || node >= uintptr(len(turns.streams)) {
		return instantRandom(gp, false)
	}
	return splitMix(atomic.Xadd64(&turns.streams[node].values, golden-1<<64) ^ saltOf(gp))
}

// steadyRandom decides when type assertions remember what they have found, which takes memory.
//
//go:linkname steadyRandom runtime.steadyRandom
func steadyRandom() uint32 {
	switch {
	case bubbled():
		return uint32(splitMix(atomic.Xadd64(&turns.cache, golden-1<<64)) >> 32)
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
		p[i] = byte(valueRandom())
	}
	return true
}
