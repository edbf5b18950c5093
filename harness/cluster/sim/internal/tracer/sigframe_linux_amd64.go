package tracer

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// A signalStack is a stack_t.
type signalStack struct {
	start    uint64
	flags, _ uint32
	size     uint64
}

const onStack, stackDisabled = 1, 2

// A signalFrame is what a handler finds on its stack: struct rt_sigframe of arch/x86/include/asm/sigframe.h, and the vector registers.
type signalFrame struct {
	restorer uint64
	context  struct {
		_                               [2]uint64
		stack                           signalStack
		registers                       [18]uint64
		segments, _, _, _, faultAddress uint64
		vectorsAt                       uint64
		_                               [8]uint64
		mask                            sigSet
	}
	info    sigInfo
	vectors [2696]byte // the XSAVE area up to AVX-512 and the protection keys; programs cannot enable AMX
}

// contextRegisters returns the registers in the order of struct sigcontext.
func (t *thread) contextRegisters() [18]*uint64 {
	r := &t.regs
	return [...]*uint64{&r.R8, &r.R9, &r.R10, &r.R11, &r.R12, &r.R13, &r.R14, &r.R15, &r.Rdi, &r.Rsi, &r.Rbp, &r.Rbx, &r.Rdx, &r.Rax, &r.Rcx, &r.Rsp, &r.Rip, &r.Eflags}
}

// vectorRegisters returns the thread's XSAVE area, and a function that gives the thread an edited version.
func (t *thread) vectorRegisters() (area []byte, set func()) {
	const largest = 16 << 10
	area = t.program.scratch(largest)
	vector := &unix.Iovec{Base: &area[0], Len: largest}
	t.ptrace(unix.PTRACE_GETREGSET, ntX86XState, unsafe.Pointer(vector))
	return area[:vector.Len], func() { t.ptrace(unix.PTRACE_SETREGSET, ntX86XState, unsafe.Pointer(vector)) }
}

// currentAltStack returns the alternate stack with the flags that sigaltstack reports.
func (t *thread) currentAltStack() signalStack {
	s := t.altStack
	if s.size == 0 {
		s.flags = stackDisabled
	} else if t.regs.Rsp-s.start-1 < s.size {
		s.flags = onStack
	}
	return s
}

func (t *thread) sysSigaltstack(newAt, oldAt uintptr) result {
	const leastSize = 2048
	old := t.currentAltStack()
	if newAt != 0 {
		s := load[signalStack](t, newAt)
		require(old.flags != onStack, unix.EPERM)
		require(s.flags <= stackDisabled, unix.EINVAL)
		require(s.flags == stackDisabled || s.size >= leastSize, unix.ENOMEM)
		t.altStack = signalStack{}
		if s.flags != stackDisabled {
			t.altStack = signalStack{start: s.start, size: s.size}
		}
	}
	store(t, oldAt, old)
	return 0
}

// handle takes the action for a signal that is not ignored.
func (t *thread) handle(info sigInfo) {
	if t.process.actions[info.signal].handler == sigDefault {
		t.process.takeDefaultAction(info.signal)
	} else {
		t.useFrame(func() { t.pushFrame(info) })
	}
}

// useFrame calls f, and ends the process if its stack is invalid.
func (t *thread) useFrame(f func()) {
	if catchErrno(func() result { f(); return 0 }) != 0 {
		t.process.exit(unix.WaitStatus(unix.SIGSEGV))
	}
}

func (t *thread) pushFrame(info sigInfo) {
	const redZone, directionFlag = 128, 1 << 10
	r, action, during := &t.regs, &t.process.actions[info.signal], t.mask
	t.restoreMask()
	f := signalFrame{restorer: action.restorer, info: info}
	c, top := &f.context, r.Rsp-redZone
	c.stack = t.currentAltStack()
	if action.flags&saOnStack != 0 && c.stack.flags == 0 {
		top = c.stack.start + c.stack.size
	}
	c.mask, c.segments, c.vectorsAt = t.mask, r.Cs|r.Ss<<48, (top-uint64(len(f.vectors)))&^63
	if unix.Signal(info.signal) == unix.SIGSEGV {
		c.faultAddress = uint64(info.uid)<<32 | uint64(uint32(info.pid))
	}
	for i, register := range t.contextRegisters() {
		c.registers[i] = *register
	}
	area, set := t.vectorRegisters()
	copy(f.vectors[:], area)
	if resetFloatingPoint(area) {
		set()
	}
	at := c.vectorsAt - uint64(unsafe.Offsetof(f.vectors))
	t.write(uintptr(at), bytesOf(f))
	r.Rip, r.Rsp, r.Rax, r.Eflags = action.handler, at, 0, r.Eflags&^directionFlag
	r.Rdi, r.Rsi, r.Rdx = uint64(info.signal), at+uint64(unsafe.Offsetof(f.info)), at+uint64(unsafe.Offsetof(f.context))
	t.mask = during | action.mask
	if action.flags&saNoDefer == 0 {
		t.mask |= 1 << (info.signal - 1)
	}
	if action.flags&saResetHandler != 0 {
		action.handler = sigDefault
	}
}

// resetFloatingPoint gives an XSAVE area the rounding modes and the empty x87 stack with which a handler starts. It reports whether
// that has changed more than the flags of past exceptions.
func resetFloatingPoint(area []byte) bool {
	const x87, mxcsr, mxcsrAt, exceptions = "\x7f\x03\x00\x00\x00", "\x80\x1f", 24, 0x3f
	area[2], area[mxcsrAt] = 0, area[mxcsrAt]&^exceptions
	changes := string(area[:len(x87)]) != x87 || string(area[mxcsrAt:][:len(mxcsr)]) != mxcsr
	copy(area, x87)
	copy(area[mxcsrAt:], mxcsr)
	return changes
}

// popFrame implements rt_sigreturn. The handler may have edited the frame.
func (t *thread) popFrame() {
	f := load[signalFrame](t, uintptr(t.regs.Rsp)-8)
	for i, register := range t.contextRegisters() {
		*register = f.context.registers[i]
	}
	t.mask = f.context.mask &^ unblockable
	area, set := t.vectorRegisters()
	copy(area, f.vectors[:])
	set()
}
