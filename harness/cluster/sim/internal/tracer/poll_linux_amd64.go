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

func (t *thread) pollCall(a arguments) result {
	switch t.trap {
	case unix.SYS_EPOLL_WAIT:
		return t.epollWait(a, t.afterMilliseconds(a.int(3)))
	case unix.SYS_EPOLL_PWAIT:
		t.useMask(a[4])
		return t.epollWait(a, t.afterMilliseconds(a.int(3)))
	case unix.SYS_EPOLL_PWAIT2:
		t.useMask(a[4])
		return t.epollWait(a, t.deadline(a[3], relative))
	case unix.SYS_EPOLL_CTL:
		return t.epollControl(a)
	case unix.SYS_EPOLL_CREATE:
		require(a.int(0) > 0, unix.EINVAL)
		return t.process.addSpecial(new(epoll), unix.O_RDWR)
	case unix.SYS_EPOLL_CREATE1:
		return t.process.addSpecial(new(epoll), a.int(0)|unix.O_RDWR)
	case unix.SYS_POLL:
		return t.poll(a, t.afterMilliseconds(a.int(2)))
	case unix.SYS_PPOLL:
		t.useMask(a[3])
		return t.poll(a, t.deadline(a[2], relative))
	case unix.SYS_SELECT:
		if a[4] == 0 {
			return t.selectFiles(a, never)
		}
		return t.selectFiles(a, t.program.clock.when(nanoseconds(timespecOf(load[unix.Timeval](t, a[4]))), relative))
	case unix.SYS_PSELECT6:
		if a[5] != 0 {
			t.useMask(load[uintptr](t, a[5]))
		}
		return t.selectFiles(a, t.deadline(a[4], relative))
	}
	return notMine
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

func (t *thread) poll(a arguments, deadline moment) result {
	require(int(uint32(a[1])) <= t.process.descriptorLimit(), unix.EINVAL)
	entries := loadArray[unix.PollFd](t, a[0], a.int(1))
	return t.await(condition{deadline: deadline, try: func() result { return t.scan(entries, failureEvents) }, end: func(r result) result {
		store(t, a[0], entries...)
		return r
	}})
}

func (t *thread) selectFiles(a arguments, deadline moment) result {
	events := []int16{unix.POLLIN | failureEvents, unix.POLLOUT | unix.POLLERR, unix.POLLPRI} // of the three sets
	require(a.int(0) >= 0, unix.EINVAL)
	count := min(a.int(0), max(len(t.process.descriptors), unix.FD_SETSIZE))
	var sets [3][]uint64
	var entries []unix.PollFd
	for i := range sets {
		if a[1+i] != 0 {
			sets[i] = loadArray[uint64](t, a[1+i], (count+63)/64)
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
		catchErrno(func() result { store(t, a[4], left); return 0 }) // it may be read-only
		for _, e := range entries {
			sets[slices.Index(events, e.Events)][e.Fd/64] |= uint64(bitsIf(e.Revents != 0, 1)) << (e.Fd % 64)
		}
		for i := 0; i < len(sets) && r >= 0; i++ {
			store(t, a[1+i], sets[i]...)
		}
		return r
	}})
}
