package runtime

import (
	"internal/abi"
	"internal/runtime/protocol"
	"internal/runtime/syscall/linux"
	"unsafe"
)

// This file keeps C code and assembly inside the simulation. A seccomp filter turns their system calls into
// signals, whose handler passes them to the harness like any other.

// The numbers of system calls on amd64.
const (
	simRead         = 0
	simWrite        = 1
	simOpen         = 2
	simClose        = 3
	simStat         = 4
	simLseek        = 8
	simMmap         = 9
	simMprotect     = 10
	simMunmap       = 11
	simBrk          = 12
	simSigaction    = 13
	simSigprocmask  = 14
	simSigreturn    = 15
	simPread        = 17
	simPwrite       = 18
	simReadv        = 19
	simWritev       = 20
	simSchedYield   = 24
	simMremap       = 25
	simMadvise      = 28
	simDup2         = 33
	simNanosleep    = 35
	simSetitimer    = 38
	simSendto       = 44
	simRecvfrom     = 45
	simSendmsg      = 46
	simRecvmsg      = 47
	simSetsockopt   = 54
	simExecve       = 59
	simFcntl        = 72
	simGettimeofday = 96
	simGetpid       = 39
	simPersonality  = 135
	simPrctl        = 157
	simTime         = 201
	simFutex        = 202
	simClockGettime = 228
	simExitGroup    = 231
	simTgkill       = 234
	simAccept4      = 288
	simDup3         = 292
	simPreadv       = 295
	simPwritev      = 296
	simGetrandom    = 318
	simPreadv2      = 327
	simPwritev2     = 328
)

// simDieWithHarness has the kernel kill the program when the harness's end of the lifeline is closed.
// Pdeathsig would follow one of the harness's threads instead of the process.
func simDieWithHarness() {
	const setFlags, setOwner, setSignal, async = 4, 8, 10, 0x2000 // F_SETFL, F_SETOWN, F_SETSIG and O_ASYNC
	simHostCall(simFcntl, protocol.LifelineFD, setOwner, uintptr(simHostCall(simGetpid, 0, 0, 0, 0, 0, 0)), 0, 0, 0)
	simHostCall(simFcntl, protocol.LifelineFD, setSignal, _SIGKILL, 0, 0, 0)
	simHostCall(simFcntl, protocol.LifelineFD, setFlags, async|_O_NONBLOCK, 0, 0, 0)
	var b byte
	if simHostCall(simRead, protocol.LifelineFD, uintptr(noescape(unsafe.Pointer(&b))), 1, 0, 0, 0) == 0 {
		exit(2)
	}
}

// simFixAddresses starts the program again without address space randomization, because Go code can see
// the addresses that malloc returns.
func simFixAddresses() {
	const query, noRandomize = 0xffffffff, 0x40000
	old := simHostCall(simPersonality, query, 0, 0, 0, 0, 0)
	if old >= 0 && old&noRandomize != 0 {
		return
	}
	if old >= 0 && simHostCall(simPersonality, uintptr(old|noRandomize), 0, 0, 0, 0, 0) >= 0 {
		args := uintptr(unsafe.Pointer(argv))
		simHostCall(simExecve, uintptr(unsafe.Pointer(unsafe.StringData("/proc/self/exe\x00"))), args, args+uintptr(argc+1)*8, 0, 0, 0)
	}
	simFail("uses cgo on a machine that does not let it turn off address space randomization (CGO_ENABLED=0 may avoid that)", nil)
}

// simVDSOTime is the address of the vDSO's function time, which Go does not use.
var simVDSOTime uintptr

// simRedirectVDSO replaces the functions through which C reads clocks and random numbers by system calls.
func simRedirectVDSO() {
	const readWrite = 2 // O_RDWR
	memory := simHostCall(simOpen, uintptr(unsafe.Pointer(unsafe.StringData("/proc/self/mem\x00"))), readWrite, 0, 0, 0, 0)
	for _, function := range [...]struct{ address, trap uintptr }{
		{vdsoGettimeofdaySym, simGettimeofday}, {vdsoClockgettimeSym, simClockGettime}, {simVDSOTime, simTime}, {vdsoGetrandomSym, simGetrandom},
	} {
		code := [...]byte{0xb8, byte(function.trap), byte(function.trap >> 8), 0, 0, 0x0f, 0x05, 0xc3} // mov eax, trap; syscall; ret
		if function.address != 0 && simHostCall(simPwrite, uintptr(memory), uintptr(noescape(unsafe.Pointer(&code))), uintptr(len(code)), function.address, 0, 0) != len(code) {
			simFail("uses cgo on a machine that does not let it replace the vDSO's clocks (CGO_ENABLED=0 may avoid that)", nil)
		}
	}
	simHostCall(simClose, uintptr(memory), 0, 0, 0, 0, 0)
}

// A simInstruction is an instruction of classic BPF.
type simInstruction struct {
	code            uint16
	ifTrue, ifFalse uint8
	operand         uint32
}

// A simFilter is a seccomp filter that is being assembled.
type simFilter []simInstruction

// A simRange restricts the 32-bit word of struct seccomp_data at an offset.
type simRange struct{ offset, least, most uint32 }

// The offsets in struct seccomp_data.
const (
	simDataTrap = 0
	simDataArch = 4
	simDataPC   = 8
	simDataArgs = 16
)

func simIs(offset, value uint32) simRange { return simRange{offset, value, value} }

