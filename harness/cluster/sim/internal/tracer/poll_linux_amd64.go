package tracer

import (
	"cmp"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
)

// failureEvents are reported whether or not they were asked for.
const failureEvents = unix.EPOLLERR | unix.EPOLLHUP

// readiness returns the state of a file, and makes the scheduler look at the waiting threads when that changes.
func (t *thread) readiness(f *openFile) (r sockets.Readiness) {
	switch m := t.program; {
	case f.special != nil:
		r = f.special.readiness(t)
	case f.isSocket():
		r = m.kernel.Sockets().Readiness(f.fd, m.clock.now, &m.alarm)
		m.wakeBy(r.Until)
	default:
		r.Events = bitsIf(!f.isOutput(), unix.EPOLLIN) | unix.EPOLLOUT
	}
	r.Events |= bitsIf(r.Events&unix.EPOLLIN != 0, unix.EPOLLRDNORM) | bitsIf(r.Events&unix.EPOLLOUT != 0, unix.EPOLLWRNORM)
	return r
}

// afterMilliseconds returns the deadline of poll or epoll_wait.
func (t *thread) afterMilliseconds(timeout int) moment {
	if timeout < 0 {
		return never
	}
	return t.program.clock.when(int64(timeout)*1e6, relative)
}

func (t *thread) sysPoll(entriesAt uintptr, count uint32, milliseconds int) result {
	return t.poll(entriesAt, int(count), t.afterMilliseconds(milliseconds))
}

func (t *thread) sysPpoll(entriesAt uintptr, count uint32, timeoutAt, maskAt uintptr) result {
	t.useMask(maskAt)
	return t.poll(entriesAt, int(count), t.deadline(timeoutAt, relative))
}

func (t *thread) sysSelect(count int, readAt, writeAt, exceptAt, timeoutAt uintptr) result {
	deadline := never
	if timeoutAt != 0 {
		deadline = t.program.clock.when(nanoseconds(timespecOf(load[unix.Timeval](t, timeoutAt))), relative)
	}
	return t.selectFiles(count, [3]uintptr{readAt, writeAt, exceptAt}, timeoutAt, deadline)
}

func (t *thread) sysPselect6(count int, readAt, writeAt, exceptAt, timeoutAt, maskPointerAt uintptr) result {
	if maskPointerAt != 0 {
		t.useMask(load[uintptr](t, maskPointerAt))
	}
	return t.selectFiles(count, [3]uintptr{readAt, writeAt, exceptAt}, timeoutAt, t.deadline(timeoutAt, relative))
}

// scan sets the Revents of each entry to those of its Events and of always that apply. It returns the number of entries that have any, or blocked.
func (t *thread) scan(entries []unix.PollFd, always int16) result {
	var ready result
	for i := range entries {
		e := &entries[i]
		if f := t.process.lookUp(int(e.Fd)); f != nil {
			e.Revents = int16(t.readiness(f).Events) & (e.Events | always)
		} else {
			e.Revents = int16(bitsIf(e.Fd >= 0, unix.POLLNVAL))
		}
		if e.Revents != 0 {
			ready++
		}
	}
	return cmp.Or(ready, blocked)
}

func (t *thread) poll(entriesAt uintptr, count int, deadline moment) result {
	require(count <= t.process.descriptorLimit(), unix.EINVAL)
	entries := loadArray[unix.PollFd](t, entriesAt, count)
	return t.await(condition{deadline: deadline, try: func() result { return t.scan(entries, failureEvents) }, end: func(r result) result {
		store(t, entriesAt, entries...)
		return r
	}})
}

func (t *thread) selectFiles(count int, setsAt [3]uintptr, timeoutAt uintptr, deadline moment) result {
	events := []int16{unix.POLLIN | failureEvents, unix.POLLOUT | unix.POLLERR, unix.POLLPRI} // of the three sets
	require(count >= 0, unix.EINVAL)
	count = min(count, max(len(t.process.descriptors), unix.FD_SETSIZE))
	var sets [3][]uint64
	var entries []unix.PollFd
	for i := range sets {
		if setsAt[i] != 0 {
			sets[i] = loadArray[uint64](t, setsAt[i], (count+63)/64)
		}
		for fd := range min(count, 64*len(sets[i])) {
			if sets[i][fd/64]>>(fd%64)&1 != 0 {
				t.process.file(fd)
				entries = append(entries, unix.PollFd{Fd: int32(fd), Events: events[i]})
			}
		}
		clear(sets[i])
	}
	return t.await(condition{deadline: deadline, try: func() result { return t.scan(entries, 0) }, end: func(r result) result {
		left := unix.NsecToTimespec(t.program.clock.until(deadline))
		if t.trap == unix.SYS_SELECT {
			left.Nsec /= 1e3
		}
		catchErrno(func() result { store(t, timeoutAt, left); return 0 }) // it may be read-only
		for _, e := range entries {
			sets[slices.Index(events, e.Events)][e.Fd/64] |= uint64(bitsIf(e.Revents != 0, 1)) << (e.Fd % 64)
		}
		for i := 0; i < len(sets) && r >= 0; i++ {
			store(t, setsAt[i], sets[i]...)
		}
		return r
	}})
}
