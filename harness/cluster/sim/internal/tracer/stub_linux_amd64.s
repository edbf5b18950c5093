#include "go_asm.h"
#include "textflag.h"

// The first three functions are only copied to the stub, where they are the vDSO. They follow the C calling convention.

// TICK advances the shared clock, and leaves its address in R8 and the monotonic time in AX. If the program has read the clock
// too often, it jumps to the label slow.
#define TICK \
	MOVQ $const_pageAddress, R8; \
	MOVQ sharedClock_monotonic(R8), AX; \
	CMPQ AX, sharedClock_limit(R8); \
	JGE  slow; \
	ADDQ $const_readTime, AX; \
	MOVQ AX, sharedClock_monotonic(R8)

#define WALL \
	ADDQ sharedClock_wallOffset(R8), AX; \
	INCQ sharedClock_wallReads(R8)

// DIVIDE leaves the quotient in AX and the remainder in DX.
#define DIVIDE(by) \
	XORL DX, DX; \
	MOVL $by, CX; \
	DIVQ CX

TEXT clockGettime<>(SB), NOSPLIT|NOFRAME, $0
	CMPL DI, $32
	JAE  slow
	MOVL $(const_wallClocks|const_monotonicClocks), CX
	BTL  DI, CX
	JCC  slow
	TICK
	MOVL $const_wallClocks, CX
	BTL  DI, CX
	JCC  round
	WALL

round:
	MOVL  $const_coarseClocks, CX
	BTL   DI, CX
	JCC   store
	DIVIDE(const_coarseStep)
	IMULQ CX, AX

store:
	DIVIDE(1000000000)
	MOVQ AX, 0(SI)
	MOVQ DX, 8(SI)
	XORL AX, AX
	RET

slow:
	MOVL $228, AX
	SYSCALL
	RET

TEXT gettimeofday<>(SB), NOSPLIT|NOFRAME, $0
	TESTQ DI, DI
	JZ    slow
	TESTQ SI, SI
	JNZ   slow
	TICK
	WALL
	DIVIDE(1000)
	DIVIDE(1000000)
	MOVQ  AX, 0(DI)
	MOVQ  DX, 8(DI)
	XORL  AX, AX
	RET

slow:
	MOVL $96, AX
	SYSCALL
	RET

TEXT time<>(SB), NOSPLIT|NOFRAME, $0
	TICK
	WALL
	DIVIDE(1000000000)
	TESTQ DI, DI
	JZ    2(PC)
	MOVQ  AX, 0(DI)
	RET

slow:
	MOVL $201, AX
	SYSCALL
	RET

// func vdsoFunctions() (clockGettime, gettimeofday, time *vdsoFunction)
TEXT ·vdsoFunctions(SB), NOSPLIT, $0-24
	LEAQ clockGettime<>(SB), AX
	MOVQ AX, clockGettime+0(FP)
	LEAQ gettimeofday<>(SB), AX
	MOVQ AX, gettimeofday+8(FP)
	LEAQ time<>(SB), AX
	MOVQ AX, time+16(FP)
	RET

// func realCPUID(leaf, subleaf uint32) (a, b, c, d uint32)
TEXT ·realCPUID(SB), NOSPLIT, $0-24
	MOVL leaf+0(FP), AX
	MOVL subleaf+4(FP), CX
	CPUID
	MOVL AX, a+8(FP)
	MOVL BX, b+12(FP)
	MOVL CX, c+16(FP)
	MOVL DX, d+20(FP)
	RET
