package tracer

import (
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// maxGoFrames limits the search of goCaller.
const maxGoFrames = 64

// goWrappers are the prefixes of Go functions that only pass input and output on, as systemLibraries do for C.
var goWrappers = []string{
	"runtime.", "runtime/", "internal/", "syscall.", "golang.org/x/sys/",
	"os.", "net.", "io.", "bufio.", "bytes.", "fmt.", "encoding/", "crypto/tls.",
}

func isGoWrapper(function string) bool {
	return slices.ContainsFunc(goWrappers, func(prefix string) bool { return strings.HasPrefix(function, prefix) })
}

// isGoSystemCall reports whether the function is one through which Go programs enter the kernel.
func isGoSystemCall(function string) bool {
	return isGoWrapper(function) && strings.Contains(function, "Syscall")
}

// A goFrame is what a frame pointer leads to.
type goFrame struct {
	outer  uint64 // the next frame pointer, or 0
	caller string
}

// goCaller follows the frame pointers, which Go always keeps, to the first function that is no wrapper. It
// returns "" if there is none.
func goCaller(pointer uint64, read func(pointer uint64) goFrame) string {
	for depth := 0; pointer != 0 && depth < maxGoFrames; depth++ {
		frame := read(pointer)
		if !isGoWrapper(frame.caller) {
			return frame.caller
		}
		pointer = frame.outer
	}
	return ""
}

// readFrame returns the zero frame if the pointer is invalid.
func (t *thread) readFrame(pointer uint64) goFrame {
	var words [2]uint64
	t.copyMemory(unix.SYS_PROCESS_VM_READV, bytesOf(words[:]...), span{uintptr(pointer), unsafe.Sizeof(words)})
	outer, returnAddress := words[0], words[1]
	code, offset, found := t.process.memory.codeAt(returnAddress)
	if !found {
		return goFrame{}
	}
	return goFrame{outer: outer, caller: code.functionAt(offset - 1)}
}
