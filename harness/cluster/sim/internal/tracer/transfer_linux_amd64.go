package tracer

import (
	"bytes"
	"cmp"
	"crypto/rand"

	"golang.org/x/sys/unix"
)

// These limit the bytes of one call on a file, and of one attempt on a socket or pipe.
const maxFileTransfer, maxStreamTransfer = 0x7ffff000, 2 << 20

// A direction is an index of openFile.timeouts.
type direction int

const (
	reading direction = iota
	writing
)

// A transfer is a read or a write in progress.
type transfer struct {
	file  *openFile
	spans []span // what is left of the buffers
	done  result
	flags int // such as MSG_PEEK

	peer                  []byte      // the struct sockaddr of the receiver or sender
	passed                []*openFile // by SCM_RIGHTS
	takesFiles, truncated bool

	control []unix.SocketControlMessage // to be sent
}

func totalLength(spans []span) (total uintptr) {
	for _, s := range spans {
		require(int(s.length) >= 0, unix.EINVAL)
		total = min(total+s.length, maxFileTransfer)
	}
	return total
}

func (x *transfer) advance(n result) {
	x.done += n
	for left := uintptr(n); len(x.spans) > 0; x.spans = x.spans[1:] {
		if first := &x.spans[0]; left < first.length {
			first.address, first.length = first.address+left, first.length-left
			return
		}
		left -= x.spans[0].length
	}
}

func (t *thread) loadSpans(address, count uintptr) []span {
	const most = 1024 // IOV_MAX
	require(uint32(count) <= most, unix.EINVAL)
	return loadArray[span](t, address, int(uint32(count)))
}

// atPosition is the offset that stands for the file's present position.
const atPosition = -1

func (t *thread) sysRead(fd int, buffer, length uintptr) result {
	return t.readOrWrite(reading, t.process.file(fd), []span{{buffer, length}}, atPosition, 0)
}

func (t *thread) sysPread64(fd int, buffer, length uintptr, offset int64) result {
	require(offset >= 0, unix.EINVAL)
	return t.readOrWrite(reading, t.process.file(fd), []span{{buffer, length}}, offset, 0)
}

func (t *thread) sysReadv(fd int, spansAt, count uintptr) result {
	return t.sysPreadv2(fd, spansAt, count, atPosition, 0, 0)
}

func (t *thread) sysPreadv(fd int, spansAt, count uintptr, offset int64) result {
	require(offset >= 0, unix.EINVAL)
	return t.sysPreadv2(fd, spansAt, count, offset, 0, 0)
}

func (t *thread) sysPreadv2(fd int, spansAt, count uintptr, offset, _ int64, flags int) result {
	return t.readOrWrite(reading, t.process.file(fd), t.loadSpans(spansAt, count), offset, flags)
}

func (t *thread) sysWrite(fd int, buffer, length uintptr) result {
	return t.readOrWrite(writing, t.process.file(fd), []span{{buffer, length}}, atPosition, 0)
}

func (t *thread) sysPwrite64(fd int, buffer, length uintptr, offset int64) result {
	require(offset >= 0, unix.EINVAL)
	return t.readOrWrite(writing, t.process.file(fd), []span{{buffer, length}}, offset, 0)
}

func (t *thread) sysWritev(fd int, spansAt, count uintptr) result {
	return t.sysPwritev2(fd, spansAt, count, atPosition, 0, 0)
}

func (t *thread) sysPwritev(fd int, spansAt, count uintptr, offset int64) result {
	require(offset >= 0, unix.EINVAL)
	return t.sysPwritev2(fd, spansAt, count, offset, 0, 0)
}

func (t *thread) sysPwritev2(fd int, spansAt, count uintptr, offset, _ int64, flags int) result {
	return t.readOrWrite(writing, t.process.file(fd), t.loadSpans(spansAt, count), offset, flags)
}

func (t *thread) sysGetrandom(buffer, length uintptr) result {
	p := t.program.scratch(min(length, maxStreamTransfer))
	_, _ = rand.Read(p) // it cannot fail
	t.write(buffer, p)
	return result(len(p))
}

func (t *thread) readOrWrite(way direction, f *openFile, spans []span, offset int64, flags int) result {
	if !f.isFile() {
		require(offset == atPosition, unix.ESPIPE)
		return t.transfer(&transfer{file: f, spans: spans}, way, nil)
	}
	p := t.program.scratch(totalLength(spans))
	if way == writing {
		t.gather(p, spans...)
		return t.writeFile(f, p, offset, flags)
	}
	r := t.execute(fileCall(reading, f, p, offset, flags))
	t.scatter(p[:max(r, 0)], spans...)
	return r
}

