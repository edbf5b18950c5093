package runtime

import (
	"internal/runtime/protocol"
	"unsafe"
)

// This file keeps C code and assembly inside the simulation. A seccomp filter turns their system calls into
// signals, whose handler passes them to the harness like any other.

// simHostOpen opens a real file. Its name must end with a zero byte.
//
//go:nosplit
func simHostOpen(name string, flags uintptr) int {
	return simHostCall(simOpenat, simWorkingDirectory, uintptr(noescape(unsafe.Pointer(unsafe.StringData(name)))), flags, 0, 0, 0)
}

const (
	simWorkingDirectory = ^uintptr(99) // AT_FDCWD
	simReadWrite        = 2            // O_RDWR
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
// the addresses that malloc returns, and those of the globals of a position-independent executable.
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
	simHeader().RandomAddresses = true
}

// simVDSOTime is the address of the vDSO's function time, which Go does not use and arm64 lacks.
var simVDSOTime uintptr

// simRedirectVDSO replaces the functions through which C reads clocks and random numbers by system calls.
func simRedirectVDSO() {
	memory := simHostOpen("/proc/self/mem\x00", simReadWrite)
	for _, function := range [...]struct{ address, trap uintptr }{
		{vdsoGettimeofdaySym, simGettimeofday}, {vdsoClockgettimeSym, simClockGettime}, {simVDSOTime, simTime}, {vdsoGetrandomSym, simGetrandom},
	} {
		code := simStub(function.trap)
		if function.address != 0 && simHostCall(simPwrite, uintptr(memory), uintptr(noescape(unsafe.Pointer(&code))), unsafe.Sizeof(code), function.address, 0, 0) < 0 {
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
	var stat [36]uint32
	simHostCall(simFstatat, simWorkingDirectory, uintptr(unsafe.Pointer(unsafe.StringData("/proc/self/task\x00"))), uintptr(noescape(unsafe.Pointer(&stat))), 0, 0, 0)
	return int(stat[simLinksOffset/4]) - 2 // . and .. are links too
}

// simConfine installs the filter and starts the watch for spins. It runs before packages are initialized.
func simConfine() {
	const (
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
	own := simHostCallEntry()
	end := own
	for findfunc(end).entry() == own { // the wrapper of simHostCall
		end++
	}
	f.allowFrom(own, end)
	call := func(trap uint32, more ...simRange) []simRange {
		return append([]simRange{simIs(simDataArch, simAuditArch), simIs(simDataTrap, trap)}, more...)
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
	trap, args, result := context.simRegisters()
	c := simCall{trap: trap, args: args, immediate: true, context: (*sigctxt)(noescape(unsafe.Pointer(context)))}
	const futexWake, futexCommand = 1, 0x7f
	*result = 0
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
		*result = uint64(c.do())
	}
}

// simPollImmediately is simPoll for C code, which makes the whole program sleep.
func simPollImmediately() {
	if simLoop.polls > simPollLimit {
		duration := timespec{tv_nsec: simPollSleep}
		c := simCall{trap: simNanosleep, args: [6]uintptr{uintptr(noescape(unsafe.Pointer(&duration)))}, immediate: true}
		c.forward()
	}
}
