package tracer

import (
	"bytes"
	"cmp"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
)

// copyChunk is the most that a copier moves at once.
const copyChunk = 64 << 10

// A copyEnd is the source or the destination of a copier.
type copyEnd struct {
	*openFile
	way      direction
	offset   int64   // or atPosition
	offsetAt uintptr // where the program keeps the offset, or 0
}

// A copier executes sendfile, copy_file_range, splice or tee. It takes data from the source only after the destination has
// accepted it.
type copier struct {
	thread           *thread
	from, to         *copyEnd
	count            uintptr
	nonblockingPipes bool // SPLICE_F_NONBLOCK
	keepsSource      bool // as tee does

	done    result
	awaited *copyEnd      // which was not ready, or nil
	pending func() result // a write that takes virtual time, or nil
}

func (t *thread) copyEnd(fd int, way direction, offsetAt uintptr) *copyEnd {
	e := &copyEnd{openFile: t.process.file(fd), way: way, offset: atPosition, offsetAt: offsetAt}
	require(e.allows(way), unix.EBADF)
	require(e.special == nil || e.isPipe(), unix.EINVAL)
	if offsetAt != 0 {
		require(e.isFile(), unix.ESPIPE)
		e.offset = load[int64](t, offsetAt)
		require(e.offset >= 0, unix.EINVAL)
	}
	return e
}

// position returns the offset of the next byte of a file.
func (e *copyEnd) position(t *thread) int64 {
	if e.offset != atPosition {
		return e.offset
	}
	return int64(must(t.execute(unix.SYS_LSEEK, arguments{uintptr(e.fd), 0, unix.SEEK_CUR})))
}

func (t *thread) sysSendfile(toFD, fromFD int, offsetAt, count uintptr) result {
	from, to := t.copyEnd(fromFD, reading, offsetAt), t.copyEnd(toFD, writing, 0)
	require(from.isFile() || from.isSocket() && to.isPipe(), unix.EINVAL)
	return (&copier{thread: t, from: from, to: to, count: count}).run()
}

func (t *thread) sysCopyFileRange(fromFD int, fromOffsetAt uintptr, toFD int, toOffsetAt, count uintptr, flags uint32) result {
	source, target := t.regularFile(fromFD), t.regularFile(toFD)
	from, to := t.copyEnd(fromFD, reading, fromOffsetAt), t.copyEnd(toFD, writing, toOffsetAt)
	require(flags == 0, unix.EINVAL)
	require(t.statusFlags(to.openFile)&unix.O_APPEND == 0, unix.EBADF)
	if source.Ino == target.Ino {
		count = min(count, uintptr(max(source.Size-from.position(t), 0)))
		distance := from.position(t) - to.position(t)
		require(max(distance, -distance) >= int64(count), unix.EINVAL)
	}
	return (&copier{thread: t, from: from, to: to, count: count}).run()
}

// regularFile returns the attributes of a regular file, or fails the call.
func (t *thread) regularFile(fd int) files.Stat {
	stat := t.process.stat(t.process.file(fd))
	require(stat.Mode&unix.S_IFMT != unix.S_IFDIR, unix.EISDIR)
	require(stat.Mode&unix.S_IFMT == unix.S_IFREG, unix.EINVAL)
	return stat
}

func (t *thread) sysSplice(fromFD int, fromOffsetAt uintptr, toFD int, toOffsetAt, count uintptr, flags uint32) result {
	from, to := t.copyEnd(fromFD, reading, fromOffsetAt), t.copyEnd(toFD, writing, toOffsetAt)
	require(from.isPipe() || to.isPipe() || to.isOutput(), unix.EINVAL)
	return (&copier{thread: t, from: from, to: to, count: count, nonblockingPipes: flags&unix.SPLICE_F_NONBLOCK != 0}).run()
}

func (t *thread) sysTee(fromFD, toFD int, count uintptr, flags uint32) result {
	from, to := t.copyEnd(fromFD, reading, 0), t.copyEnd(toFD, writing, 0)
	require(from.isPipe() && (to.isPipe() || to.isOutput()), unix.EINVAL)
	return (&copier{thread: t, from: from, to: to, count: count, nonblockingPipes: flags&unix.SPLICE_F_NONBLOCK != 0, keepsSource: true}).run()
}

