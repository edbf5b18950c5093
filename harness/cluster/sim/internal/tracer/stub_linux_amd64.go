package tracer

import (
	"debug/elf"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

const pageSize = 4096

// The fixed parts of each address space. The kernel puts the heap of brk after the stub, and other mappings far above.
const (
	sharedStart, sharedSize = 0x2000_0000_0000, 0x1000_0000_0000 // see mapReal
	executableBase          = 0x5555_5540_0000
	interpreterBase         = 0x5600_0000_0000
	stackTop, stackSize     = 0x5f00_0000_0000, 8 << 20
	pageAddress             = stubAddress - pageSize
	stubAddress             = 0x5700_0000_0000
	injectAddress           = stubAddress + uint64(unsafe.Offsetof(stubFile{}.inject))
	argumentAddress         = pageAddress + unsafe.Offsetof(sharedPage{}.argument)
)

// The real descriptors of each process.
const stubFD, pageFD = 0, 1

// A stub is the only executable that the real kernel loads, and a page that the harness shares with all processes of a program.
// The tracer maps the program's own executables beside it, so they and their dynamic linkers can be simulated files.
type stub struct {
	executable, memory int // real descriptors
	page               *sharedPage
}

type sharedPage struct {
	clock    sharedClock
	answers  sharedAnswers
	argument [2048]byte // see pass
}

// A stubFile is an ELF file that is both an executable and a vDSO.
type stubFile struct {
	header    elf.Header64
	segments  [3]elf.Prog64
	dynamic   [8]elf.Dyn64
	symbols   [4]elf.Sym64
	hash      [8]uint32
	versions  [4]uint16 // of the symbols
	version   versionDefinition
	names     [80]byte
	inject    [8]byte
	functions [3]vdsoFunction
}

// A versionDefinition is an Elf64_Verdef, followed by its Elf64_Verdaux.
type versionDefinition struct {
	format, _, index, count uint16
	hash, auxiliary, _      uint32
	name, _, _              uint32
}

// A vdsoFunction is machine code, followed by whatever the linker has put there.
type vdsoFunction [192]byte

func vdsoFunctions() (clockGettime, gettimeofday, time *vdsoFunction)

func newStubFile() (f stubFile) {
	size, dynamic := uint64(unsafe.Sizeof(f)), uint64(unsafe.Offsetof(f.dynamic))
	f.inject = [8]byte{0x0f, 0x05, breakpoint} // syscall; int3
	f.header = elf.Header64{
		Ident: [16]byte{0x7f, 'E', 'L', 'F', 2, 1, 1}, Type: uint16(elf.ET_EXEC), Machine: uint16(elf.EM_X86_64), Version: 1, Entry: injectAddress + 2,
		Ehsize: uint16(unsafe.Sizeof(f.header)), Phoff: uint64(unsafe.Offsetof(f.segments)), Phentsize: uint16(unsafe.Sizeof(elf.Prog64{})), Phnum: uint16(len(f.segments)),
	}
	f.segments = [...]elf.Prog64{
		{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X), Vaddr: stubAddress, Filesz: size, Memsz: size, Align: pageSize},
		{Type: uint32(elf.PT_DYNAMIC), Flags: uint32(elf.PF_R), Off: dynamic, Vaddr: stubAddress + dynamic, Filesz: uint64(unsafe.Sizeof(f.dynamic)), Memsz: uint64(unsafe.Sizeof(f.dynamic))},
		{Type: uint32(elf.PT_GNU_STACK), Flags: uint32(elf.PF_R | elf.PF_W)},
	}
	entry := func(tag elf.DynTag, value uintptr) elf.Dyn64 { return elf.Dyn64{Tag: int64(tag), Val: uint64(value)} }
	f.dynamic = [8]elf.Dyn64{
		entry(elf.DT_HASH, stubAddress+unsafe.Offsetof(f.hash)), entry(elf.DT_SYMTAB, stubAddress+unsafe.Offsetof(f.symbols)),
		entry(elf.DT_STRTAB, stubAddress+unsafe.Offsetof(f.names)), entry(elf.DT_STRSZ, unsafe.Sizeof(f.names)), entry(elf.DT_SYMENT, elf.Sym64Size),
		entry(elf.DT_VERSYM, stubAddress+unsafe.Offsetof(f.versions)), entry(elf.DT_VERDEF, stubAddress+unsafe.Offsetof(f.version)),
	}
	f.hash = [8]uint32{1, 4, 3, 0, 0, 1, 2} // one bucket, whose chain has all symbols
	clockGettime, gettimeofday, time := vdsoFunctions()
	f.functions = [...]vdsoFunction{*clockGettime, *gettimeofday, *time}
	const version, versionHash = "LINUX_2.6", 0x3ae75f6 // see vdso(7)
	f.versions = [...]uint16{0, 2, 2, 2}
	f.version = versionDefinition{format: 1, index: 2, count: 1, hash: versionHash, auxiliary: uint32(unsafe.Offsetof(f.version.name)), name: 1}
	used := copy(f.names[1:], version) + 2
	for i, name := range []string{"__vdso_clock_gettime", "__vdso_gettimeofday", "__vdso_time"} {
		address := stubAddress + uint64(unsafe.Offsetof(f.functions)) + uint64(i*len(vdsoFunction{}))
		f.symbols[i+1] = elf.Sym64{Name: uint32(used), Info: elf.ST_INFO(elf.STB_GLOBAL, elf.STT_FUNC), Shndx: 1, Value: address}
		used += copy(f.names[used:], name) + 1
	}
	return f
}

// memoryFile returns the descriptor of a new real file without a name.
func memoryFile(size int64) (int, error) {
	fd, err := unix.MemfdCreate("rashomon-node", unix.MFD_CLOEXEC)
	if err != nil {
		return -1, os.NewSyscallError("memfd_create", err)
	}
	if err := unix.Ftruncate(fd, size); err != nil {
		unix.Close(fd)
		return -1, os.NewSyscallError("ftruncate", err)
	}
	return fd, nil
}

func newStub() (_ *stub, err error) {
	s := &stub{memory: -1}
	if s.executable, err = memoryFile(0); err == nil {
		_, err = unix.Write(s.executable, bytesOf(newStubFile()))
	}
	if err == nil {
		s.memory, err = memoryFile(pageSize)
	}
	var page []byte
	if err == nil {
		page, err = unix.Mmap(s.memory, 0, pageSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	}
	if err != nil {
		s.close()
		return nil, err
	}
	s.page = (*sharedPage)(unsafe.Pointer(&page[0]))
	return s, nil
}

func (s *stub) close() {
	unix.Close(s.executable)
	unix.Close(s.memory)
	if s.page != nil {
		_ = unix.Munmap(unsafe.Slice((*byte)(unsafe.Pointer(s.page)), pageSize)) // cannot fail for a whole mapping
	}
}

// pass puts the argument of an injected call at argumentAddress, which it returns.
func (s *stub) pass(argument []byte) uintptr {
	copy(s.page.argument[:], argument)
	return argumentAddress
}
