package tracer

import (
	"bytes"
	"fmt"
	"math"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// The requests in this file do not enter the Go scheduler, which would pass the processor to another thread and back at each stop.

func (t *thread) ptrace(request, address uintptr, data unsafe.Pointer) {
	if _, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, request, uintptr(t.real), address, uintptr(data), 0, 0); errno == unix.ESRCH {
		panic(killedFromOutside)
	} else if errno != 0 {
		panic(abort(fmt.Sprintf("could not be traced (request %#x: %v)", request, errno)))
	}
}

const killedFromOutside = abort("was killed from outside, perhaps because the machine ran out of memory")

// wait is like wait4, for threads too. It returns -1 if there is no such child.
func wait(pid int) (int, unix.WaitStatus) { return waitWith(pid, 0) }

func waitWith(pid int, options uintptr) (int, unix.WaitStatus) {
	for {
		var status unix.WaitStatus
		if found, _, errno := unix.RawSyscall6(unix.SYS_WAIT4, uintptr(pid), uintptr(unsafe.Pointer(&status)), unix.WALL|options, 0, 0, 0); errno != unix.EINTR {
			return int(found), status
		}
	}
}

// spawn starts the first real process, which stops at the start of the stub.
func (m *program) spawn() int {
	const query, noRandomize = 0xffffffff, 0x0040000
	silenceStops()
	before, _, _ := unix.RawSyscall(unix.SYS_PERSONALITY, query, 0, 0)
	if _, _, errno := unix.RawSyscall(unix.SYS_PERSONALITY, noRandomize, 0, 0); errno != 0 {
		m.config.Untested("a seed may not repeat, because this machine randomizes the addresses of programs; in Docker, use --security-opt seccomp=unconfined")
	}
	defer unix.RawSyscall(unix.SYS_PERSONALITY, before, 0, 0)
	// In a group of its own, it does not get the terminal's signals.
	pid, err := syscall.ForkExec("/proc/self/fd/0", []string{"rashomon-node"}, &syscall.ProcAttr{
		Dir: "/", Files: []uintptr{stubFD: uintptr(m.stub.executable), pageFD: uintptr(m.stub.memory)}, Sys: &syscall.SysProcAttr{Ptrace: true, Setpgid: true},
	})
	if err == nil {
		m.group = pid
		wait(pid)
		err = unix.PtraceSetOptions(pid, unix.PTRACE_O_TRACESECCOMP|unix.PTRACE_O_EXITKILL)
	}
	if err != nil {
		panic(abort(fmt.Sprintf("could not be started under ptrace (%v)", err)))
	}
	m.first.setReal(pid)
	return pid
}

// silenceStops keeps the kernel from sending SIGCHLD to the harness at each stop.
func silenceStops() {
	var action sigAction
	if _, _, errno := unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(unix.SIGCHLD), 0, uintptr(unsafe.Pointer(&action)), 8, 0, 0); errno == 0 {
		action.flags |= saNoChildStop
		_, _, _ = unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(unix.SIGCHLD), uintptr(unsafe.Pointer(&action)), 0, 8, 0, 0)
	}
}

// setReal records the real process, and sets its limits. The size of the stack decides where the kernel puts mappings.
func (p *process) setReal(pid int) {
	p.real = pid
	for _, soft := range [...][2]int{{unix.RLIMIT_CORE, 0}, {unix.RLIMIT_STACK, stackSize}} {
		var limit unix.Rlimit
		if unix.Prlimit(pid, soft[0], nil, &limit) == nil {
			limit.Cur = min(uint64(soft[1]), limit.Max)
			_ = unix.Prlimit(pid, soft[0], &limit, nil) // it is within the hard limit
		}
	}
}

// confine installs the seccomp filter in the first process. Its descendants inherit that.
func (t *thread) confine() {
	t.ptrace(unix.PTRACE_GETREGS, 0, unsafe.Pointer(&t.regs))
	t.ptrace(unix.PTRACE_SETSIGMASK, 8, unsafe.Pointer(new(sigSet)))
	t.mapPage()
	t.startTicks()
	t.mustInject(unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1)
	t.mustInject(unix.SYS_SECCOMP, seccompSetModeFilter, seccompFlagSpecAllow, t.program.stub.pass(seccompProgram()))
}

func (t *thread) mapPage() {
	t.mustInject(unix.SYS_MMAP, pageAddress, pageSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_FIXED, pageFD)
}

// setRegisters prepares the thread to go on. The real kernel executes no call at which a thread has stopped.
func (t *thread) setRegisters(regs *unix.PtraceRegs) {
	regs.Orig_rax = math.MaxUint64
	t.ptrace(unix.PTRACE_SETREGS, 0, unsafe.Pointer(regs))
}