// allow adds a rule that allows a call if all of the ranges hold.
func (f *simFilter) allow(ranges ...simRange) {
	const load, above, atLeast, result, allow = 0x20, 0x25, 0x35, 0x06, 0x7fff0000
	for i, r := range ranges {
		rest := uint8(3*(len(ranges)-i-1) + 1)
		*f = append(*f, simInstruction{load, 0, 0, r.offset}, simInstruction{atLeast, 0, rest + 1, r.least}, simInstruction{above, rest, 0, r.most})
	}
	*f = append(*f, simInstruction{result, 0, 0, allow})
}

// allowFrom is like allow, for calls that are made by the code from start up to end.
func (f *simFilter) allowFrom(start, end uintptr, ranges ...simRange) {
	for ; start>>32 != end>>32; start = start>>32<<32 + 1<<32 {
		f.allowFrom(start, start|(1<<32-1), ranges...)
	}
	f.allow(append(ranges, simRange{simDataPC, uint32(start), uint32(end)}, simIs(simDataPC+4, uint32(start>>32)))...)
}

// simThreads returns the number of threads, or less than 1 if it is unknown.
func simThreads() int {
	const links = 2 // the index of st_nlink, which counts . and .. too
	var stat [18]int
	simHostCall(simStat, uintptr(unsafe.Pointer(unsafe.StringData("/proc/self/task\x00"))), uintptr(noescape(unsafe.Pointer(&stat))), 0, 0, 0, 0)
	return stat[links] - 2
}

// simConfine installs the filter and starts the watch for spins. It runs before packages are initialized.
func simConfine() {
	const (
		amd64                      = 0xc000003e // AUDIT_ARCH_X86_64
		result, trap               = 0x06, 0x30000
		setSeccomp, noNewPrivilege = 22, 38 // options of prctl
		filterMode                 = 2
	)
	if iscgo && simThreads() > 1 {
		simFail("started a thread in a constructor of a C library", nil)
	}
	if simHeader().StopsEarly {
		simAwaitHarness()
	}
	simHandleSignal = simSignal
	var f simFilter
	own := abi.FuncPCABIInternal(linux.Syscall6)
	end := own
	for findfunc(end).entry() == own { // the wrapper of simHostCall
		end++
	}
	f.allowFrom(own, end)
	call := func(trap uint32, more ...simRange) []simRange {
		return append([]simRange{simIs(simDataArch, amd64), simIs(simDataTrap, trap)}, more...)
	}
	for _, trap := range [...]uint32{simSigreturn, simExitGroup, simBrk, simSchedYield} {
		f.allow(call(trap)...)
	}
	for _, trap := range [...]uint32{simNanosleep, simFutex, simSigprocmask, simSigaction} { // on the runtime's way to a crash
		f.allowFrom(firstmoduledata.text, firstmoduledata.etext, call(trap)...)
	}
	// The runtime and malloc manage their own memory. They map it with the descriptor -1.
	f.allow(call(simMmap, simIs(simDataArgs+4*8, 1<<32-1))...)
	for _, trap := range [...]uint32{simMunmap, simMprotect, simMadvise, simMremap} {
		f.allow(call(trap, simRange{simDataArgs + 4, 0, simFirstMapping>>32 - 1})...)
		f.allow(call(trap, simRange{simDataArgs + 4, (simFirstMapping + simMappingRange) >> 32, 1<<32 - 1})...)
	}
	f = append(f, simInstruction{result, 0, 0, trap})
	program := struct {
		length       uint16
		instructions *simInstruction
	}{uint16(len(f)), &f[0]}

	ticks := [4]int64{0, simTickMicroseconds, 0, simTickMicroseconds}
	simHostCall(simSetitimer, _ITIMER_PROF, uintptr(noescape(unsafe.Pointer(&ticks))), 0, 0, 0, 0)
	simHostCall(simPrctl, noNewPrivilege, 1, 0, 0, 0, 0)
	if simHostCall(simPrctl, setSeccomp, filterMode, uintptr(noescape(unsafe.Pointer(&program))), 0, 0, 0) < 0 {
		simFail("runs on a kernel that does not support seccomp filters", nil)
	}
}

// simTrapped executes the system call that the filter has stopped.
func simTrapped(context *sigctxt) {
	r := context.regs()
	c := simCall{trap: uintptr(r.rax), immediate: true, context: (*sigctxt)(noescape(unsafe.Pointer(context)))}
	c.args = [6]uintptr{uintptr(r.rdi), uintptr(r.rsi), uintptr(r.rdx), uintptr(r.r10), uintptr(r.r8), uintptr(r.r9)}
	const futexWake, futexCommand = 1, 0x7f
	r.rax = 0
	switch {
	case c.trap == simSigprocmask || c.trap == simSigaction: // C code sees no signals
		if old := unsafe.Pointer(c.args[2]); old != nil && c.trap == simSigaction {
			memclrNoHeapPointers(old, unsafe.Sizeof(sigactiont{}))
		} else if old != nil {
			*(*uint64)(old) = 0
		}
	case c.trap == simFutex && c.args[1]&futexCommand == futexWake: // no other thread could be waiting
	case c.trap == simTgkill: // abort and raise
		simDeliver(uint32(c.args[2]))
	case c.trap == simClockGettime || c.trap == simGettimeofday || c.trap == simTime:
		simPollImmediately()
		fallthrough
	default:
		r.rax = uint64(c.do())
	}
}

// simPollImmediately is simPoll for C code, which makes the whole program sleep.
func simPollImmediately() {
	if simPolls > simPollLimit {
		duration := timespec{tv_nsec: simPollSleep}
		c := simCall{trap: simNanosleep, args: [6]uintptr{uintptr(noescape(unsafe.Pointer(&duration)))}, immediate: true}
		c.forward()
	}
}
