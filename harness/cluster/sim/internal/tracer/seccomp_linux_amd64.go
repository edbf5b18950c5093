package tracer

import (
	"math"
	"slices"

	"golang.org/x/sys/unix"
)

// A test compares some bits of a 32-bit word of struct seccomp_data.
type test struct {
	offset, mask, value uint32
	differs             bool
}

// seccompProgram returns a struct sock_fprog for argumentAddress, followed by its instructions. The filter allows the injected calls,
// and those that only change private memory, which repeat by themselves. It stops the thread at all others.
func seccompProgram() []byte {
	const number, architecture, instruction, firstArgument, all = 0, 4, 8, 16, math.MaxUint32
	call := func(trap uint32) test { return test{offset: number, mask: all, value: trap} }
	argument := func(i, mask, value uint32) test { return test{offset: firstArgument + 8*i, mask: mask, value: value} }
	notShared, notCode := test{firstArgument + 4, all &^ (sharedSize>>32 - 1), sharedStart >> 32, true}, argument(2, unix.PROT_EXEC, 0)

	var code []unix.SockFilter
	rule := func(action uint32, tests ...test) {
		for i, t := range tests {
			jump := unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: t.value, Jf: uint8(3*(len(tests)-1-i) + 1)}
			if t.differs {
				jump.Jt, jump.Jf = jump.Jf, 0
			}
			code = append(code, unix.SockFilter{Code: unix.BPF_LD | unix.BPF_ABS, K: t.offset}, unix.SockFilter{Code: unix.BPF_ALU | unix.BPF_AND, K: t.mask}, jump)
		}
		code = append(code, unix.SockFilter{Code: unix.BPF_RET, K: action})
	}
	rule(seccompRetKillProcess, test{architecture, all, unix.AUDIT_ARCH_X86_64, true})
	rule(seccompRetAllow, test{instruction, all, uint32((injectAddress + 2) & all), false}, test{instruction + 4, all, uint32(injectAddress >> 32), false})
	rule(seccompRetAllow, call(unix.SYS_BRK))
	rule(seccompRetAllow, call(unix.SYS_MMAP), notShared, notCode, argument(3, unix.MAP_ANONYMOUS|unix.MAP_SHARED|unix.MAP_HUGETLB|unix.MAP_LOCKED, unix.MAP_ANONYMOUS))
	rule(seccompRetAllow, call(unix.SYS_MPROTECT), notShared, notCode)
	rule(seccompRetAllow, call(unix.SYS_MUNMAP), notShared)
	rule(seccompRetAllow, call(unix.SYS_MREMAP), notShared)
	rule(seccompRetAllow, call(unix.SYS_MADVISE), argument(2, all, unix.MADV_DONTNEED))
	rule(seccompRetTrace)
	return slices.Concat(bytesOf(uintptr(len(code)), argumentAddress+unix.SizeofSockFprog), bytesOf(code...))
}
