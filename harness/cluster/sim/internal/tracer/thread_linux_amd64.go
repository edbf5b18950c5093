package tracer

import (
	"golang.org/x/sys/unix"
)

// A thread is a simulated thread, and the real one that executes its instructions.
type thread struct {
	program *program
	process *process
	id      int
	real    int
	name    string
	exited  bool

	regs    unix.PtraceRegs // with which it will go on
	trap    uintptr         // of its latest system call
	calls   int64
	delayed bool // that call has not been executed yet

	waiting   bool
	condition condition
	restart   interruption // of the call that a signal has interrupted
	usedFile  *openFile    // see awaitFile
	polls     int          // see backOff
	spinning  bool         // it was stopped in a loop; see run
	lockSite  uintptr      // the atomic instruction at which it was stopped, or 0

	futex      futexKey // while it is among the futexWaiters
	futexBits  uint32
	clearedTID uintptr // see set_tid_address(2)
	robustList uintptr // see set_robust_list(2)
	signalState
}

func (t *thread) canRun() bool { return !t.waiting && !t.exited && !t.process.stopped }

// step runs the thread up to its next system call or fault, and handles that.
func (t *thread) step() {
	if !t.delayed {
		t.deliverSignals()
		if !t.canRun() {
			return
		}
		t.chooseLockSite()
		status, stopped := t.run()
		if !stopped {
			if t.spinning {
				t.backOff()
			}
			return
		}
		if status.TrapCause() != unix.PTRACE_EVENT_SECCOMP {
			t.handleFault(status.StopSignal())
			return
		}
		t.trap = uintptr(uint32(t.regs.Orig_rax))
		t.calls++
		t.delayed = t.delay()
		if t.delayed {
			return
		}
	}
	t.delayed = false
	if r := catchErrno(t.call); r != blocked {
		t.regs.Rax = uint64(r)
	}
}

// refuse ends the trial, because the thread has done something that is not simulated.
func (t *thread) refuse(what string) {
	panic(abort(what + " in " + t.describeCaller()))
}
