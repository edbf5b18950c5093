package tracer

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// An addressSpace has the mappings that the tracer must know. Private data is left to the real kernel.
type addressSpace struct {
	shared       []sharedMapping
	code         []codeMapping
	locks        lockSites
	concurrent   bool // several threads have used it, or it shares writable memory
	isGo         bool // its executable is a Go program
	trivialCalls int  // see considerShortcut
}

func (s *addressSpace) clone() *addressSpace {
	c := *s
	c.shared, c.code, c.locks = slices.Clone(s.shared), slices.Clone(s.code), s.locks.clone()
	return &c
}

// A region is a range of addresses, and the offset of its start in what is mapped there.
type region struct{ start, end, offset uintptr }

func (r region) contains(address uintptr) bool { return r.start <= address && address < r.end }

// A sharedMapping may appear in several address spaces.
type sharedMapping struct {
	region
	source any // the number of an inode, a *segment, or an ID for anonymous memory
}

// A realFile is the one that a process has mapped last. It stays open, because a library needs several mappings.
type realFile struct {
	source any // nil if there is none
	fd     uintptr
}

func wholePages(n uintptr) uintptr { return (n + pageSize - 1) &^ (pageSize - 1) }

// A mapRequest has the arguments of a real mmap.
type mapRequest struct{ address, length, protection, flags, fd, offset uintptr }

func (t *thread) sysMprotect(start, length, protection uintptr) result {
	if _, _, isFile := t.process.memory.codeAt(uint64(start)); protection&unix.PROT_EXEC != 0 && !isFile {
		t.noteGeneratedCode()
	}
	must(t.recordMapping(unix.SYS_MPROTECT, arguments{start, length, protection}))
	return t.inject(unix.SYS_MPROTECT, start, length, protection)
}

func (t *thread) sysMadvise(start, length uintptr, advice uint32) result {
	const populateRead, populateWrite, dontNeedLocked = 22, 23, 24
	switch advice {
	case unix.MADV_REMOVE, dontNeedLocked:
		return t.lacks(fmt.Sprint("the system call madvise with the advice ", advice), unix.EINVAL)
	case unix.MADV_FREE: // whether such pages keep their contents would depend on the host
		return t.inject(unix.SYS_MADVISE, start, length, unix.MADV_DONTNEED)
	case unix.MADV_DONTFORK, unix.MADV_DOFORK, unix.MADV_WIPEONFORK, unix.MADV_KEEPONFORK, populateRead, populateWrite:
		return t.inject(unix.SYS_MADVISE, start, length, uintptr(advice))
	}
	require(advice <= unix.MADV_PAGEOUT, unix.EINVAL)
	return 0
}

// sysMincore reports all pages as resident.
func (t *thread) sysMincore(start, length, vectorAt uintptr) result {
	must(t.inject(unix.SYS_MINCORE, start, length, vectorAt))
	t.write(vectorAt, bytes.Repeat([]byte{1}, int(wholePages(length)/pageSize)))
	return 0
}

// sysMembarrier has nothing to do, because no other thread runs.
func (t *thread) sysMembarrier(command int) result {
	const query, commands = 0, 0x7f
	if command == query {
		return commands
	}
	return 0
}

// recordMapping passes a change of the mappings to the crash model.
func (t *thread) recordMapping(trap uintptr, a arguments) result {
	_, err := t.process.kernel.Files().Do(&syscalls.Call{Trap: trap, Args: a})
	return catchErrno(func() result { check(err); return 0 })
}

func (p *process) mappable(fd int) files.Mappable {
	file, err := p.kernel.Files().Mappable(fd)
	check(err)
	return file
}

func (t *thread) sysMmap(address, length, protection, flags uintptr, fd int, offset uintptr) result {
	p := t.process
	require(flags&unix.MAP_HUGETLB == 0, unix.ENOMEM)
	flags &^= unix.MAP_LOCKED
	if flags&unix.MAP_ANONYMOUS == 0 && p.kernel.Files().Path(p.file(fd).fd) == "/dev/zero" {
		flags |= unix.MAP_ANONYMOUS
	}
	if protection&unix.PROT_EXEC != 0 && flags&(unix.MAP_ANONYMOUS|unix.MAP_SHARED) != 0 {
		t.noteGeneratedCode()
	}
	request := mapRequest{address: address, length: length, protection: protection, flags: flags, offset: offset}
	if flags&unix.MAP_ANONYMOUS != 0 {
		return result(t.mapReal(t.program.newID(), request).start)
	}
	f := p.file(fd)
	require(f.isFile(), unix.ENODEV)
	file := p.mappable(f.fd)
	r := t.mapFile(file, request)
	if flags&unix.MAP_SHARED != 0 {
		if r.start-sharedStart >= sharedSize && file.Writable { // the filter would hide a later mprotect
			protection |= unix.PROT_WRITE
		}
		must(t.recordMapping(unix.SYS_MMAP, arguments{r.start, length, protection, flags, uintptr(f.fd), offset}))
	}
	return result(r.start)
}

