package tracer

import (
	"cmp"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// maxAIOEvents limits the events of all contexts of a process, as /proc/sys/fs/aio-max-nr does.
const maxAIOEvents = 1 << 20

// An aioContext is a context of kernel AIO; see io_setup(2). Its ID is the address of its ring, from which a program may take
// events without a system call.
type aioContext struct {
	process    *process
	ring       uintptr
	size, tail uint32
	running    []*aioRequest
	ended      bool
}

// An aioRing is the header of a ring, which the events follow.
type aioRing struct{ id, size, head, tail, magic, features, _, headerLength uint32 }

// An aioEvent is a struct io_event.
type aioEvent struct {
	data      uint64
	blockAt   uintptr
	result, _ result
}

const (
	aioHeaderSize, aioEventSize = unsafe.Sizeof(aioRing{}), unsafe.Sizeof(aioEvent{})
	aioHead, aioTail            = unsafe.Offsetof(aioRing{}.head), unsafe.Offsetof(aioRing{}.tail)
)

func (t *thread) sysIoSetup(events uint32, idAt uintptr) result {
	const magic = 0xa10a10a1
	p := t.process
	require(load[uintptr](t, idAt) == 0 && int32(events) > 0, unix.EINVAL)
	total := events
	for _, c := range p.aio {
		total += c.size / 2
	}
	require(total <= maxAIOEvents, unix.EAGAIN)

	length := wholePages(aioHeaderSize + (2*uintptr(events)+2)*aioEventSize) // Linux doubles the number too
	ring := must(t.inject(unix.SYS_MMAP, 0, length, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS))
	c := &aioContext{process: p, ring: uintptr(ring), size: uint32((length - aioHeaderSize) / aioEventSize)}
	store(t, c.ring, aioRing{id: uint32(len(p.aio)), size: c.size, magic: magic, features: 1, headerLength: uint32(aioHeaderSize)})
	store(t, idAt, c.ring)
	p.aio = append(p.aio, c)
	return 0
}

// aioContext returns the context with an ID, or fails the call.
func (p *process) aioContext(id uintptr) *aioContext {
	i := slices.IndexFunc(p.aio, func(c *aioContext) bool { return c.ring == id })
	require(i >= 0, unix.EINVAL)
	return p.aio[i]
}

func (t *thread) sysIoDestroy(id uintptr) result {
	p, c := t.process, t.process.aioContext(id)
	return t.await(condition{deadline: never, signals: uninterruptible, try: func() result {
		require(!c.ended, unix.EINVAL)
		if len(c.running) > 0 {
			return blocked
		}
		c.ended = true
		p.aio = slices.DeleteFunc(p.aio, func(other *aioContext) bool { return other == c })
		t.program.wakeBy(0) // for the threads in io_getevents
		return t.inject(unix.SYS_MUNMAP, c.ring, c.slot(c.size)-c.ring)
	}})
}

// endAIO is called when the process loses its memory. Linux completes the writes that have been submitted, so only a power
// loss can drop them.
func (p *process) endAIO() {
	for _, c := range p.aio {
		c.ended = true
		for _, r := range c.running {
			if r.writes() && !r.begun {
				p.kernel.Files().WriteUnsynced(r.file.fd, r.buffer, r.offset)
			}
		}
	}
	p.aio = nil
}

// slot returns the address of an event in the ring.
func (c *aioContext) slot(index uint32) uintptr {
	return c.ring + aioHeaderSize + uintptr(index)*aioEventSize
}

// unread returns the index of the oldest event in the ring, and the number of events.
func (c *aioContext) unread(t *thread) (head, count uint32) {
	head = load[uint32](t, c.ring+aioHead) % c.size
	return head, (c.tail + c.size - head) % c.size
}

// post adds an event to the ring.
func (c *aioContext) post(event aioEvent) {
	c.copyOut(bytesOf(event), span{c.slot(c.tail), aioEventSize})
	c.tail = (c.tail + 1) % c.size
	c.copyOut(bytesOf(c.tail), span{c.ring + aioTail, 4})
}

// copyOut writes to the memory of the process, and reports whether that is valid. Unlike scatter, it needs no thread.
func (c *aioContext) copyOut(p []byte, spans ...span) bool {
	remote := xslices.Map(spans, func(s span) unix.RemoteIovec { return unix.RemoteIovec{Base: s.address, Len: int(s.length)} })
	n, _ := unix.ProcessVMWritev(c.process.real, []unix.Iovec{{Base: &p[0], Len: uint64(len(p))}}, remote, 0)
	return n == len(p)
}

func (t *thread) sysIoPgetevents(id uintptr, least, most int64, eventsAt, timeoutAt, maskPointerAt uintptr) result {
	if maskPointerAt != 0 {
		t.useMask(load[uintptr](t, maskPointerAt))
	}
	return t.sysIoGetevents(id, least, most, eventsAt, timeoutAt)
}

func (t *thread) sysIoGetevents(id uintptr, least, most int64, eventsAt, timeoutAt uintptr) result {
	c, deadline := t.process.aioContext(id), t.deadline(timeoutAt, relative)
	require(least >= 0 && least <= most, unix.EINVAL)
	if least == 0 {
		deadline = 0
	}
	var taken result
	drainedAt := c.size // the tail when the ring was last found empty
	take := func() result {
		require(!c.ended, unix.EINVAL)
		if c.tail == drainedAt {
			return blocked
		}
		head, count := c.unread(t)
		for range min(int64(count), most-int64(taken)) {
			t.write(eventsAt+uintptr(taken)*aioEventSize, bytesOf(load[aioEvent](t, c.slot(head))))
			head = (head + 1) % c.size
			store(t, c.ring+aioHead, head)
			taken++
		}
		if int64(taken) >= least {
			return taken
		}
		drainedAt = c.tail
		return blocked
	}
	return t.await(condition{deadline: deadline, try: take, end: func(r result) result { return cmp.Or(taken, r) }})
}
