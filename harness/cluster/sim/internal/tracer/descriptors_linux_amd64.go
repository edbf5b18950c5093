package tracer

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// An openFile is an open file description: a file or socket of the kernel, or a special file of this package.
type openFile struct {
	fd      int     // the kernel's descriptor, or -1
	special special // nil unless fd is -1
	flags   int     // the access mode and O_NONBLOCK
	users   int     // descriptors, calls in progress and messages in flight

	stream     bool     // it is a pipe or a stream socket
	connecting bool     // connect has not reported its outcome yet
	timeouts   [2]int64 // SO_RCVTIMEO and SO_SNDTIMEO, in nanoseconds
}

type descriptor struct {
	file        *openFile // nil if the descriptor is free
	closeOnExec bool
}

func (f *openFile) isSocket() bool { return f.fd >= syscalls.FirstSocket }

func (f *openFile) isFile() bool { return f.fd >= 0 && !f.isSocket() }

func (f *openFile) isPipe() bool { return f.stream && f.special != nil }

// allows reports whether f was opened for reading, or for writing.
func (f *openFile) allows(way direction) bool {
	return f.flags&unix.O_ACCMODE != [...]int{unix.O_WRONLY, unix.O_RDONLY}[way]
}

// statusFlags returns the result of F_GETFL.
func (t *thread) statusFlags(f *openFile) int {
	if !f.isFile() {
		return f.flags
	}
	return int(t.execute(unix.SYS_FCNTL, arguments{uintptr(f.fd), unix.F_GETFL}))&^unix.O_NONBLOCK | f.flags
}

// isOutput reports whether f is the standard output or error with which the program has started.
func (f *openFile) isOutput() bool { return f.fd == 1 || f.fd == 2 }

// release ends one use of a file.
func (m *program) release(f *openFile) {
	f.users--
	if f.users > 0 {
		return
	} else if f.special != nil {
		f.special.close()
		return
	}
	if f.isSocket() {
		defer m.releaseAll(m.takePassed(f, true))
	}
	m.kernel.Execute(&syscalls.Call{Trap: unix.SYS_CLOSE, Args: arguments{uintptr(f.fd)}})
}

func (m *program) releaseAll(files []*openFile) {
	for _, f := range files {
		m.release(f)
	}
}

// lookUp returns the file of a descriptor, or nil.
func (p *process) lookUp(fd int) *openFile {
	if fd < 0 || fd >= len(p.descriptors) {
		return nil
	}
	return p.descriptors[fd].file
}

// file is like lookUp, but fails the call if the descriptor is not open.
func (p *process) file(fd int) *openFile {
	f := p.lookUp(fd)
	require(f != nil, unix.EBADF)
	return f
}

func specialAt[T special](p *process, fd int) T {
	s, ok := p.file(fd).special.(T)
	require(ok, unix.EINVAL)
	return s
}

// assign sets a descriptor, and closes what it was before.
func (p *process) assign(fd int, d descriptor) {
	for fd >= len(p.descriptors) {
		p.descriptors = append(p.descriptors, descriptor{})
	}
	old := p.descriptors[fd].file
	p.descriptors[fd] = d
	if d.file != nil {
		d.file.users++
	}
	if old != nil {
		p.kernel.Files().Unlock(old.fd)
		p.program.release(old)
	}
}

func (p *process) unlockFiles() {
	for _, d := range p.descriptors {
		if d.file != nil {
			p.kernel.Files().Unlock(d.file.fd)
		}
	}
}

func (p *process) descriptorLimit() int {
	return int(min(p.limits[unix.RLIMIT_NOFILE].Cur, maxDescriptors))
}

// free returns the lowest free descriptor from a number on, or fails the call.
func (p *process) free(fd int) int {
	for p.lookUp(fd) != nil {
		fd++
	}
	require(fd < p.descriptorLimit(), unix.EMFILE)
	return fd
}

// add gives a file the lowest free descriptor from a number on. The flags may include O_CLOEXEC.
func (p *process) add(f *openFile, lowest, flags int) result {
	fd := p.free(lowest)
	p.assign(fd, descriptor{f, flags&unix.O_CLOEXEC != 0})
	return result(fd)
}

