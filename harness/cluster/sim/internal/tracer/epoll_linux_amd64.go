package tracer

import (
	"cmp"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
)

// An epoll is an instance of epoll(7).
type epoll struct {
	inert
	interests []*interest
}

// An interest lasts until it is deleted, or its file is closed in all processes.
type interest struct {
	fd       int
	file     *openFile
	event    unix.EpollEvent   // without Events after EPOLLONESHOT has fired
	reported sockets.Readiness // when it was last returned
}

// due returns the state of the file, with only the events that epoll_wait would return now.
func (in *interest) due(t *thread) sockets.Readiness {
	if in.file.users == 0 || in.event.Events == 0 {
		return sockets.Readiness{}
	}
	r, last := t.readiness(in.file), &in.reported
	r.Events &= in.event.Events
	edges := ^last.Events | bitsIf(r.Reads != last.Reads, unix.EPOLLIN|unix.EPOLLRDNORM) | bitsIf(r.Writes != last.Writes, unix.EPOLLOUT|unix.EPOLLWRNORM)
	last.Events &= r.Events
	if in.event.Events&unix.EPOLLET != 0 && r.Events&edges == 0 {
		r.Events = 0
	}
	return r
}

func (e *epoll) readiness(t *thread) (all sockets.Readiness) {
	for _, in := range e.interests {
		r := in.due(t)
		all.Events, all.Reads = all.Events|bitsIf(r.Events != 0, unix.EPOLLIN), all.Reads+r.Reads+r.Writes
	}
	return all
}

// contains reports whether other is e, or is nested in it.
func (e *epoll) contains(other *epoll) bool {
	return e == other || slices.ContainsFunc(e.interests, func(in *interest) bool {
		nested, ok := in.file.special.(*epoll)
		return ok && nested.contains(other)
	})
}

func (t *thread) sysEpollCtl(epollFD, op, fd int, eventAt uintptr) result {
	f := t.process.file(fd)
	require(!f.isFile() || f.isOutput(), unix.EPERM)
	e := specialAt[*epoll](t.process, epollFD)
	if nested, ok := f.special.(*epoll); ok {
		require(nested != e, unix.EINVAL)
		require(!nested.contains(e), unix.ELOOP)
	}
	require(op == unix.EPOLL_CTL_ADD || op == unix.EPOLL_CTL_MOD || op == unix.EPOLL_CTL_DEL, unix.EINVAL)
	same := func(in *interest) bool { return in.fd == fd && in.file == f }
	exists := slices.ContainsFunc(e.interests, same)
	require(!exists || op != unix.EPOLL_CTL_ADD, unix.EEXIST)
	require(exists || op == unix.EPOLL_CTL_ADD, unix.ENOENT)
	e.interests = slices.DeleteFunc(e.interests, func(in *interest) bool { return same(in) || in.file.users == 0 })
	if op != unix.EPOLL_CTL_DEL {
		event := load[unix.EpollEvent](t, eventAt)
		event.Events |= failureEvents
		e.interests = append(e.interests, &interest{fd: fd, file: f, event: event})
	}
	return 0
}

func (t *thread) sysEpollCreate(size int) result {
	require(size > 0, unix.EINVAL)
	return t.sysEpollCreate1(0)
}

func (t *thread) sysEpollCreate1(flags int) result {
	return t.process.addSpecial(new(epoll), flags|unix.O_RDWR)
}

func (t *thread) sysEpollWait(fd int, eventsAt uintptr, most, milliseconds int) result {
	return t.epollWait(fd, eventsAt, most, t.afterMilliseconds(milliseconds))
}

func (t *thread) sysEpollPwait(fd int, eventsAt uintptr, most, milliseconds int, maskAt uintptr) result {
	t.useMask(maskAt)
	return t.sysEpollWait(fd, eventsAt, most, milliseconds)
}

func (t *thread) sysEpollPwait2(fd int, eventsAt uintptr, most int, timeoutAt, maskAt uintptr) result {
	t.useMask(maskAt)
	return t.epollWait(fd, eventsAt, most, t.deadline(timeoutAt, relative))
}

func (t *thread) epollWait(fd int, eventsAt uintptr, most int, deadline moment) result {
	require(most > 0, unix.EINVAL)
	e := specialAt[*epoll](t.process, fd)
	return t.await(condition{deadline: deadline, try: func() result {
		events := make([]unix.EpollEvent, 0, 8)
		for i, in := range e.interests {
			r := in.due(t)
			if r.Events == 0 {
				continue
			}
			in.reported, events = r, append(events, unix.EpollEvent{Events: r.Events, Fd: in.event.Fd, Pad: in.event.Pad})
			if in.event.Events&unix.EPOLLONESHOT != 0 {
				in.event.Events = 0
			}
			if len(events) == most { // the next call begins with the others
				e.interests = slices.Concat(e.interests[i+1:], e.interests[:i+1])
				break
			}
		}
		t.write(eventsAt, bytesOf(events...))
		return cmp.Or(result(len(events)), blocked)
	}})
}