// fileCall returns the kernel's simplest call that reads or writes as preadv2 or pwritev2 would.
func fileCall(way direction, f *openFile, p []byte, offset int64, flags int) (trap uintptr, a arguments) {
	trap = unix.SYS_READ
	if flags != 0 {
		trap = unix.SYS_PREADV2
	} else if offset != atPosition {
		trap = unix.SYS_PREAD64
	}
	return trap + uintptr(way), arguments{uintptr(f.fd), addressOf(p), uintptr(len(p)), uintptr(offset), 0, uintptr(flags)}
}

// writeBlocks reports whether a write to a file may take virtual time.
func (t *thread) writeBlocks(f *openFile) bool {
	return t.process.kernel.Files().WritesSynchronously(f.fd) || f.isOutput() && t.program.config.Stdin != nil
}

func (t *thread) writeFile(f *openFile, p []byte, offset int64, flags int) result {
	if flags&(unix.RWF_DSYNC|unix.RWF_SYNC) != 0 || t.writeBlocks(f) {
		p = bytes.Clone(p)
		trap, a := fileCall(writing, f, p, offset, flags)
		return t.executeAside(trap, a, f, p)
	}
	t.announcement()()
	return t.execute(fileCall(writing, f, p, offset, flags))
}

// fileDeadline returns how long a call may wait for a file.
func (t *thread) fileDeadline(f *openFile, way direction, nonblocking bool) moment {
	switch {
	case nonblocking || f.flags&unix.O_NONBLOCK != 0:
		return 0
	case f.timeouts[way] != 0:
		return t.program.clock.when(f.timeouts[way], relative)
	}
	return never
}

// isReady reports whether a read or a write may have a result.
func (t *thread) isReady(f *openFile, way direction) bool {
	return t.readiness(f).Events&([...]uint32{unix.EPOLLIN, unix.EPOLLOUT}[way]|failureEvents) != 0
}

// awaitFile repeats an attempt on a socket or special file while it fails with EAGAIN, unless the call must not block. End may be nil.
func (t *thread) awaitFile(f *openFile, way direction, flags int, attempt func() result, end func(result) result) result {
	deadline, tried := t.fileDeadline(f, way, flags&unix.MSG_DONTWAIT != 0), false
	t.usedFile = f // another thread may close its descriptor
	f.users++
	return t.await(condition{deadline: deadline, timeout: fail(unix.EAGAIN), signals: restartsWithout(deadline), end: end, try: func() result {
		if tried && !t.isReady(f, way) {
			return blocked
		}
		tried = true
		if r := attempt(); r != fail(unix.EAGAIN) {
			t.polls = 0
			return r
		} else if deadline != 0 {
			t.readiness(f)
		}
		return blocked
	}})
}

// releaseFile is called at the end of each wait.
func (t *thread) releaseFile() {
	if t.usedFile != nil {
		t.program.release(t.usedFile)
		t.usedFile = nil
	}
}

// transfer reads or writes a socket or special file. Finish, if not nil, is called after a success, and returns the call's result.
func (t *thread) transfer(x *transfer, way direction, finish func(result) result) result {
	require(x.file.allows(way), unix.EBADF)
	return t.awaitFile(x.file, way, x.flags, func() result { return t.attempt(x, way) }, func(r result) result {
		r = cmp.Or(x.done, r)
		if r >= 0 && finish != nil {
			return finish(r)
		}
		return r
	})
}

// attempt goes on with a transfer as far as it can without blocking.
func (t *thread) attempt(x *transfer, way direction) result {
	whole := x.file.stream && (way == writing || x.flags&(unix.MSG_WAITALL|unix.MSG_PEEK) == unix.MSG_WAITALL)
	for {
		var r result
		if p := t.program.scratch(min(totalLength(x.spans), maxStreamTransfer)); way == writing {
			t.gather(p, x.spans...)
			r = t.send(x, p)
		} else {
			r = t.receive(x, p)
			t.scatter(p[:min(max(int(r), 0), len(p))], x.spans...)
		}
		if r <= 0 {
			return r
		}
		x.advance(r)
		if !whole || len(x.spans) == 0 {
			return x.done
		}
		t.program.wakeBy(0) // the other end may go on
	}
}

func (t *thread) send(x *transfer, p []byte) (r result) {
	if f := x.file; f.special != nil {
		r = f.special.write(p)
	} else {
		r = t.sendToSocket(x, p)
	}
	if r == fail(unix.EPIPE) && x.file.stream && x.flags&unix.MSG_NOSIGNAL == 0 {
		t.signal(t.process.sent(unix.SIGPIPE, siUser))
	}
	return r
}

func (t *thread) receive(x *transfer, p []byte) result {
	if x.file.special != nil {
		return x.file.special.read(t, p)
	}
	return t.receiveFromSocket(x, p)
}
