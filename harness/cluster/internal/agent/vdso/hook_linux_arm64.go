package vdso

import (
	"debug/elf"
	"encoding/binary"
	"slices"
	"unsafe"
)

// The parts of hook_linux_arm64.s. The first two are copied, and never called in this process.
func hookFunctions()
func hookEnd()
func hookSymbols() (functions, end *byte)

const (
	nativeMachine = elf.EM_AARCH64
	jumpSize      = 4 // like every instruction
)

// hooked lists the functions that get a jump. The C library implements time with one of them.
var hooked = [...]string{"__kernel_clock_gettime", "__kernel_gettimeofday"}

// landingPads are the instructions at which branch target identification (BTI) lets an indirect call arrive.
var landingPads = []uint32{
	0xd503245f, // bti c
	0xd50324df, // bti jc
	0xd503233f, // paciasp
	0xd503237f, // pacibsp
}

// hookCode returns the hook's data and code, and the offset of each hooked function's replacement.
func hookCode() (code []byte, starts [len(hooked)]int, err error) {
	functions, end := hookSymbols()
	size := uintptr(unsafe.Pointer(end)) - uintptr(unsafe.Pointer(functions))
	if size > 512 {
		return nil, starts, errReordered
	}
	code = make([]byte, codeOffset)
	copy(code, "rashomon") // the mark
	code = append(code, unsafe.Slice(functions, size)...)
	return code, [...]int{codeOffset, codeOffset + jumpSize}, nil
}

// jumpOffset returns where in a function the jump belongs. A landing pad must stay.
func jumpOffset(function []byte) int {
	if slices.Contains(landingPads, binary.LittleEndian.Uint32(function)) {
		return jumpSize
	}
	return 0
}

// jump encodes a jump to distance bytes after its own address.
func jump(distance int) []byte {
	const branch = 0x14000000
	return binary.LittleEndian.AppendUint32(nil, branch|uint32(distance/jumpSize))
}
