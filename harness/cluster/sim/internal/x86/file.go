package x86

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"iter"
	"slices"
	"sort"
	"unsafe"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A File is an ELF file in memory. Unlike package debug/elf, it copies nothing and uses no reflection, whose caches would
// change the order of a simulation. A part that lies outside the file counts as empty.
type File struct {
	elf.Header64
	Segments []elf.Prog64
	sections []elf.Section64
	data     []byte
}

// Parse returns nil unless data is an executable or library for amd64. The machine must be little-endian.
func Parse(data []byte) *File {
	f := &File{data: data}
	header := array[elf.Header64](f, 0, 1)
	if header == nil || !bytes.HasPrefix(data, []byte(elf.ELFMAG+"\x02\x01")) {
		return nil
	}
	f.Header64 = header[0]
	f.Segments, f.sections = array[elf.Prog64](f, f.Phoff, uint64(f.Phnum)), array[elf.Section64](f, f.Shoff, uint64(f.Shnum))
	if kind := elf.Type(f.Type); elf.Machine(f.Machine) != elf.EM_X86_64 || kind != elf.ET_EXEC && kind != elf.ET_DYN || f.Segments == nil {
		return nil
	}
	return f
}

func array[T any](f *File, offset, count uint64) []T {
	if size := uint64(len(f.data)); offset >= size || count == 0 || count > (size-offset)/uint64(unsafe.Sizeof(*new(T))) {
		return nil
	}
	return unsafe.Slice((*T)(unsafe.Pointer(&f.data[offset])), count)
}

func (f *File) text(offset uint64) string {
	text, _, _ := bytes.Cut(f.data[min(offset, uint64(len(f.data))):], []byte{0})
	return string(text)
}

func (f *File) segment(kind elf.ProgType) (elf.Prog64, bool) {
	if i := slices.IndexFunc(f.Segments, func(s elf.Prog64) bool { return elf.ProgType(s.Type) == kind }); i >= 0 {
		return f.Segments[i], true
	}
	return elf.Prog64{}, false
}

// Interpreter returns the path of the dynamic linker, or "".
func (f *File) Interpreter() string {
	if s, ok := f.segment(elf.PT_INTERP); ok {
		return f.text(s.Off)
	}
	return ""
}

// Address returns the address, before relocation, of an offset in the file.
func (f *File) Address(offset uint64) uint64 {
	for _, s := range f.Segments {
		if elf.ProgType(s.Type) == elf.PT_LOAD && offset-s.Off < s.Filesz {
			return offset - s.Off + s.Vaddr
		}
	}
	return 0
}

// functionStart returns the offset of the function that contains an offset, according to the table for unwinding
// (Linux Standard Base, "Exception Frames").
func (f *File) functionStart(offset uint64) (start uint64, found bool) {
	const usualEncodings, headerSize, rangeField = 0x3b031b01, 12, 12
	s, ok := f.segment(elf.PT_GNU_EH_FRAME)
	header := array[uint32](f, s.Off, 3)
	if !ok || header == nil || header[0] != usualEncodings {
		return 0, false
	}
	table, wanted := array[struct{ start, entry int32 }](f, s.Off+headerSize, uint64(header[2])), int64(f.Address(offset)-s.Vaddr)
	i := sort.Search(len(table), func(i int) bool { return int64(table[i].start) > wanted }) - 1
	if i < 0 {
		return 0, false
	}
	distance, size := uint64(wanted-int64(table[i].start)), array[uint32](f, s.Off+uint64(table[i].entry)+rangeField, 1)
	return offset - distance, size != nil && distance < uint64(size[0]) && distance <= offset
}

// code returns the parts of the file that hold instructions.
func (f *File) code() (parts []elf.Section64) {
	return xslices.Filter(f.sections, func(s elf.Section64) bool { return elf.SectionFlag(s.Flags)&elf.SHF_EXECINSTR != 0 })
}

// Varying returns the instructions that have a Kind.
//
// Their bytes also occur within other instructions, and in tables among handwritten code, so Varying decodes up to each from the
// start of its function. If that is unknown, it begins some way before. Decoding finds the boundaries of real code within a few
// instructions, whereas a table nearly always has an invalid opcode in that distance.
func (f *File) Varying() (found []Instruction) {
	for _, part := range f.code() {
		text := array[byte](f, part.Off, part.Size)
		for i := 0; i+3 <= len(text); i++ {
			skipped := bytes.IndexByte(text[i:len(text)-2], 0x0f)
			i += skipped
			if skipped < 0 {
				break
			} else if kindAt(text[i:]) == "" {
				continue
			}
			const distance, settling = 512, 64
			at := part.Off + uint64(i)
			start, known := f.functionStart(at)
			if !known {
				start = at - uint64(min(i, distance))
			}
			if in := f.instructionAt(start, start+settling, at); in.Kind != "" && !slices.Contains(found, in) {
				found = append(found, in)
			}
		}
	}
	return found
}

// At returns the instruction that begins at an offset.
func (f *File) At(offset uint64) Instruction { return f.instructionAt(offset, offset, offset) }

// instructionAt decodes from start to the instruction that contains an offset. It skips invalid bytes before strict.
func (f *File) instructionAt(start, strict, offset uint64) Instruction {
	for {
		in := decode(f.data[start:])
		in.Offset, start = start, start+uint64(max(in.Length, 1))
		if start > offset || in.Length == 0 && start > strict {
			return in
		}
	}
}

// FollowsCall reports whether an offset can be a return address.
func (f *File) FollowsCall(offset uint64) bool {
	const longestCall = 7
	before := array[byte](f, offset-longestCall, longestCall)
	for ; len(before) >= 2; before = before[1:] {
		direct := len(before) == 5 && before[0] == 0xe8 && offset+uint64(int32(binary.LittleEndian.Uint32(before[1:]))) < uint64(len(f.data))
		if direct || before[0] == 0xff && before[1]>>3&7 == 2 && decode(before).Length == len(before) {
			return true
		}
	}
	return false
}

// functionSymbols yields the symbol of each function, with the offset of its name.
func (f *File) functionSymbols() iter.Seq2[elf.Sym64, uint64] {
	return func(yield func(elf.Sym64, uint64) bool) {
		for _, s := range f.sections {
			if kind := elf.SectionType(s.Type); kind != elf.SHT_SYMTAB && kind != elf.SHT_DYNSYM || uint64(s.Link) >= uint64(len(f.sections)) {
				continue
			}
			for _, symbol := range array[elf.Sym64](f, s.Off, s.Size/elf.Sym64Size) {
				if elf.ST_TYPE(symbol.Info) == elf.STT_FUNC && !yield(symbol, f.sections[s.Link].Off+uint64(symbol.Name)) {
					return
				}
			}
		}
	}
}

// Function returns the symbol of the function that contains an offset, or "".
func (f *File) Function(offset uint64) string {
	address := f.Address(offset)
	for symbol, nameAt := range f.functionSymbols() {
		if address-symbol.Value < symbol.Size {
			return f.text(nameAt)
		}
	}
	return ""
}

// BeginsInstruction reports whether an instruction is known to begin at an offset.
func (f *File) BeginsInstruction(offset uint64) bool {
	start, known := f.functionStart(offset)
	return known && f.instructionAt(start, start, offset).Offset == offset
}

// IsGo reports whether the file is a Go program.
func (f *File) IsGo() bool {
	_, found := f.section(".go.buildinfo")
	return found
}