func (c *copier) run() result {
	t := c.thread
	require(t.statusFlags(c.to.openFile)&unix.O_APPEND == 0, unix.EINVAL)
	if c.from.isPipe() && c.to.isPipe() {
		require(c.from.special.(*pipeEnd).pipe != c.to.special.(*pipeEnd).pipe, unix.EINVAL)
	}
	c.count = min(c.count, maxFileTransfer)
	t.usedFile = c.to.openFile
	t.usedFile.users++
	return t.await(condition{deadline: never, timeout: fail(unix.EAGAIN), try: c.try, end: func(r result) result {
		store(t, c.from.offsetAt, c.from.offset)
		store(t, c.to.offsetAt, c.to.offset)
		return cmp.Or(c.done, r)
	}})
}

// try copies as much as it can without blocking.
func (c *copier) try() result {
	require(c.from.users > 0, unix.EBADF)
	if c.awaited != nil && !c.thread.isReady(c.awaited.openFile, c.awaited.way) {
		return blocked
	}
	c.awaited = nil
	for uintptr(c.done) < c.count {
		r := c.writeChunk()
		if r <= 0 {
			return r
		}
		c.advance(r)
		if c.keepsSource {
			break
		}
	}
	return c.done
}

// writeChunk writes the next bytes of the source, and returns their number, an error or blocked.
func (c *copier) writeChunk() result {
	if c.pending != nil {
		return c.pending()
	}
	t, to := c.thread, c.to.openFile
	p := t.program.scratch(min(c.count-uintptr(c.done), copyChunk))
	n := c.peek(p)
	switch {
	case n <= 0:
		return c.waitIfBusy(c.from, n)
	case !to.isFile():
		return c.waitIfBusy(c.to, t.send(&transfer{file: to}, p[:n]))
	case !t.writeBlocks(to):
		return t.writeFile(to, p[:n], c.to.offset, 0)
	}
	p = bytes.Clone(p[:n])
	trap, a := fileCall(writing, to, p, c.to.offset, 0)
	c.pending = t.startAside(trap, a, to, p)
	t.condition.deadline, t.condition.signals = never, uninterruptible
	return c.pending()
}

// waitIfBusy returns the result of an attempt on one end, or blocked if the call must wait for that end. Once it has copied
// something, it waits only for a socket to accept more.
func (c *copier) waitIfBusy(e *copyEnd, r result) result {
	if r != fail(unix.EAGAIN) || c.done > 0 && (e == c.from || e.isPipe()) {
		return r
	}
	t := c.thread
	c.awaited = e
	t.condition.deadline = t.fileDeadline(e.openFile, e.way, c.nonblockingPipes && e.isPipe())
	t.condition.signals = restartsWithout(t.condition.deadline)
	t.readiness(e.openFile)
	return blocked
}

func (c *copier) peek(p []byte) result {
	switch t, from := c.thread, c.from.openFile; {
	case from.isFile():
		return t.execute(fileCall(reading, from, p, c.from.position(t), 0))
	case from.isPipe():
		return from.special.(*pipeEnd).peek(p)
	default:
		return t.receive(&transfer{file: from, flags: unix.MSG_PEEK}, p)
	}
}

// advance accounts for n bytes that the destination has accepted.
func (c *copier) advance(n result) {
	t := c.thread
	c.done += n
	c.pending = nil
	if c.to.offset != atPosition {
		c.to.offset += int64(n)
	}
	switch {
	case c.from.offset != atPosition:
		c.from.offset += int64(n)
	case c.from.isFile():
		t.execute(unix.SYS_LSEEK, arguments{uintptr(c.from.fd), uintptr(n), unix.SEEK_CUR})
	case !c.keepsSource:
		t.receive(&transfer{file: c.from.openFile}, t.program.scratch(uintptr(n)))
	}
	t.polls = 0
	t.program.wakeBy(0) // the other ends may go on
}
