package x86

import (
	"cmp"
	"debug/elf"
	"slices"
	"unsafe"
)

// A function is a range of addresses, before relocation.
type function struct{ address, size uint64 }

// Atomics returns the offsets of the atomic instructions, of which every lock is made, in increasing order.
//
// A breakpoint in a table would corrupt the program, so Atomics looks only at functions whose bounds are known, and which
// decode to exactly their end. It returns nothing for a Go program, because delaying its one thread would switch no goroutines.
func (f *File) Atomics() (offsets []uint64) {
	if f.IsGo() {
		return nil
	}
	functions := f.unwoundFunctions()
	for symbol := range f.functionSymbols() {
		functions = append(functions, function{symbol.Value, symbol.Size})
	}
	slices.SortFunc(functions, func(a, b function) int { return cmp.Compare(a.address, b.address) })
	for _, s := range f.Segments {
		if elf.ProgType(s.Type) != elf.PT_LOAD || elf.ProgFlag(s.Flags)&elf.PF_X == 0 {
			continue
		}
		next := s.Vaddr
		for _, fn := range functions {
			if fn.address >= next && fn.address-s.Vaddr < s.Filesz {
				start := fn.address - s.Vaddr + s.Off
				offsets = appendAtomics(offsets, f.Bytes(start, fn.size), start)
				next = fn.address + fn.size
			}
		}
	}
	return offsets
}

// appendAtomics appends the offsets in one function, whose code begins at the offset start.
func appendAtomics(offsets []uint64, code []byte, start uint64) []uint64 {
	before := len(offsets)
	for at := 0; at < len(code); {
		in := decode(code[at:])
		if in.Length == 0 {
			return offsets[:before]
		}
		if in.atomic {
			offsets = append(offsets, start+uint64(at))
		}
		at += in.Length
	}
	return offsets
}

// Bytes returns a part of the file, or nil.
func (f *File) Bytes(offset, length uint64) []byte { return array[byte](f, offset, length) }

func (f *File) section(name string) (elf.Section64, bool) {
	for _, s := range f.sections {
		if int(f.Shstrndx) < len(f.sections) && f.text(f.sections[f.Shstrndx].Off+uint64(s.Name)) == name {
			return s, true
		}
	}
	return elf.Section64{}, false
}

// unwoundFunctions returns the functions that have an entry in .eh_frame, which stripping keeps. Compilers for amd64 store
// each address there in 32 bits, relative to its own position.
func (f *File) unwoundFunctions() (functions []function) {
	type entry struct {
		length, parent uint32 // an entry without a parent describes no function
		start          int32
		size           uint32
	}
	s, _ := f.section(".eh_frame")
	for at := uint64(0); at < s.Size; {
		entries := array[entry](f, s.Off+at, 1)
		if entries == nil || entries[0].length == 0 {
			break
		}
		e := entries[0]
		if e.parent != 0 {
			functions = append(functions, function{s.Addr + at + uint64(unsafe.Offsetof(e.start)) + uint64(e.start), uint64(e.size)})
		}
		at += uint64(unsafe.Sizeof(e.length)) + uint64(e.length)
	}
	return functions
}
