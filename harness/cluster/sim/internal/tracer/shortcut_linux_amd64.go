package tracer

import (
	"bytes"
	"fmt"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A third of a JVM's system calls ask for the thread's ID, or wake a futex without waiters. Where a program makes such calls
// often, the instruction before the call is replaced by a jump to a shortcut, which answers them from the shared page.

const (
	// One in shortcutAfter of those calls gets a shortcut.
	shortcutAfter = 64
	// maxShortcuts limits the attempts in an address space. Each shortcut takes a page.
	maxShortcuts = 32

	futexBuckets              = 512
	jumpLength, syscallLength = 5, 2
)

// sharedAnswers is what shortcuts read.
type sharedAnswers struct {
	tid, pid int32                // of the running thread
	waiters  [futexBuckets]uint16 // by the position of their futex in its page
}

const answersAddress = pageAddress + unsafe.Offsetof(sharedPage{}.answers) //nolint:unused // The assembly uses it.

func (m *program) waitersNear(key futexKey) *uint16 {
	return &m.stub.page.answers.waiters[key.offset/4%futexBuckets]
}

func shortcutCode() *vdsoFunction

// isMovable reports whether code is one of the instructions that C libraries put before a system call. Those work at any address.
func isMovable(code []byte) bool {
	const loadNumber, loadLastArgument = 0xb8, "\x4c\x8b\x4c\x24\x08" // mov $N, %eax; mov 8(%rsp), %r9
	return len(code) == jumpLength && (code[0] == loadNumber || string(code) == loadLastArgument)
}

// considerShortcut is called in each system call that a shortcut could have answered.
func (t *thread) considerShortcut() {
	memory := t.process.memory
	memory.trivialCalls++
	if memory.trivialCalls%shortcutAfter != 0 || memory.trivialCalls > shortcutAfter*maxShortcuts {
		return
	}
	call := uintptr(t.regs.Rip) - syscallLength
	code, offset, found := memory.codeAt(uint64(call - jumpLength))
	if !found {
		return
	}
	moved := code.Bytes(offset, jumpLength)
	nearby := func(atomic uint64) bool { return offset-atomic < 8 } // setBreakpoint compares eight bytes
	if !isMovable(moved) || !code.BeginsInstruction(offset) || slices.ContainsFunc(code.atomicOffsets(), nearby) ||
		!bytes.Equal(loadArray[byte](t, call-jumpLength, jumpLength), moved) {
		return
	}
	const gap, loadCX, jump = 64 << 20, "\x48\xb9", 0xe9
	hint := wholePages(call+gap) + uintptr(memory.trivialCalls/shortcutAfter)*pageSize
	page := t.inject(unix.SYS_MMAP, hint, pageSize, unix.PROT_READ|unix.PROT_EXEC, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	distance := page - result(call)
	if page < 0 || distance != result(int32(distance)) {
		return
	}
	if _, err := unix.PtracePokeText(t.real, uintptr(page), slices.Concat(moved, []byte(loadCX), bytesOf(call), shortcutCode()[:])); err != nil {
		return
	}
	if _, err := unix.PtracePokeText(t.real, call-jumpLength, append([]byte{jump}, bytesOf(int32(distance))...)); err != nil {
		t.refuse(fmt.Sprintf("has code that the host could not change (%v)", err))
	}
}
