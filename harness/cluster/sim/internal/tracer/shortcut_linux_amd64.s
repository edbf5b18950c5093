#include "go_asm.h"
#include "textflag.h"

#define SYS_getpid 39
#define SYS_gettid 186
#define SYS_futex 202

// shortcut is only copied into programs. It has the registers of a system call, and the address of the call's instruction
// in CX. Like that instruction, it may change AX, CX and R11.
TEXT shortcut<>(SB), NOSPLIT|NOFRAME, $0
	MOVQ $const_answersAddress, R11
	CMPL AX, $SYS_gettid
	JEQ  tid
	CMPL AX, $SYS_getpid
	JEQ  pid
	CMPL AX, $SYS_futex
	JNE  call
	CMPL SI, $(const_futexWake|const_futexPrivate)
	JNE  call
	MOVL DI, AX
	SHRL $2, AX
	ANDL $(const_futexBuckets-1), AX
	MOVWLZX sharedAnswers_waiters(R11)(AX*2), AX
	TESTL AX, AX
	JZ   answered
	MOVL $SYS_futex, AX

call:
	JMP CX

tid:
	MOVL sharedAnswers_tid(R11), AX
	JMP  answered

pid:
	MOVL sharedAnswers_pid(R11), AX

answered:
	ADDQ $const_syscallLength, CX
	JMP  CX

// func shortcutCode() *vdsoFunction
TEXT ·shortcutCode(SB), NOSPLIT, $0-8
	LEAQ shortcut<>(SB), AX
	MOVQ AX, ret+0(FP)
	RET
