package tracer

import (
	"cmp"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// The operations and flags of a struct iocb.
const (
	aioRead, aioWrite, aioFsync, aioFdatasync, aioPoll, aioReadv, aioWritev = 0, 1, 2, 3, 5, 7, 8

	aioNotifies = 1 // IOCB_FLAG_RESFD
)

// An asynchronous transfer takes a random time between these, plus that of its sync.
const minTransferTime, maxTransferTime = 50 * time.Microsecond, time.Millisecond

// An aioBlock is a struct iocb.
type aioBlock struct {
	data             uint64
	_, transferFlags int32
	operation, _     uint16
	fd               int32
	address, count   uintptr
	offset           int64
	reserved         uint64
	flags, eventFD   int32
}

// An aioRequest is a read, a write or a sync that has been submitted.
type aioRequest struct {
	aioBlock
	blockAt     uintptr
	file        *openFile
	notified    *eventFile // may be nil
	spans       []span
	buffer      []byte
	begun, done bool
}

func (b *aioBlock) reads() bool  { return b.operation == aioRead || b.operation == aioReadv }
func (b *aioBlock) writes() bool { return b.operation == aioWrite || b.operation == aioWritev }

func (t *thread) sysIoSubmit(id uintptr, count int64, blocksAt uintptr) result {
	c := t.process.aioContext(id)
	require(count >= 0, unix.EINVAL)
	var submitted result
	var awaited *aioRequest
	submit := func() result {
		for ; awaited == nil || awaited.done; submitted++ {
			if int64(submitted) == count {
				return submitted
			}
			require(!c.ended, unix.EINVAL)
			_, unread := c.unread(t)
			require(unread+uint32(len(c.running)) < c.size-1, unix.EAGAIN)
			r := t.loadAIORequest(load[uintptr](t, blocksAt+8*uintptr(submitted)))
			delay, synchronous := t.aioTiming(r)
			c.start(t, r, delay)
			if synchronous {
				awaited = r
			}
		}
		return blocked
	}
	return t.await(condition{deadline: never, signals: uninterruptible, try: submit, end: func(r result) result { return cmp.Or(submitted, r) }})
}

// loadAIORequest fails the call for the errors that io_submit returns. Others become the result of the event.
func (t *thread) loadAIORequest(blockAt uintptr) *aioRequest {
	r := &aioRequest{aioBlock: load[aioBlock](t, blockAt), blockAt: blockAt}
	require(r.reserved == 0, unix.EINVAL)
	r.file = t.process.file(int(r.fd))
	if r.flags&aioNotifies != 0 {
		r.notified = specialAt[*eventFile](t.process, int(r.eventFD))
	}
	if r.operation == aioPoll || !r.file.isFile() {
		t.process.kernel.Refuse("the system call io_submit for polling, a socket or a pipe")
		panic(unix.EINVAL)
	}
	switch r.operation {
	case aioRead, aioWrite:
		r.spans = []span{{r.address, r.count}}
	case aioReadv, aioWritev:
		r.spans = t.loadSpans(r.address, r.count)
	case aioFsync, aioFdatasync:
		require(r.address == 0 && r.count == 0 && r.offset == 0 && r.transferFlags == 0, unix.EINVAL)
		return r
	default:
		panic(unix.EINVAL)
	}
	require(r.reads() && r.file.allows(reading) || r.writes() && r.file.allows(writing), unix.EBADF)
	require(r.offset >= 0, unix.EINVAL)
	r.buffer = make([]byte, totalLength(r.spans))
	if r.writes() {
		t.gather(r.buffer, r.spans...)
	}
	return r
}

// aioTiming returns the time before a request takes effect, and whether io_submit waits for it. As in Linux, transfers are
// asynchronous only with O_DIRECT. They then complete in any order, and a sync does not cover those that are still running.
func (t *thread) aioTiming(r *aioRequest) (delay time.Duration, synchronous bool) {
	if !r.reads() && !r.writes() {
		return 0, false
	}
	if t.statusFlags(r.file)&(unix.O_DIRECT|unix.O_APPEND) != unix.O_DIRECT || r.transferFlags&unix.RWF_APPEND != 0 {
		return 0, true
	}
	return minTransferTime + time.Duration(t.program.random()%uint64(maxTransferTime-minTransferTime)), false
}

// call returns the kernel's call that executes the request.
func (r *aioRequest) call() (trap uintptr, a arguments) {
	switch {
	case r.reads():
		return fileCall(reading, r.file, r.buffer, r.offset, int(r.transferFlags))
	case r.writes():
		return fileCall(writing, r.file, r.buffer, r.offset, int(r.transferFlags))
	case r.operation == aioFsync:
		return unix.SYS_FSYNC, arguments{uintptr(r.file.fd)}
	}
	return unix.SYS_FDATASYNC, arguments{uintptr(r.file.fd)}
}

// start executes a request after a delay.
func (c *aioContext) start(t *thread, r *aioRequest, delay time.Duration) {
	announce := t.announcement()
	c.running = append(c.running, r)
	t.program.goAside(r.file, func() {
		time.Sleep(delay)
		if c.ended {
			return
		}
		r.begun = true
		announce()
		trap, a := r.call()
		value, errno, escape := c.process.kernel.Execute(&syscalls.Call{Trap: trap, Args: a})
		if escape != "" {
			t.program.config.Kernel.Escaped(string(escape))
		} else if !c.ended {
			c.complete(r, cmp.Or(fail(errno), result(value)))
		}
	})
}

func (c *aioContext) complete(r *aioRequest, outcome result) {
	if r.reads() && outcome > 0 && !c.copyOut(r.buffer[:outcome], r.spans...) {
		outcome = fail(unix.EFAULT)
	}
	r.done = true
	c.running = slices.DeleteFunc(c.running, func(other *aioRequest) bool { return other == r })
	c.post(aioEvent{data: r.data, blockAt: r.blockAt, result: outcome})
	if r.notified != nil {
		r.notified.write(bytesOf(uint64(1)))
	}
}
