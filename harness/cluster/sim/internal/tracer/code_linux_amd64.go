package tracer

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/x86"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

// breakpoint is the instruction int3.
const breakpoint = 0xcc

// An object is a file that holds machine code.
type object struct {
	*x86.File        // nil unless it is an ELF file
	scans     string // see scanPath
	varying   []x86.Instruction
	atomics   []uint64   // see atomicOffsets
	callSites []callSite // sorted by offset
}

type callSite struct {
	offset   uint64
	function string
}

// functionAt is like Function, but searches the symbols only once for each offset. A map would draw
// a random number, and so make a traced replay differ from its run.
func (o *object) functionAt(offset uint64) string {
	i, found := slices.BinarySearchFunc(o.callSites, offset, func(s callSite, offset uint64) int { return cmp.Compare(s.offset, offset) })
	if !found {
		o.callSites = slices.Insert(o.callSites, i, callSite{offset, o.Function(offset)})
	}
	return o.callSites[i].function
}

// objects has the files of the host and of images by their real path, and others by a checksum of their contents. They
// stay in memory until the process of the trial ends.
var objects = map[string]*object{}

func objectOf(file files.Mappable) *object {
	if o := objects[file.Original]; o != nil {
		return o
	} else if file.Size == 0 {
		return new(object)
	}
	data, err := unix.Mmap(file.Real, 0, int(file.Size), unix.PROT_READ, unix.MAP_PRIVATE)
	if err != nil {
		panic(abort(fmt.Sprintf("executed %s, which the host could not map (%v)", file.Path, err)))
	}
	key := file.Original
	if key == "" { // it may change
		defer unix.Munmap(data)
		key = fmt.Sprintf("%x", sha256.Sum256(data))
		if objects[key] != nil {
			return objects[key]
		}
		data = bytes.Clone(data)
	}
	o := &object{File: x86.Parse(data)}
	objects[key] = o
	if file.Original != "" {
		o.scans = scanPath(file.Real)
	}
	if o.File != nil {
		offsets := o.scanned("varying", func() []uint64 { return xslices.Map(o.Varying(), func(in x86.Instruction) uint64 { return in.Offset }) })
		o.varying = xslices.Map(offsets, o.At)
	}
	return o
}

// A codeMapping is an executable mapping of an ELF file.
type codeMapping struct {
	region
	*object
	path     string
	surveyed bool // see surveyLockSites
}

// codeAt returns the latest mapping of code that has contained an address, and the offset in its file.
func (s *addressSpace) codeAt(address uint64) (c codeMapping, offset uint64, found bool) {
	for _, c := range slices.Backward(s.code) {
		if c.contains(uintptr(address)) {
			return c, address - uint64(c.start) + uint64(c.offset), true
		}
	}
	return c, 0, false
}

// patch replaces the instructions of a new private mapping whose results vary by breakpoints. Many virtual machines cannot make
// those instructions fault.
func (t *thread) patch(file files.Mappable, r region) {
	o, memory := objectOf(file), t.process.memory
	if o.File == nil {
		t.noteGeneratedCode()
		return
	}
	memory.code = append(slices.DeleteFunc(memory.code, func(c codeMapping) bool { return c.region == r }), codeMapping{region: r, object: o, path: file.Path})
	for _, in := range o.varying {
		if address := r.start + uintptr(in.Offset) - r.offset; r.contains(address) {
			if _, err := unix.PtracePokeText(t.real, address, []byte{breakpoint}); err != nil {
				panic(abort(fmt.Sprintf("has the instruction %s in %s, and the host forbids replacing it (%v)", in.Kind, file.Path, err)))
			}
		}
	}
}

func (t *thread) noteGeneratedCode() {
	t.program.config.Untested("a seed may not repeat if code that " + t.process.name + " generates uses rdtsc, rdrand or cpuid")
}