func (p *process) addSpecial(s special, flags int) result {
	return p.add(&openFile{fd: -1, special: s, flags: flags & (unix.O_ACCMODE | unix.O_NONBLOCK)}, 0, flags)
}

// create forwards a call that returns a new descriptor.
func (t *thread) create(trap uintptr, a arguments, flags int, stream bool) result {
	fd := t.process.free(0)
	r := t.forward(trap, a)
	if r < 0 {
		return r
	}
	return t.process.add(&openFile{fd: int(r), flags: flags & (unix.O_ACCMODE | unix.O_NONBLOCK), stream: stream}, fd, flags)
}

func (p *process) openStandardStreams() {
	m, input := p.program, p.program.newPipe()
	p.add(input.open(m, unix.O_RDONLY), 0, 0)
	feed := input.open(m, unix.O_WRONLY).special
	p.add(&openFile{fd: 1, flags: unix.O_WRONLY}, 0, 0)
	p.add(&openFile{fd: 2, flags: unix.O_WRONLY}, 0, 0)
	if m.config.Stdin == nil {
		return
	}
	m.kernel.Go(func() {
		for buffer := make([]byte, pageSize); ; m.alarm.RingBy(0) {
			n, err := m.config.Stdin.Read(buffer)
			input.data.Write(buffer[:n])
			input.writes++
			if err != nil {
				feed.close()
				m.alarm.RingBy(0)
				return
			}
		}
	})
}

func (t *thread) sysOpen(nameAt uintptr, flags int, mode uintptr) result {
	return t.sysOpenat(unix.AT_FDCWD, nameAt, flags, mode)
}

func (t *thread) sysCreat(nameAt, mode uintptr) result {
	return t.sysOpen(nameAt, unix.O_CREAT|unix.O_WRONLY|unix.O_TRUNC, mode)
}

func (t *thread) sysInotifyInit() result { return t.sysInotifyInit1(0) }

func (t *thread) sysInotifyInit1(flags int) result {
	return t.create(unix.SYS_INOTIFY_INIT1, arguments{uintptr(flags)}, flags, false)
}

func (t *thread) sysClose(fd int) result {
	if t.process.lookUp(fd) == nil { // a panic would be too slow for programs that close all numbers
		return fail(unix.EBADF)
	}
	t.process.assign(fd, descriptor{})
	return 0
}

func (t *thread) sysCloseRange(first, last, flags uint32) result {
	p := t.process
	require(first <= last, unix.EINVAL)
	for fd := int(first); fd <= min(int(last), len(p.descriptors)-1); fd++ {
		if flags&unix.CLOSE_RANGE_CLOEXEC != 0 {
			p.descriptors[fd].closeOnExec = true
		} else {
			p.assign(fd, descriptor{})
		}
	}
	return 0
}

func (t *thread) sysDup(fd int) result { return t.process.add(t.process.file(fd), 0, 0) }

func (t *thread) sysDup2(oldFD, newFD int) result {
	if oldFD != newFD {
		return t.sysDup3(oldFD, newFD, 0)
	}
	require(t.process.lookUp(oldFD) != nil, unix.EBADF)
	return result(newFD)
}

func (t *thread) sysDup3(oldFD, newFD, flags int) result {
	p := t.process
	require(oldFD != newFD && flags&^unix.O_CLOEXEC == 0, unix.EINVAL)
	require(newFD >= 0 && newFD < p.descriptorLimit(), unix.EBADF)
	p.assign(newFD, descriptor{p.file(oldFD), flags != 0})
	return result(newFD)
}

func (t *thread) sysFlock(fd int, op uintptr) result {
	request := arguments{uintptr(fd), op | unix.LOCK_NB}
	if op&unix.LOCK_NB == 0 {
		return t.awaitLock(request)
	}
	return t.forwardOnFile(request)
}

func (t *thread) sysOpenat(dirfd int, nameAt uintptr, flags int, mode uintptr) result {
	name := t.readString(nameAt, unix.PathMax)
	require(name != "/dev/tty", unix.ENXIO)
	p := t.process
	free := p.free(0)
	r := t.forward(unix.SYS_OPENAT, arguments{uintptr(dirfd), nameAt, uintptr(flags), mode})
	if r == fail(unix.ENOENT) && (name == "/dev/ptmx" || name == "/dev/full") {
		return t.lacks("to open "+name, unix.ENOENT)
	} else if r < 0 {
		return r
	}
	f := &openFile{fd: int(r), flags: flags & (unix.O_ACCMODE | unix.O_NONBLOCK)}
	if state := p.kernel.Files().Pipe(f.fd); state != nil {
		defer p.kernel.Files().Close(f.fd)
		return t.openPipe(state, p.stat(f), flags)
	}
	return p.add(f, free, flags)
}

