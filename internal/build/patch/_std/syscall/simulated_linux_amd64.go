package syscall

import "unsafe"

// The assembly functions rawSyscallNoError and gettimeofday jump to the functions of this file, which call
// their original code unless the caller is simulated.

func simHostNoError(trap, a1, a2, a3 uintptr) (r1, r2 uintptr)

//go:noescape
func simHostGettimeofday(tv *Timeval) (err Errno)

//go:linkname simPID runtime.simPID
func simPID() int

//go:nosplit
//go:norace
func simNoError(trap, a1, a2, a3 uintptr) (r1, r2 uintptr) {
	if simIntercepts(trap, a1) {
		r1, r2, _ = simSyscall(trap, a1, a2, a3, 0, 0, 0)
		return r1, r2
	}
	if trap == SYS_GETPID && simPID() != 0 { // during package initialization
		return uintptr(simPID()), 0
	}
	return simHostNoError(trap, a1, a2, a3)
}

//go:nosplit
func simGettimeofday(tv *Timeval) (err Errno) {
	if simIntercepts(SYS_GETTIMEOFDAY, 0) {
		_, _, err = simSyscall(SYS_GETTIMEOFDAY, uintptr(unsafe.Pointer(tv)), 0, 0, 0, 0, 0)
		return err
	}
	return simHostGettimeofday(tv)
}