// emulate executes the instruction that a breakpoint has replaced, or returns false if the breakpoint is the program's own.
func (t *thread) emulate() bool {
	r := &t.regs
	code, offset, found := t.process.memory.codeAt(r.Rip - 1)
	if !found {
		return false
	}
	i := slices.IndexFunc(code.varying, func(in x86.Instruction) bool { return in.Offset == offset })
	if i < 0 {
		return false
	}
	in := code.varying[i]
	r.Rip += uint64(in.Length) - 1
	operand := [...]*uint64{&r.Rax, &r.Rcx, &r.Rdx, &r.Rbx, &r.Rsp, &r.Rbp, &r.Rsi, &r.Rdi, &r.R8, &r.R9, &r.R10, &r.R11, &r.R12, &r.R13, &r.R14, &r.R15}[in.Register]
	switch in.Kind {
	case x86.RDTSC, x86.RDTSCP:
		const gigahertz = 3 // as in /proc/cpuinfo
		cycles := uint64(t.program.clock.read(unix.CLOCK_MONOTONIC))*gigahertz + t.program.random()%readTime
		r.Rax, r.Rdx = cycles&math.MaxUint32, cycles>>32
		if in.Kind == x86.RDTSCP {
			r.Rcx = 0
		}
	case x86.CPUID:
		a, b, c, d := cpuid(uint32(r.Rax), uint32(r.Rcx))
		r.Rax, r.Rbx, r.Rcx, r.Rdx = uint64(a), uint64(b), uint64(c), uint64(d)
	case x86.RDRAND:
		const arithmeticFlags, carry = 0x8d5, 1
		value := rand.Uint64() >> (64 - 8*in.Size)
		if in.Size == 2 {
			value |= *operand &^ math.MaxUint16
		}
		*operand, r.Eflags = value, r.Eflags&^arithmeticFlags|carry
	case x86.RDPID:
		*operand = 0
	}
	return true
}

func realCPUID(leaf, subleaf uint32) (a, b, c, d uint32)

// cpuid describes the real processor, but always its first core, and without the features whose results vary.
func cpuid(leaf, subleaf uint32) (a, b, c, d uint32) {
	const rdrand, transactions, rdseed, timedPause, rdpid = 1 << 30, 1<<4 | 1<<11, 1 << 18, 1 << 5, 1 << 22
	a, b, c, d = realCPUID(leaf, subleaf)
	switch {
	case leaf == 1:
		b, c = b&0xffffff, c&^rdrand
	case leaf == 7 && subleaf == 0:
		b, c = b&^(transactions|rdseed), c&^(timedPause|rdpid)
	case leaf == 0xb, leaf == 0x1f, leaf == 0x80000026:
		d = 0
	case leaf == 0x1a, leaf == 0x8000001e:
		a, b, c = 0, b&^0xff, c&^0xff
	}
	return a, b, c, d
}

// Processor describes the model and the features of the processor, by which programs select their code.
func Processor() string {
	model, _, first, second := cpuid(1, 0)
	_, third, fourth, _ := cpuid(7, 0)
	return fmt.Sprint(model, first, second, third, fourth)
}

// systemLibraries are the prefixes of files whose functions say little about why a call was made.
var systemLibraries = []string{"libc.", "libc-", "libpthread", "ld-", "libstdc++"}

// caller returns the innermost function of the thread outside the system's libraries, and its file. Few programs have frame
// pointers, so it takes the first word of the stack that can be a return address. Without a symbol, it names the thread.
func (t *thread) caller() (function, file string) {
	words := [512]uint64{t.regs.Rip}
	t.copyMemory(unix.SYS_PROCESS_VM_READV, bytesOf(words[1:]...), span{uintptr(t.regs.Rsp), unsafe.Sizeof(words)})
	for i, word := range words {
		code, offset, found := t.process.memory.codeAt(word)
		isSystem := func(prefix string) bool { return strings.HasPrefix(path.Base(code.path), prefix) }
		if found && !slices.ContainsFunc(systemLibraries, isSystem) && (i == 0 || code.FollowsCall(offset)) {
			function = code.functionAt(offset - uint64(min(i, 1)))
			if isGoSystemCall(function) {
				function = goCaller(t.regs.Rbp, t.readFrame)
			}
			return cmp.Or(function, "thread "+t.name), code.path
		}
	}
	return "thread " + t.name, t.process.executable
}

func (t *thread) describeCaller() string {
	function, file := t.caller()
	return inspect.DescribeCall(function, file, 0)
}
