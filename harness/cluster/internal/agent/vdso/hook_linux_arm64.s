#include "textflag.h"

// The code that is installed in a process, directly after the mark, the turn and the slots.
// Offsets are those of the map in the package comment.
//
// It follows the C calling convention and changes only R0 to R15. It leaves R28 alone, where Go's
// signal handler looks for the goroutine if the code is not in the first page of the vDSO.

// XPACLRI removes the signature, if any, that the vDSO's first instruction has put on the return address.
// It does nothing on a processor without pointer authentication.
#define XPACLRI WORD $0xd50320ff

TEXT ·hookFunctions(SB), NOSPLIT|NOFRAME, $0
start:
	B       clockGettime

	// +4: int gettimeofday(struct timeval *tv /* R0 */, struct timezone *tz /* R1 */)
	CBZ     R1, timeval
	MOVD    ZR, (R1)               // UTC

timeval:
	CBZ     R0, done               // R0 is 0, success
	MOVD    R0, R1                 // a timeval has the layout of a timespec
	MOVD    ZR, R0                 // CLOCK_REALTIME
	MOVD    $1000, R15             // R15: nanoseconds in one unit of the second field
	B       read

	// int clock_gettime(clockid_t clock /* R0 */, struct timespec *ts /* R1 */)
clockGettime:
	MOVD    $1, R15

read:
	MOVWU   R0, R2                 // the upper half may be anything
	MOVD    $113, R8               // SYS_clock_gettime
	SVC                            // the right time, into *ts
	CBNZ    R0, done               // the kernel's error is the result
	CMP     $12, R2
	BHS     done                   // an unknown clock: 12 and up, or negative
	LDP     (R1), (R12, R13)       // seconds, nanoseconds
	ADR     start, R3
	SUB     $264, R3               // the address of the turn

again:
	LDARB   (R3), R4               // the slot is read after the turn
	AND     $1, R4, R5
	ADD     R5<<7, R3, R5          // 8 bytes before the slot of this turn
	LDP     8(R5), (R6, R7)        // offset, rate
	MOVD    24(R5), R9             // strobe
	ADD     R2<<3, R5, R5
	MOVD    40(R5), R10            // since[clock]
	DMB     $9                     // ISHLD: and before the turn is read again
	MOVBU   (R3), R5
	CMP     R4, R5
	BNE     again                  // the slot may have been rewritten
	CBZ     R10, store             // this clock is right

	MOVZ    $0xca00, R14
	MOVK    $(0x3b9a<<16), R14     // 1e9, without a literal pool
	MADD    R14, R13, R12, R11     // R11: now, in nanoseconds
	SUB     R10, R11, R10          // R10: elapsed since the clock was set
	SDIV    R9, R10, R4            // 0 if the strobe is 0
	TBNZ    $0, R4, drift          // odd: the offset does not apply
	ADD     R6, R11

drift:
	MUL     R7, R10, R4
	SMULH   R7, R10, R5            // R5:R4 = elapsed × rate, in 1/2³² ns
	ADD     R4>>32, R11, R11
	ADD     R5<<32, R11, R11

	SDIV    R14, R11, R12
	MSUB    R14, R11, R12, R13
	TBZ     $63, R13, store
	ADD     R14, R13               // before 1970, nanoseconds are still positive
	SUB     $1, R12

store:
	UDIV    R15, R13
	STP     (R12, R13), (R1)

done:
	XPACLRI
	RET

TEXT ·hookEnd(SB), NOSPLIT|NOFRAME, $0
	RET

// func hookSymbols() (functions, end *byte)
TEXT ·hookSymbols(SB), NOSPLIT, $0-16
	MOVD    $·hookFunctions(SB), R0
	MOVD    R0, functions+0(FP)
	MOVD    $·hookEnd(SB), R0
	MOVD    R0, end+8(FP)
	RET
