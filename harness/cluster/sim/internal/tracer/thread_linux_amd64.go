package tracer

import (
	"golang.org/x/sys/unix"
)

// arguments are those of a system call.
type arguments [6]uintptr

// int returns an argument whose type in C is int.
func (a arguments) int(i int) int { return int(int32(a[i])) }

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
	delayed bool            // that call has not been executed yet

	waiting     bool
	condition   condition
	restartable bool      // a signal has interrupted the call, which SA_RESTART repeats
	usedFile    *openFile // see awaitFile
	polls       int       // see backOff

	futex      futexKey // while it is among the futexWaiters
	futexBits  uint32
	clearedTID uintptr // see set_tid_address(2)
	signalState
}

func (t *thread) canRun() bool { return !t.waiting && !t.exited && !t.process.stopped }

// step runs the thread up to its next system call or fault, and handles that.
func (t *thread) step() {
	if !t.delayed {
		if t.deliverSignals(); !t.canRun() {
			return
		}
		if status := t.resume(&t.regs); status.TrapCause() != unix.PTRACE_EVENT_SECCOMP {
			t.handleFault(status.StopSignal())
			return
		}
		t.trap = uintptr(uint32(t.regs.Orig_rax))
		if t.delayed = t.delay(); t.delayed {
			return
		}
	}
	t.delayed = false
	r := &t.regs
	a := arguments{uintptr(r.Rdi), uintptr(r.Rsi), uintptr(r.Rdx), uintptr(r.R10), uintptr(r.R8), uintptr(r.R9)}
	if result := catchErrno(func() result { return t.call(a) }); result != blocked {
		r.Rax = uint64(result)
	}
}

// notMine is what a group of calls returns for those of other groups.
const notMine = blocked + 1

// call executes the thread's system call.
func (t *thread) call(a arguments) result {
	for _, group := range [...]func(*thread, arguments) result{
		(*thread).transferCall, (*thread).pollCall, (*thread).processCall, (*thread).descriptorCall, (*thread).socketCall,
		(*thread).signalCall, (*thread).timeCall, (*thread).timerCall, (*thread).memoryCall, (*thread).attributeCall,
	} {
		if r := group(t, a); r != notMine {
			return r
		}
	}
	return t.forward(t.trap, a)
}

// refuse ends the trial, because the thread has done something that is not simulated.
func (t *thread) refuse(what string) {
	panic(abort(what + " in " + t.describeCaller()))
}
