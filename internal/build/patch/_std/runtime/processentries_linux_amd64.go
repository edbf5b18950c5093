package runtime

import (
	"internal/abi"
	"internal/runtime/syscall/linux"
	"unsafe"
)

// simTimeNow takes the place of time.now for packages that link to it.
//
//go:linkname simTimeNow time.now
func simTimeNow() (sec int64, nsec int32, mono int64) {
	if simInNode() || simInitializing() {
		sec, nsec, _ = simNow()
		return sec, nsec, simNanotime()
	}
	return time_now()
}

//go:linkname simRedirectVar github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks.redirect
var simRedirectVar = simRedirect

// simRedirect makes the two functions of golang.org/x/sys/unix that enter the kernel by themselves jump to their
// counterpart in package syscall. It changes their machine code, because an overlay cannot replace files in the
// module cache. It reports whether the kernel allowed that.
func simRedirect() bool {
	const mprotect, jump, jumpSize = 10, 0xe9, 5
	var target uintptr
	var entries [2]uintptr
	for _, entry := range firstmoduledata.ftab[:len(firstmoduledata.ftab)-1] {
		f := funcInfo{(*_func)(unsafe.Pointer(&firstmoduledata.pclntable[entry.funcoff])), &firstmoduledata}
		if f.flag&abi.FuncFlagAsm == 0 {
			continue
		}
		switch funcname(f) {
		case "syscall.rawSyscallNoError":
			target = f.entry()
		case "golang.org/x/sys/unix.SyscallNoError":
			entries[0] = f.entry()
		case "golang.org/x/sys/unix.RawSyscallNoError":
			entries[1] = f.entry()
		}
	}
	for _, entry := range entries {
		if entry == 0 { // the program does not use it
			continue
		}
		page := alignDown(entry, physPageSize)
		if _, _, errno := linux.Syscall6(mprotect, page, physPageSize, _PROT_READ|_PROT_WRITE|_PROT_EXEC, 0, 0, 0); errno != 0 || target == 0 {
			return false
		}
		// One store replaces the first eight bytes of the function, which is aligned.
		*(*uint64)(unsafe.Pointer(entry)) = jump | uint64(uint32(target-entry-jumpSize))<<8
		linux.Syscall6(mprotect, page, physPageSize, _PROT_READ|_PROT_EXEC, 0, 0, 0)
	}
	return true
}
