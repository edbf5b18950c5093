package vdso

import (
	"debug/elf"
	"encoding/binary"
	"unsafe"
)

// The pieces of hook_linux_amd64.s. Nobody calls them here: they are data.
func hookData()
func hookClockGettime()
func hookGettimeofday()
func hookTime()
func hookEnd()
func hookSymbols() (data, clockGettime, gettimeofday, time, end *byte)

const (
	nativeMachine = elf.EM_X86_64
	jumpSize      = 5 // jmp rel32
)

// hooked lists the functions that get a jump.
var hooked = [...]string{"__vdso_clock_gettime", "__vdso_gettimeofday", "__vdso_time"}

// hookCode returns the bytes from hookData to hookEnd, and where in them the
// three functions start.
func hookCode() (code []byte, starts [3]int, err error) {
	data, clockGettime, gettimeofday, time, end := hookSymbols()
	offset := func(p *byte) int { return int(uintptr(unsafe.Pointer(p)) - uintptr(unsafe.Pointer(data))) }
	starts = [3]int{offset(clockGettime), offset(gettimeofday), offset(time)}
	// The linker keeps the order of the source, but does not promise it.
	if !(codeOffset <= starts[0] && starts[0] < starts[1] && starts[1] < starts[2] && starts[2] < offset(end) && offset(end) < 1024) {
		return nil, starts, errReordered
	}
	return unsafe.Slice(data, offset(end)), starts, nil
}

// jumpOffset returns where in a function the jump belongs.
func jumpOffset([]byte) int { return 0 }

// jump encodes a jump to distance bytes after its own address.
func jump(distance int) []byte {
	return binary.LittleEndian.AppendUint32([]byte{0xe9}, uint32(distance-jumpSize))
}
