package tracer

import (
	"bytes"
	"fmt"
	"math/bits"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A thread that waits for another one without a system call would run forever. The tracer notices that by real processor time,
// which varies. It therefore stops a thread only in a loop whose every round leaves the same registers, and always at the same
// instruction of that loop, so that the run does not depend on when it has looked.

const (
	// tick is the processor time after which a process gets SIGPROF.
	tick = 10 * time.Millisecond
	// maxSpin is the processor time that a thread may use between two system calls.
	maxSpin = 5 * time.Second
	// maxLoop is the number of instructions of the longest loop that is recognized.
	maxLoop = 512
	// spinRounds is the number of equal rounds that prove that a loop waits. A counter in memory changes the flags within those.
	spinRounds = 33
)

// startTicks is called for each new process.
func (t *thread) startTicks() {
	period := unix.NsecToTimeval(int64(tick))
	t.mustInject(unix.SYS_SETITIMER, unix.ITIMER_PROF, t.program.stub.pass(bytesOf(period, period)))
}

// stepOnce executes one instruction. It returns false, and changes nothing, if that faults.
func (t *thread) stepOnce() bool {
	t.setRegisters(&t.regs)
	for {
		if signal := t.proceed(unix.PTRACE_SINGLESTEP, &t.regs).StopSignal(); signal != unix.SIGPROF {
			return signal == unix.SIGTRAP
		}
	}
}

// stepUnnoticed is like stepOnce, but also declines the instructions that need the tracer or would reveal the stepping.
func (t *thread) stepUnnoticed() bool {
	const pushFlags, popFlags, interrupt = 0x9c, 0x9d, 0xcd
	var code [2]byte
	t.copyMemory(unix.SYS_PROCESS_VM_READV, code[:], span{uintptr(t.regs.Rip), uintptr(len(code))})
	switch code[0] {
	case breakpoint, pushFlags, popFlags, interrupt:
		return false
	}
	return string(code[:]) != "\x0f\x05" && t.stepOnce()
}

// stepTo executes instructions until the registers have the given values. It returns the least state on the way, or false
// if there are more than maxLoop.
func (t *thread) stepTo(wanted unix.PtraceRegs) (least unix.PtraceRegs, arrived bool) {
	least = wanted
	for range maxLoop {
		if !t.stepUnnoticed() {
			break
		}
		if t.regs == wanted {
			return least, true
		}
		if bytes.Compare(bytesOf(t.regs), bytesOf(least)) < 0 {
			least = t.regs
		}
	}
	return least, false
}

// locals returns the vector registers and the top of the stack.
func (t *thread) locals() (state struct{ vectors, stack [512]byte }) {
	const redZone = 128
	t.ptrace(unix.PTRACE_GETFPREGS, 0, unsafe.Pointer(&state.vectors))
	t.copyMemory(unix.SYS_PROCESS_VM_READV, state.stack[:], span{uintptr(t.regs.Rsp) - redZone, uintptr(len(state.stack))})
	return state
}

// findSpin reports whether the thread is in a loop that only another thread can end.
func (t *thread) findSpin() bool {
	if inCall := int64(t.regs.Orig_rax) >= 0; inCall || !t.stepUnnoticed() { // the kernel may yet restart a real call
		return false
	}
	least, repeats := t.stepTo(t.regs)
	if repeats {
		_, repeats = t.stepTo(least)
	}
	before := t.locals()
	for round := 0; repeats && round < spinRounds; round++ {
		_, repeats = t.stepTo(least)
	}
	return repeats && t.locals() == before
}

// run runs the thread until it stops at a system call or a fault. It returns false if the thread spins instead.
func (t *thread) run() (status unix.WaitStatus, stopped bool) {
	m, spun := t.program, t.spinning
	t.lockSite, t.spinning = 0, false
	answers := &m.stub.page.answers
	answers.tid, answers.pid = int32(t.id), int32(t.process.pid)
	if spun {
		_, t.spinning = t.stepTo(t.regs)
	}
	t.setRegisters(&t.regs)
	for ticks := uint(1); !t.spinning; ticks++ {
		status = t.proceed(unix.PTRACE_CONT, &t.regs)
		if status.StopSignal() != unix.SIGPROF {
			return status, true
		}
		t.checkMemoryAtTick()
		if ticks > 2 && bits.OnesCount(ticks) == 1 && t.findSpin() {
			t.spinning = true
		} else if ticks > uint(maxSpin/tick) {
			t.preempt()
			return 0, false
		}
	}
	m.retireLockSites()
	return 0, false
}

// preempt deals with a thread that has used maxSpin in no recognizable loop. That ends the trial, unless we may have caused it.
func (t *thread) preempt() {
	m := t.program
	if !m.retireLockSites() {
		t.refuse(fmt.Sprintf("spun or computed for %d s without a system call", maxSpin/time.Second))
	}
	m.lockGap = 0
	m.config.Untested("a seed may not repeat, because " + t.process.name + " counts while it waits for a spin lock")
	t.hold(longestDelay)
}
