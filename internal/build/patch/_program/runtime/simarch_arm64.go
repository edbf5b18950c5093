package runtime

import (
	"internal/abi"
	"internal/runtime/syscall/linux"
)

const (
	simAuditArch   = 0xc00000b7 // AUDIT_ARCH_AARCH64
	simLinksOffset = 20         // of st_nlink in struct stat
)

// vdsoGettimeofdaySym is the address of a function of the vDSO that Go uses only on amd64.
var vdsoGettimeofdaySym uintptr

// simHostCallEntry returns the address of the code through which simHostCall enters the kernel.
func simHostCallEntry() uintptr { return abi.FuncPCABI0(linux.Syscall6) }

// simRegisters returns the system call that raised the signal, and the place of its result.
func (c *sigctxt) simRegisters() (trap uintptr, args [6]uintptr, result *uint64) {
	r := &c.regs().regs
	return uintptr(r[8]), [6]uintptr{uintptr(r[0]), uintptr(r[1]), uintptr(r[2]), uintptr(r[3]), uintptr(r[4]), uintptr(r[5])}, &r[0]
}

// simStub returns the machine code of a C function that makes a system call.
func simStub(trap uintptr) [4]uint32 {
	return [...]uint32{0xd503245f, 0xd2800008 | uint32(trap)<<5, 0xd4000001, 0xd65f03c0} // bti c; mov x8, trap; svc 0; ret
}
