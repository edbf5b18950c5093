package tracer

import (
	"bytes"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// An addressSpace has the mappings that the tracer must know. Private data is left to the real kernel.
type addressSpace struct {
	shared []sharedMapping
	code   []codeMapping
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

func (t *thread) memoryCall(a arguments) result {
	switch t.trap {
	case unix.SYS_MMAP:
		return t.mmap(a)
	case unix.SYS_MUNMAP:
		return t.munmap(a[0], a[1])
	case unix.SYS_MPROTECT:
		if _, _, isFile := t.process.memory.codeAt(uint64(a[0])); a[2]&unix.PROT_EXEC != 0 && !isFile {
			t.noteGeneratedCode()
		}
		must(t.recordMapping(t.trap, a))
		return t.inject(t.trap, a[:]...)
	case unix.SYS_MREMAP:
		return t.mremap(a)
	case unix.SYS_MADVISE:
		switch a.int(2) {
		case unix.MADV_FREE: // whether such pages keep their contents would depend on the host
			return t.inject(t.trap, a[0], a[1], unix.MADV_DONTNEED)
		case unix.MADV_DONTFORK, unix.MADV_DOFORK, unix.MADV_WIPEONFORK, unix.MADV_KEEPONFORK:
			return t.inject(t.trap, a[:]...)
		}
		require(uint32(a[2]) <= unix.MADV_PAGEOUT && a.int(2) != unix.MADV_REMOVE, unix.EINVAL)
		return 0
	case unix.SYS_MINCORE: // all pages count as resident
		must(t.inject(t.trap, a[:]...))
		t.write(a[2], bytes.Repeat([]byte{1}, int(wholePages(a[1])/pageSize)))
		return 0
	case unix.SYS_MEMBARRIER: // no other thread runs
		const query, commands = 0, 0x7f
		if a.int(0) == query {
			return commands
		}
		return 0
	case unix.SYS_PKEY_ALLOC:
		return fail(unix.ENOSPC)
	case unix.SYS_SHMGET, unix.SYS_SHMAT, unix.SYS_SHMDT, unix.SYS_SHMCTL:
		return t.segmentCall(a)
	}
	return notMine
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

func (t *thread) mmap(a arguments) result {
	p := t.process
	require(a[3]&unix.MAP_HUGETLB == 0, unix.ENOMEM)
	a[3] &^= unix.MAP_LOCKED
	if a[3]&unix.MAP_ANONYMOUS == 0 && p.kernel.Files().Path(p.file(a.int(4)).fd) == "/dev/zero" {
		a[3] |= unix.MAP_ANONYMOUS
	}
	if a[2]&unix.PROT_EXEC != 0 && a[3]&(unix.MAP_ANONYMOUS|unix.MAP_SHARED) != 0 {
		t.noteGeneratedCode()
	}
	if a[3]&unix.MAP_ANONYMOUS != 0 {
		return result(t.mapReal(t.program.newID(), a).start)
	}
	f := p.file(a.int(4))
	require(f.isFile(), unix.ENODEV)
	file := p.mappable(f.fd)
	r := t.mapFile(file, a)
	if a[3]&unix.MAP_SHARED != 0 {
		if r.start-sharedStart >= sharedSize && file.Writable { // the filter would hide a later mprotect
			a[2] |= unix.PROT_WRITE
		}
		must(t.recordMapping(unix.SYS_MMAP, arguments{r.start, a[1], a[2], a[3], uintptr(f.fd), a[5]}))
	}
	return result(r.start)
}

// mapFile executes mmap with a file in place of the descriptor.
func (t *thread) mapFile(file files.Mappable, a arguments) region {
	a[4] = t.openReal(file, file.Real, file.Writable)
	r := t.mapReal(file.Inode, a)
	if a[2]&unix.PROT_EXEC != 0 && a[3]&unix.MAP_SHARED == 0 {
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
func (t *thread) mapReal(source any, a arguments) region {
	shared, memory := a[3]&unix.MAP_SHARED != 0, t.process.memory
	if shared && a[0] == 0 && a[3]&unix.MAP_32BIT == 0 {
		a[0] = t.program.reserveShared(a[1])
	}
	start := uintptr(must(t.inject(unix.SYS_MMAP, a[:]...)))
	r := region{start, start + wholePages(a[1]), a[5]}
	if t.forgetShared(r); shared {
		memory.shared = append(memory.shared, sharedMapping{r, source})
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

func (t *thread) munmap(start, length uintptr) result {
	must(t.inject(unix.SYS_MUNMAP, start, length))
	t.forgetShared(region{start: start, end: start + wholePages(length)})
	return 0
}

func (t *thread) mremap(a arguments) result {
	memory := t.process.memory
	old, isShared := memory.sharedAt(a[0])
	if isShared && a[3] == unix.MREMAP_MAYMOVE && a[2] > a[1] { // it must stay in the range
		a[3] |= unix.MREMAP_FIXED
		a[4] = uintptr(must(t.inject(unix.SYS_MMAP, t.program.reserveShared(a[2]), a[2], unix.PROT_NONE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)))
	}
	if a[4] = uintptr(must(t.inject(unix.SYS_MREMAP, a[:]...))); isShared {
		if _, isFile := old.source.(uint64); isFile && t.recordMapping(unix.SYS_MREMAP, a) != 0 {
			t.refuse("duplicated a shared mapping of a file with mremap")
		}
		memory.shared = slices.DeleteFunc(memory.shared, func(s sharedMapping) bool { return a[0] <= s.start && s.end <= a[0]+wholePages(a[1]) })
		memory.shared = append(memory.shared, sharedMapping{region{a[4], a[4] + wholePages(a[2]), old.offset + a[0] - old.start}, old.source})
	}
	return result(a[4])
}