// mapFile executes mmap with a file in place of the descriptor.
func (t *thread) mapFile(file files.Mappable, request mapRequest) region {
	request.fd = t.openReal(file, file.Real, file.Writable)
	r := t.mapReal(file.Inode, request)
	if request.protection&unix.PROT_EXEC != 0 && request.flags&unix.MAP_SHARED == 0 {
		t.patch(file, r)
	}
	return r
}

// openReal returns the process's own descriptor for a real one of the harness. The source identifies the file.
func (t *thread) openReal(source any, real int, writable bool) uintptr {
	last, flags := &t.process.mapping, uintptr(unix.O_CLOEXEC)
	if writable {
		flags |= unix.O_RDWR
	}
	if last.source != source {
		if last.source != nil {
			t.mustInject(unix.SYS_CLOSE, last.fd)
		}
		name := "/proc/" + strconv.Itoa(unix.Getpid()) + "/fd/" + strconv.Itoa(real) + "\x00"
		*last = realFile{source, t.mustInject(unix.SYS_OPEN, t.program.stub.pass([]byte(name)), flags)}
	}
	return last.fd
}

// mapReal executes a real mmap. Shared mappings get addresses in a range of their own, in which the filter stops munmap, mprotect and mremap.
func (t *thread) mapReal(source any, request mapRequest) region {
	shared, memory := request.flags&unix.MAP_SHARED != 0, t.process.memory
	if shared && request.address == 0 && request.flags&unix.MAP_32BIT == 0 {
		request.address = t.program.reserveShared(request.length)
	}
	start := uintptr(must(t.inject(unix.SYS_MMAP, request.address, request.length, request.protection, request.flags, request.fd, request.offset)))
	r := region{start, start + wholePages(request.length), request.offset}
	t.forgetShared(r)
	if shared {
		memory.shared = append(memory.shared, sharedMapping{r, source})
		memory.concurrent = memory.concurrent || request.protection&unix.PROT_WRITE != 0
	}
	return r
}

// reserveShared returns an address for a shared mapping. After a wraparound, that may be in use.
func (m *program) reserveShared(length uintptr) uintptr {
	require(length < sharedSize/2, unix.ENOMEM)
	if m.nextShared+length >= sharedStart+sharedSize {
		m.nextShared = sharedStart
	}
	m.nextShared += wholePages(length) + pageSize
	return m.nextShared - wholePages(length) - pageSize
}

// forgetShared records that a region no longer has its shared mappings.
func (t *thread) forgetShared(r region) {
	memory := t.process.memory
	if slices.ContainsFunc(memory.shared, func(s sharedMapping) bool { return s.start < r.end && r.start < s.end }) {
		t.recordMapping(unix.SYS_MUNMAP, arguments{r.start, r.end - r.start})
		memory.shared = slices.DeleteFunc(memory.shared, func(s sharedMapping) bool { return r.start <= s.start && s.end <= r.end })
	}
}

// sharedAt returns the latest shared mapping that contains an address.
func (s *addressSpace) sharedAt(address uintptr) (sharedMapping, bool) {
	for _, m := range slices.Backward(s.shared) {
		if m.contains(address) {
			return m, true
		}
	}
	return sharedMapping{}, false
}

func (t *thread) sysMunmap(start, length uintptr) result {
	must(t.inject(unix.SYS_MUNMAP, start, length))
	t.forgetShared(region{start: start, end: start + wholePages(length)})
	return 0
}

func (t *thread) sysMremap(from, oldLength, newLength, flags, to uintptr) result {
	memory := t.process.memory
	old, isShared := memory.sharedAt(from)
	if isShared && flags == unix.MREMAP_MAYMOVE && newLength > oldLength { // it must stay in the range
		flags |= unix.MREMAP_FIXED
		to = uintptr(must(t.inject(unix.SYS_MMAP, t.program.reserveShared(newLength), newLength, unix.PROT_NONE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)))
	}
	to = uintptr(must(t.inject(unix.SYS_MREMAP, from, oldLength, newLength, flags, to)))
	if isShared {
		if _, isFile := old.source.(uint64); isFile && t.recordMapping(unix.SYS_MREMAP, arguments{from, oldLength, newLength, flags, to}) != 0 {
			t.refuse("duplicated a shared mapping of a file with mremap")
		}
		memory.shared = slices.DeleteFunc(memory.shared, func(s sharedMapping) bool { return from <= s.start && s.end <= from+wholePages(oldLength) })
		memory.shared = append(memory.shared, sharedMapping{region{to, to + wholePages(newLength), old.offset + from - old.start}, old.source})
	}
	return result(to)
}
