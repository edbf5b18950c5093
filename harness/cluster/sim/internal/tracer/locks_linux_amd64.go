package tracer

import (
	"encoding/binary"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// An uncontended lock makes no system call, so threads would never switch between two critical sections. This file delays
// threads at atomic instructions, by breakpoints. A breakpoint on each of them would be too slow, so each is removed when it
// is reached, and now and then one of the removed ones is set again. An instruction that rarely runs is thereby delayed about
// as often as one that runs all the time.

// firstSurvey is the age of a process at which it gets breakpoints. Programs check or copy their code while they start.
const firstSurvey = 250 * time.Millisecond

const (
	maxPatience = 32
	// visitCost postpones the next delay for each visit, which limits the processor time that breakpoints take.
	visitCost = time.Millisecond
)

// lockSites are the atomic instructions of an address space that threads have reached.
type lockSites struct {
	created, nextSurvey moment
	reached             []uintptr    // their breakpoints are removed
	chosen              []chosenSite // their breakpoints will cause a delay
}

// A chosenSite delays a thread at a random one of its next visits, because one instruction may serve all locks.
type chosenSite struct {
	address uintptr
	passes  uint64 // visits that are left before the delay
	// patience is the number of visits that may pass in addition, while each is its thread's first since a system call. A delay
	// at that call would do much the same, whereas nothing else can separate two critical sections.
	patience int
	visitor  [2]int64 // the ID of the last thread, and its count of system calls
	repeated bool     // the last visit was not its first
}

// delays counts a visit, and reports whether the thread is to be delayed.
func (c *chosenSite) delays(t *thread) bool {
	visitor := [2]int64{int64(t.id), t.calls}
	c.repeated = visitor == c.visitor
	c.visitor = visitor
	switch {
	case !c.repeated && c.patience > 0:
		c.patience--
	case c.passes > 0:
		c.passes--
	default:
		return true
	}
	return false
}

func (s lockSites) clone() lockSites {
	s.reached, s.chosen = slices.Clone(s.reached), slices.Clone(s.chosen)
	return s
}

// chooseLockSite is called before the thread runs. If a delay at a lock is due, it sets the breakpoint for that.
func (t *thread) chooseLockSite() {
	m, memory := t.program, t.process.memory
	if m.lockGap == 0 || !memory.concurrent || m.clock.now < m.nextLockDelay {
		return
	}
	m.nextLockDelay = m.clock.now + 1 + int64(m.random()%uint64(2*m.lockGap))
	sites := &memory.locks
	if age := m.clock.now - sites.created; age >= int64(firstSurvey) && m.clock.now >= sites.nextSurvey {
		sites.nextSurvey = m.clock.now + age
		t.surveyLockSites()
	}
	if len(sites.reached) == 0 {
		return
	}
	i := int(m.random() % uint64(len(sites.reached)))
	if address := sites.reached[i]; t.setBreakpoint(address, true) {
		most := uint64(1) << (m.random() % 4)
		sites.chosen = append(sites.chosen, chosenSite{address: address, passes: m.random() % most, patience: int(m.random() % maxPatience)})
	}
	sites.reached = slices.Delete(sites.reached, i, i+1)
}

// surveyLockSites sets all breakpoints, to find the instructions that are still in use.
func (t *thread) surveyLockSites() {
	memory := t.process.memory
	for i := range memory.code {
		code := &memory.code[i]
		if code.surveyed {
			continue
		}
		code.surveyed = true
		for _, offset := range code.atomicOffsets() {
			if address := code.start + uintptr(offset) - code.offset; code.contains(address) {
				t.setBreakpoint(address, true)
			}
		}
	}
	for _, address := range memory.locks.reached {
		t.setBreakpoint(address, true)
	}
	memory.locks.reached = nil
}

func (o *object) atomicOffsets() []uint64 {
	if o.atomics == nil {
		o.atomics = append([]uint64{}, o.scanned("atomics", o.Atomics)...)
	}
	return o.atomics
}

// setBreakpoint sets or removes the breakpoint of an atomic instruction. It returns false if the address does not hold that
// instruction, because the program may have unmapped its library unnoticed.
func (t *thread) setBreakpoint(address uintptr, on bool) bool {
	code, offset, found := t.process.memory.codeAt(uint64(address))
	if !found {
		return false
	}
	var word [8]byte
	original := code.Bytes(offset, uint64(len(word)))
	if _, isAtomic := slices.BinarySearch(code.atomics, offset); !isAtomic || original == nil ||
		t.copyMemory(unix.SYS_PROCESS_VM_READV, word[:], span{address, uintptr(len(word))}) != len(word) ||
		!slices.EqualFunc(word[:], original, func(is, was byte) bool { return is == was || is == breakpoint }) {
		return false
	}
	word[0] = original[0]
	if on {
		word[0] = breakpoint
	}
	_, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, unix.PTRACE_POKETEXT, uintptr(t.real), address, uintptr(binary.NativeEndian.Uint64(word[:])), 0, 0)
	return errno == 0
}

// reachLockSite handles a breakpoint, or returns false if that is not at an atomic instruction.
func (t *thread) reachLockSite() bool {
	m, sites, address := t.program, &t.process.memory.locks, uintptr(t.regs.Rip-1)
	if !t.setBreakpoint(address, false) {
		return false
	}
	t.regs.Rip--
	t.lockSite = address
	i := slices.IndexFunc(sites.chosen, func(c chosenSite) bool { return c.address == address })
	if i >= 0 && !sites.chosen[i].delays(t) {
		m.nextLockDelay += int64(visitCost)
		t.stepOnce() // a fault recurs once the breakpoint is gone
		t.setBreakpoint(address, true)
		return true
	}
	sites.reached = append(sites.reached, address)
	if i < 0 || m.lockGap == 0 {
		return true
	}
	length := m.delayLength(4)
	if sites.chosen[i].repeated { // another request must arrive in the gap
		length = 4 * m.delayLength(2)
	}
	m.nextLockDelay += 4 * int64(length) // so that the program still runs most of the time
	sites.chosen = slices.Delete(sites.chosen, i, i+1)
	where := "before a lock operation"
	if m.random()%4 == 0 && t.stepOnce() {
		where = "after a lock operation"
	}
	t.delayAt(length, where, func() string {
		function, _ := t.caller()
		return "lock in " + function
	})
	return true
}

// keepsTurn reports whether the thread must go on from a lock at which it was not delayed. A switch there would expose the same
// race as a delay, so a replay without the delay would wrongly show that it was not needed.
func (t *thread) keepsTurn() bool { return t.lockSite != 0 && t.program.omitsDelays }

// retireLockSites is called when a thread spins. The threads that are stopped at atomic instructions may hold a spin lock, so
// those instructions cause no more delays. It reports whether there were any.
func (m *program) retireLockSites() (found bool) {
	for _, t := range m.threads {
		if sites := &t.process.memory.locks; t.lockSite != 0 {
			sites.reached = slices.DeleteFunc(sites.reached, func(address uintptr) bool { return address == t.lockSite })
			found = true
		}
	}
	return found
}
