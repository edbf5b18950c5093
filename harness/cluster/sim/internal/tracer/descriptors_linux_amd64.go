package tracer

import (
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

// isOutput reports whether f is the standard output or error with which the program has started.
func (f *openFile) isOutput() bool { return f.fd == 1 || f.fd == 2 }

// release ends one use of a file.
func (m *program) release(f *openFile) {
	if f.users--; f.users > 0 {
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
	if p.descriptors[fd] = d; d.file != nil {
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
	_, isPipe := s.(pipeEnd)
	return p.add(&openFile{fd: -1, special: s, flags: flags & (unix.O_ACCMODE | unix.O_NONBLOCK), stream: isPipe}, 0, flags)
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
	m, input := p.program, new(pipe)
	p.addSpecial(pipeEnd{pipe: input}, unix.O_RDONLY)
	p.add(&openFile{fd: 1, flags: unix.O_WRONLY}, 0, 0)
	p.add(&openFile{fd: 2, flags: unix.O_WRONLY}, 0, 0)
	if m.config.Stdin == nil {
		return
	}
	m.kernel.Go(func() {
		for buffer := make([]byte, pageSize); !input.ended; m.alarm.RingBy(0) {
			n, err := m.config.Stdin.Read(buffer)
			input.data.Write(buffer[:n])
			input.writes, input.ended = input.writes+1, err != nil
		}
	})
}

const workingDirectory = ^uintptr(-unix.AT_FDCWD - 1) // AT_FDCWD in two's complement

func (t *thread) descriptorCall(a arguments) result {
	p := t.process
	switch t.trap { // the older forms have no flags
	case unix.SYS_INOTIFY_INIT:
		a[0] = 0
	case unix.SYS_PIPE, unix.SYS_EVENTFD:
		a[1] = 0
	case unix.SYS_DUP2, unix.SYS_SIGNALFD:
		a[2], a[3] = 0, 0
	}
	switch t.trap {
	case unix.SYS_OPENAT:
		return t.open(a)
	case unix.SYS_OPEN:
		return t.open(arguments{workingDirectory, a[0], a[1], a[2]})
	case unix.SYS_CREAT:
		return t.open(arguments{workingDirectory, a[0], unix.O_CREAT | unix.O_WRONLY | unix.O_TRUNC, a[1]})
	case unix.SYS_INOTIFY_INIT, unix.SYS_INOTIFY_INIT1:
		return t.create(t.trap, a, a.int(0), false)
	case unix.SYS_PIPE, unix.SYS_PIPE2:
		require(a.int(1)&^(unix.O_CLOEXEC|unix.O_NONBLOCK) == 0, unix.EINVAL)
		p.free(p.free(0) + 1)
		shared := new(pipe)
		store(t, a[0], int32(p.addSpecial(pipeEnd{shared, false}, a.int(1))), int32(p.addSpecial(pipeEnd{shared, true}, a.int(1)|unix.O_WRONLY)))
	case unix.SYS_EVENTFD, unix.SYS_EVENTFD2:
		return p.addSpecial(&eventFile{count: uint64(uint32(a[0])), semaphore: a[1]&unix.EFD_SEMAPHORE != 0}, a.int(1)&^unix.O_ACCMODE|unix.O_RDWR)
	case unix.SYS_SIGNALFD, unix.SYS_SIGNALFD4:
		if a.int(0) == -1 {
			return p.addSpecial(&signalFile{set: load[sigSet](t, a[1])}, a.int(3)|unix.O_RDWR)
		}
		specialAt[*signalFile](p, a.int(0)).set = load[sigSet](t, a[1])
		return result(a.int(0))
	case unix.SYS_CLOSE:
		if p.lookUp(a.int(0)) == nil {
			return fail(unix.EBADF)
		}
		p.assign(a.int(0), descriptor{})
	case unix.SYS_CLOSE_RANGE:
		require(uint32(a[0]) <= uint32(a[1]), unix.EINVAL)
		for fd := int(uint32(a[0])); fd <= min(int(uint32(a[1])), len(p.descriptors)-1); fd++ {
			if p.descriptors[fd].closeOnExec = true; a[2]&unix.CLOSE_RANGE_CLOEXEC == 0 {
				p.assign(fd, descriptor{})
			}
		}
	case unix.SYS_DUP:
		return p.add(p.file(a.int(0)), 0, 0)
	case unix.SYS_DUP2, unix.SYS_DUP3:
		require(t.trap == unix.SYS_DUP2 || a.int(0) != a.int(1) && a.int(2)&^unix.O_CLOEXEC == 0, unix.EINVAL)
		require(a.int(1) >= 0 && a.int(1) < p.descriptorLimit(), unix.EBADF)
		if f := p.file(a.int(0)); a.int(0) != a.int(1) {
			p.assign(a.int(1), descriptor{f, a.int(2) != 0})
		}
		return result(a.int(1))
	case unix.SYS_FCNTL:
		return t.fcntl(p.file(a.int(0)), a)
	case unix.SYS_IOCTL:
		return t.ioctl(p.file(a.int(0)), a)
	case unix.SYS_FLOCK:
		if a[1]&unix.LOCK_NB == 0 {
			return t.awaitLock(arguments{a[0], a[1] | unix.LOCK_NB})
		}
		return notMine
	default:
		return notMine
	}
	return 0
}

func (t *thread) open(a arguments) result {
	name := t.readString(a[1], unix.PathMax)
	require(name != "/dev/tty", unix.ENXIO)
	if f := t.process.namedFile(name); f != nil {
		return t.process.add(f, 0, a.int(2))
	}
	return t.create(unix.SYS_OPENAT, a, a.int(2), false)
}

// awaitLock repeats a request for a lock that does not block, until it succeeds.
func (t *thread) awaitLock(a arguments) result {
	return t.await(condition{deadline: never, signals: mayRestart, try: func() result {
		r := t.forward(t.trap, a)
		if r != fail(unix.EAGAIN) {
			return r
		}
		t.program.wakeBy(t.program.clock.now + int64(10*time.Millisecond)) // another program on the disk may hold it
		return blocked
	}})
}

func (t *thread) fcntl(f *openFile, a arguments) result {
	p := t.process
	switch a.int(1) {
	case unix.F_DUPFD, unix.F_DUPFD_CLOEXEC:
		require(a.int(2) >= 0 && a.int(2) < p.descriptorLimit(), unix.EINVAL)
		return p.add(f, a.int(2), int(bitsIf(a.int(1) == unix.F_DUPFD_CLOEXEC, unix.O_CLOEXEC)))
	case unix.F_GETFD:
		return result(bitsIf(p.descriptors[a.int(0)].closeOnExec, unix.FD_CLOEXEC))
	case unix.F_SETFD:
		p.descriptors[a.int(0)].closeOnExec = a[2]&unix.FD_CLOEXEC != 0
	case unix.F_GETFL:
		if f.isFile() {
			return t.execute(t.trap, arguments{uintptr(f.fd), a[1]})&^unix.O_NONBLOCK | result(f.flags)
		}
		return result(f.flags)
	case unix.F_SETFL:
		if f.flags = f.flags&^unix.O_NONBLOCK | a.int(2)&unix.O_NONBLOCK; f.isFile() {
			return t.execute(t.trap, arguments{uintptr(f.fd), a[1], a[2]})
		}
	case unix.F_GETPIPE_SZ, unix.F_SETPIPE_SZ:
		specialAt[pipeEnd](p, a.int(0))
		require(a.int(1) == unix.F_GETPIPE_SZ || a.int(2) <= pipeSize, unix.EPERM)
		return pipeSize
	case unix.F_SETOWN:
		p.kernel.Refuse("to send SIGIO")
	case unix.F_SETLKW, unix.F_OFD_SETLKW:
		return t.awaitLock(arguments{a[0], a[1] - (unix.F_SETLKW - unix.F_SETLK), a[2]})
	case unix.F_GETLK, unix.F_SETLK, unix.F_OFD_GETLK, unix.F_OFD_SETLK:
		return t.forward(t.trap, a)
	default:
		return fail(unix.EINVAL)
	}
	return 0
}

func (t *thread) ioctl(f *openFile, a arguments) result {
	const fionread, fionbio, fionclex, fioclex, fioasync = 0x541b, 0x5421, 0x5450, 0x5451, 0x5452
	switch request := uint32(a[1]); {
	case request == fionbio:
		f.flags = f.flags&^unix.O_NONBLOCK | int(bitsIf(load[int32](t, a[2]) != 0, unix.O_NONBLOCK))
	case request == fioclex || request == fionclex:
		t.process.descriptors[a.int(0)].closeOnExec = request == fioclex
	case request == fioasync:
	case request == fionread && f.isFile():
		offset := must(t.execute(unix.SYS_LSEEK, arguments{uintptr(f.fd), 0, unix.SEEK_CUR}))
		store(t, a[2], int32(t.process.mappable(f.fd).Size-int64(offset)))
	case request == fionread:
		store(t, a[2], int32(t.readiness(f).Unread))
	case f.isSocket():
		return t.socketIoctl(request, a[2])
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
