package runtime

import (
	"internal/abi"
	"internal/runtime/syscall/linux"
)

const (
	simAuditArch   = 0xc000003e // AUDIT_ARCH_X86_64
	simLinksOffset = 16         // of st_nlink in struct stat
)

// simHostCallEntry returns the address of the code through which simHostCall enters the kernel.
func simHostCallEntry() uintptr { return abi.FuncPCABIInternal(linux.Syscall6) }

// simRegisters returns the system call that raised the signal, and the place of its result.
func (c *sigctxt) simRegisters() (trap uintptr, args [6]uintptr, result *uint64) {
	r := c.regs()
	return uintptr(r.rax), [6]uintptr{uintptr(r.rdi), uintptr(r.rsi), uintptr(r.rdx), uintptr(r.r10), uintptr(r.r8), uintptr(r.r9)}, &r.rax
}

// simStub returns the machine code of a C function that makes a system call.
func simStub(trap uintptr) [8]byte {
	return [...]byte{0xb8, byte(trap), byte(trap >> 8), 0, 0, 0x0f, 0x05, 0xc3} // mov eax, trap; syscall; ret
}
