package tracer

import (
	"debug/elf"
	"errors"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"os/exec"
	"path"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// maxArguments limits the bytes of the arguments and of the environment, as Linux does for a stack of stackSize.
const maxArguments = stackSize / 4

// An image is what execve loads.
type image struct {
	name      string // as it was given
	args, env []string
	files     []int // the kernel's descriptors of the executable and, if it has one, its dynamic linker
}

// findCommand opens the executable of a command, as execvp does.
func (p *process) findCommand(args, env []string) (found *image, err error) {
	defer func() {
		if problem := recover(); problem != nil {
			what, ok := problem.(abort)
			err = errors.New("it " + string(what))
			if !ok {
				panic(problem)
			}
		}
	}()
	candidates := args[:1]
	for _, variable := range env {
		if dirs, ok := strings.CutPrefix(variable, "PATH="); ok && !strings.Contains(args[0], "/") {
			candidates = xslices.Map(strings.Split(dirs, ":"), func(dir string) string { return path.Join(dir, args[0]) })
		}
	}
	for _, name := range candidates {
		r := catchErrno(func() result { found = p.openImage(name, args, env); return 0 })
		if r == 0 {
			p.name = shortName(path.Base(name))
			return found, nil
		} else if name == args[0] || r == fail(unix.ENOEXEC) {
			return nil, unix.Errno(-r)
		}
	}
	return nil, exec.ErrNotFound
}

// openImage opens an executable, or the interpreter that a script names.
func (p *process) openImage(name string, args, env []string) (opened *image) {
	const maxInterpreters = 5
	im, table := &image{name: name, args: args, env: env}, p.kernel.Files()
	defer func() {
		if opened == nil {
			im.close(table)
		}
	}()
	open := func(name string) files.Mappable {
		fd, err := table.OpenExecutable(name)
		check(err)
		im.files = append(im.files, fd)
		return p.mappable(fd)
	}
	for range maxInterpreters {
		file := open(name)
		command := scriptCommand(file.Real)
		if command == nil {
			object := objectOf(file)
			require(object.File != nil, unix.ENOEXEC)
			if object.Interpreter() != "" {
				require(objectOf(open(object.Interpreter())).File != nil, unix.ELIBBAD)
			}
			return im
		}
		im.close(table)
		name, im.args = command[0], slices.Concat(command, []string{name}, im.args[1:])
	}
	panic(unix.ELOOP)
}

// scriptCommand returns the interpreter of a script and its optional argument, or nil.
func scriptCommand(real int) []string {
	var start [256]byte
	n, _ := unix.Pread(real, start[:], 0)
	line, _, _ := strings.Cut(string(start[:max(n, 0)]), "\n")
	line, isScript := strings.CutPrefix(line, "#!")
	line = strings.Trim(line, " \t")
	if !isScript || line == "" {
		return nil
	} else if i := strings.IndexAny(line, " \t"); i >= 0 {
		return []string{line[:i], strings.TrimLeft(line[i:], " \t")}
	}
	return []string{line}
}

func (im *image) close(table *files.Table) {
	for _, fd := range im.files {
		table.Close(fd)
	}
	im.files = nil
}

func (t *thread) readStrings(address uintptr) (all []string) {
	for total := 0; address != 0; address += 8 {
		pointer := load[uintptr](t, address)
		if pointer == 0 {
			break
		}
		all = append(all, t.readString(pointer, maxArguments))
		total += len(all[len(all)-1]) + 9
		require(total < maxArguments, unix.E2BIG)
	}
	return all
}

func (t *thread) sysExecve(nameAt, argsAt, envAt uintptr) result {
	return t.sysExecveat(unix.AT_FDCWD, nameAt, argsAt, envAt)
}

func (t *thread) sysExecveat(dirfd int, nameAt, argsAt, envAt uintptr) result {
	p, name, args := t.process, t.readString(nameAt, unix.PathMax), t.readStrings(argsAt)
	if dirfd != unix.AT_FDCWD && !path.IsAbs(name) {
		require(p.lookUp(dirfd) != nil, unix.EBADF)
		name = path.Join("/dev/fd", strconv.Itoa(dirfd), name)
	}
	if args == nil {
		args = []string{""}
	}
	im := p.openImage(name, args, t.readStrings(envAt))

	// The first real thread goes on, so that the real process keeps its number.
	for _, other := range p.threads() {
		other.abandonMutexes()
		other.remove()
	}
	first := p.addThread(p.pid, p.real)
	first.regs, first.mask, first.pending = t.regs, t.mask, t.pending
	for fd, d := range p.descriptors {
		if d.closeOnExec {
			p.assign(fd, descriptor{})
		}
	}
	for i, action := range p.actions {
		p.actions[i] = sigAction{}
		if action.handler == sigIgnore {
			p.actions[i].handler = sigIgnore
		}
	}
	p.timers, p.borrowsMemory = nil, false
	p.changeCredentialsAtExec(p.stat(&openFile{fd: im.files[0]}))
	first.load(im)
	return blocked
}

// load gives the process a new address space with the image.
func (t *thread) load(im *image) {
	p := t.process
	defer im.close(p.kernel.Files())
	p.endAIO()
	p.kernel.Files().Unmap()
	p.memory, p.mapping, p.name = new(addressSpace), realFile{}, shortName(path.Base(im.name))
	p.memory.locks.created = t.program.clock.now
	t.name, t.regs = p.name, unix.PtraceRegs{Cs: t.regs.Cs, Ss: t.regs.Ss, Eflags: 0x202}

	// The real command line is for ps. The empty string between its two pointers is the path.
	argv := t.program.stub.pass(append(bytesOf(argumentAddress+16, 0), "simulated "+p.name+"\x00"...))
	t.mustInject(unix.SYS_EXECVEAT, stubFD, argv+8, argv, argv+8, unix.AT_EMPTY_PATH)
	t.mapPage()
	t.mustInject(unix.SYS_MMAP, stackTop-stackSize, stackSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS|unix.MAP_FIXED|unix.MAP_STACK)
	if r := catchErrno(func() result { t.mapImage(im); return 0 }); r != 0 {
		panic(abort(fmt.Sprintf("executed %s, whose segments cannot be loaded (%v)", im.name, unix.Errno(-r))))
	}
}

// The keys of the auxiliary vector; see getauxval(3).
const (
	atPhdr, atPhent, atPhnum, atPageSize, atBase, atEntry, atUID, atEUID, atGID, atEGID         = 3, 4, 5, 6, 7, 9, 11, 12, 13, 14
	atPlatform, atHardware, atClockTicks, atSecure, atRandom, atExecName, atVDSO, atSignalStack = 15, 16, 17, 23, 25, 31, 33, 51
)

// mapImage maps the files and fills the stack (System V ABI for AMD64, "Process Initialization").
func (t *thread) mapImage(im *image) {
	p, linkerBase := t.process, uint64(0)
	main, base := t.mapObject(im.files[0], executableBase)
	p.executable, t.regs.Rip = p.kernel.Files().Path(im.files[0]), base+main.Entry
	p.memory.isGo = main.IsGo()
	if len(im.files) > 1 {
		var linker *object
		linker, linkerBase = t.mapObject(im.files[1], interpreterBase)
		t.regs.Rip = linkerBase + linker.Entry
	}
	// Servers overwrite their arguments to set a title, and expect the environment to follow those.
	texts := slices.Concat([]string{string(bytesOf(rand.Uint64(), rand.Uint64())), "x86_64"}, im.args, im.env, []string{im.name})
	block := strings.Join(texts, "\x00") + "\x00"
	addresses := []uint64{stackTop - 8 - uint64(len(block))}
	for i, text := range texts[:len(texts)-1] {
		addresses = append(addresses, addresses[i]+uint64(len(text))+1)
	}
	p.argsAt, p.envAt, p.envEnd = uintptr(addresses[2]), uintptr(addresses[2+len(im.args)]), uintptr(addresses[len(addresses)-1])
	_, _, _, features := realCPUID(1, 0)
	words := slices.Concat([]uint64{uint64(len(im.args))}, addresses[2:][:len(im.args)], []uint64{0}, addresses[2+len(im.args):][:len(im.env)], []uint64{
		0, atVDSO, stubAddress, atSignalStack, uint64(unsafe.Sizeof(signalFrame{})) + 256, atHardware, uint64(features), atPageSize, pageSize, atClockTicks, 100,
		atPhdr, base + main.Address(main.Phoff), atPhent, uint64(main.Phentsize), atPhnum, uint64(main.Phnum), atBase, linkerBase, atEntry, base + main.Entry,
		atUID, uint64(p.users[0]), atEUID, uint64(p.users[1]), atGID, uint64(p.groups[0]), atEGID, uint64(p.groups[1]), atSecure, 0,
		atRandom, addresses[0], atPlatform, addresses[1], atExecName, addresses[len(addresses)-1], 0, 0,
	})
	t.regs.Rsp = (addresses[0] - uint64(8*len(words))) &^ 15
	t.write(uintptr(addresses[0]), []byte(block))
	store(t, uintptr(t.regs.Rsp), words...)
}

// mapObject maps the segments of an executable, at base if it is position-independent. It returns the base that applies.
func (t *thread) mapObject(fd int, base uint64) (*object, uint64) {
	const flags = unix.MAP_PRIVATE | unix.MAP_FIXED
	file := t.process.mappable(fd)
	o := objectOf(file)
	require(o.File != nil, unix.ENOEXEC)
	if elf.Type(o.Type) == elf.ET_EXEC {
		base = 0
	}
	for _, s := range o.Segments {
		if elf.ProgType(s.Type) != elf.PT_LOAD {
			continue
		}
		protection := uintptr(bits.Reverse8(uint8(s.Flags)) >> 5) // ELF has the three bits in the other order
		start, stored, end := uintptr(base+s.Vaddr)&^(pageSize-1), uintptr(base+s.Vaddr+s.Filesz), uintptr(base+s.Vaddr+s.Memsz)
		if s.Filesz > 0 {
			t.mapFile(file, mapRequest{address: start, length: stored - start, protection: protection, flags: flags, offset: uintptr(s.Off) &^ (pageSize - 1)})
			start = wholePages(stored)
			if end > stored && protection&unix.PROT_WRITE != 0 {
				t.write(stored, make([]byte, start-stored))
			}
		}
		if end > start {
			must(t.inject(unix.SYS_MMAP, start, end-start, protection, flags|unix.MAP_ANONYMOUS))
		}
	}
	return o, base
}