// proceed resumes the thread with a ptrace request, waits for a system call, a fault or a tick, and reads the registers. The
// real kernel delivers no signal.
func (t *thread) proceed(request uintptr, regs *unix.PtraceRegs) unix.WaitStatus {
	awaited := t.real
	if t.real == t.process.real && t.process.threaded && regs == &t.regs { // the kernel reports the death of a first thread only after that of the others
		awaited = -t.program.group
	}
	for {
		t.ptrace(request, 0, nil)
		pid, status := waitWith(awaited, unix.WNOTHREAD) // which saves looking at the other programs
		switch {
		case t.exited && status.Exited():
			return status
		case status.Signal() == unix.SIGSYS:
			panic(abort("made a 32-bit system call in " + t.name))
		case pid != t.real || !status.Stopped():
			panic(killedFromOutside)
		}
		switch status.StopSignal() {
		case unix.SIGTRAP, unix.SIGSEGV, unix.SIGBUS, unix.SIGILL, unix.SIGFPE, unix.SIGPROF:
			t.ptrace(unix.PTRACE_GETREGS, 0, unsafe.Pointer(regs))
			return status
		}
	}
}

// inject makes the thread execute a real system call.
func (t *thread) inject(trap uintptr, args ...uintptr) result {
	var a arguments
	copy(a[:], args)
	r := t.regs
	r.Rip, r.Rax = injectAddress, uint64(trap)
	r.Rdi, r.Rsi, r.Rdx, r.R10, r.R8, r.R9 = uint64(a[0]), uint64(a[1]), uint64(a[2]), uint64(a[3]), uint64(a[4]), uint64(a[5])
	t.setRegisters(&r)
	status := t.proceed(unix.PTRACE_CONT, &r)
	for status.StopSignal() == unix.SIGPROF {
		status = t.proceed(unix.PTRACE_CONT, &r)
	}
	if !t.exited && status.TrapCause() != 0 {
		panic(abort("has overwritten the simulation's code in " + t.name))
	}
	return result(r.Rax)
}

// mustInject is like inject for a call whose failure is not the program's fault.
func (t *thread) mustInject(trap uintptr, args ...uintptr) uintptr {
	r := t.inject(trap, args...)
	if r < 0 {
		panic(abort(fmt.Sprintf("needed the host's %s, and got the error %q", syscalls.Name(trap), unix.Errno(-r))))
	}
	return uintptr(r)
}

// A span is a struct iovec in the program's memory.
type span struct{ address, length uintptr }

// copyMemory copies between p and the program's memory, up to the first invalid page, and returns the number of bytes.
func (t *thread) copyMemory(trap uintptr, p []byte, spans ...span) int {
	if len(p) == 0 {
		return 0
	}
	local := unix.Iovec{Base: &p[0], Len: uint64(len(p))}
	n, _, errno := unix.RawSyscall6(trap, uintptr(t.real), uintptr(unsafe.Pointer(&local)), 1, uintptr(unsafe.Pointer(&spans[0])), uintptr(len(spans)), 0)
	if errno == unix.ESRCH {
		panic(killedFromOutside)
	} else if errno == unix.EPERM || errno == unix.ENOSYS {
		panic(abort(fmt.Sprintf("could not be traced (%s: %v)", syscalls.Name(trap), errno)))
	}
	return max(int(n), 0)
}

// gather, scatter and the functions that use them fail the present system call with EFAULT if the memory is invalid.
func (t *thread) gather(p []byte, spans ...span) {
	require(t.copyMemory(unix.SYS_PROCESS_VM_READV, p, spans...) == len(p), unix.EFAULT)
}

func (t *thread) scatter(p []byte, spans ...span) {
	require(t.copyMemory(unix.SYS_PROCESS_VM_WRITEV, p, spans...) == len(p), unix.EFAULT)
}

func (t *thread) read(address uintptr, p []byte) { t.gather(p, span{address, uintptr(len(p))}) }

func (t *thread) write(address uintptr, p []byte) { t.scatter(p, span{address, uintptr(len(p))}) }

// bytesOf returns the memory of values that contain no pointers.
func bytesOf[T any](values ...T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(values))), uintptr(len(values))*unsafe.Sizeof(values[0]))
}

func load[T any](t *thread, address uintptr) (value T) {
	t.read(address, bytesOf(unsafe.Slice(&value, 1)...))
	return value
}

func loadArray[T any](t *thread, address uintptr, count int) []T {
	values := make([]T, count)
	t.read(address, bytesOf(values...))
	return values
}

// store does nothing if the address is 0, which stands for a result that the caller does not want.
func store[T any](t *thread, address uintptr, values ...T) {
	if address != 0 {
		t.write(address, bytesOf(values...))
	}
}

// readString returns a C string, or at least limit bytes of a longer one.
func (t *thread) readString(address uintptr, limit int) (text string) {
	var chunk [512]byte
	for ended := false; !ended && len(text) < limit; {
		part := chunk[:min(uintptr(len(chunk)), pageSize-address%pageSize)]
		t.read(address, part)
		part, _, ended = bytes.Cut(part, []byte{0})
		text, address = text+string(part), address+uintptr(len(part))
	}
	return text
}
