package syscall

import _ "unsafe"

//go:linkname simIntercepts runtime.simIntercepts
func simIntercepts(trap, a1 uintptr) bool

//go:linkname simSyscall runtime.simSyscall
func simSyscall(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno)

//go:linkname simEscape runtime.simEscape
func simEscape(what string) bool