// sharedCheck is how often a waiting thread looks at what another program on the disk may change.
const sharedCheck = 10 * time.Millisecond

// awaitLock repeats a request for a lock that does not block, until it succeeds.
func (t *thread) awaitLock(a arguments) result {
	return t.await(condition{deadline: never, signals: mayRestart, try: func() result {
		r := t.forwardOnFile(a)
		if r != fail(unix.EAGAIN) {
			return r
		}
		t.program.wakeBy(t.program.clock.now + int64(sharedCheck))
		return blocked
	}})
}

func (t *thread) sysFcntl(fd, command int, value uintptr) result {
	p := t.process
	f, number := p.file(fd), decode[int](value)
	switch command {
	case unix.F_DUPFD, unix.F_DUPFD_CLOEXEC:
		require(number >= 0 && number < p.descriptorLimit(), unix.EINVAL)
		return p.add(f, number, int(bitsIf(command == unix.F_DUPFD_CLOEXEC, unix.O_CLOEXEC)))
	case unix.F_GETFD:
		return result(bitsIf(p.descriptors[fd].closeOnExec, unix.FD_CLOEXEC))
	case unix.F_SETFD:
		p.descriptors[fd].closeOnExec = value&unix.FD_CLOEXEC != 0
	case unix.F_GETFL:
		return result(t.statusFlags(f))
	case unix.F_SETFL:
		f.flags = f.flags&^unix.O_NONBLOCK | number&unix.O_NONBLOCK
		if f.isFile() {
			return t.execute(t.trap, arguments{uintptr(f.fd), uintptr(command), value})
		}
	case unix.F_GETPIPE_SZ:
		return result(specialAt[*pipeEnd](p, fd).size)
	case unix.F_SETPIPE_SZ:
		return specialAt[*pipeEnd](p, fd).resize(uintptr(uint32(value)))
	case unix.F_SETOWN:
		p.kernel.Imitate("a request for SIGIO")
	case unix.F_SET_RW_HINT:
	case unix.F_SETLKW, unix.F_OFD_SETLKW:
		return t.awaitLock(arguments{uintptr(fd), uintptr(command) - (unix.F_SETLKW - unix.F_SETLK), value})
	case unix.F_GETLK, unix.F_SETLK, unix.F_OFD_GETLK, unix.F_OFD_SETLK:
		return t.forwardOnFile(t.arguments())
	default:
		return t.lacks(fmt.Sprint("the fcntl command ", command), unix.EINVAL)
	}
	return 0
}

func (t *thread) sysIoctl(fd int, request uint32, address uintptr) result {
	const fionread, fionbio, fionclex, fioclex, fioasync = 0x541b, 0x5421, 0x5450, 0x5451, 0x5452
	switch f := t.process.file(fd); {
	case request == fionbio:
		f.flags = f.flags&^unix.O_NONBLOCK | int(bitsIf(load[int32](t, address) != 0, unix.O_NONBLOCK))
	case request == fioclex || request == fionclex:
		t.process.descriptors[fd].closeOnExec = request == fioclex
	case request == fioasync: // it has no effect without F_SETOWN
	case request == fionread && f.isFile():
		offset := must(t.execute(unix.SYS_LSEEK, arguments{uintptr(f.fd), 0, unix.SEEK_CUR}))
		store(t, address, int32(t.process.mappable(f.fd).Size-int64(offset)))
	case request == fionread:
		store(t, address, int32(t.readiness(f).Unread))
	case f.isSocket():
		return t.socketIoctl(request, address)
	case f.isFile():
		return t.execute(unix.SYS_IOCTL, arguments{uintptr(f.fd), uintptr(request)})
	default:
		return fail(unix.ENOTTY)
	}
	return 0
}

func bitsIf(condition bool, bits uint32) uint32 {
	if condition {
		return bits
	}
	return 0
}
