package sockets

import (
	"io"
	"time"
	"unsafe"
)

// An Alarm lets one goroutine wait for many sockets, on behalf of a process that has its own poller.
type Alarm struct {
	// Latency is how long it takes to notice an event.
	Latency time.Duration
	waiter  waiter
}

// Wait sleeps until the given time, or an earlier one that is passed to RingBy meanwhile.
func (a *Alarm) Wait(until Moment) { a.waiter.wait(a.noticed(until)) }

// RingBy makes a pending Wait return at the given time, if that is earlier.
func (a *Alarm) RingBy(at Moment) { a.waiter.wakeBy(a.noticed(at)) }

func (a *Alarm) noticed(at Moment) Moment {
	if a.Latency == 0 || at > Never-int64(a.Latency) {
		return at
	}
	return max(at, now()) + int64(a.Latency)
}

// Watch returns when a call on a socket will not return EAGAIN, as far as is known at the time at. The mode
// is 'r' or 'w'. Until the returned time has come, the alarm rings whenever the answer may change.
func (t *Table) Watch(fd, mode int, at Moment, alarm *Alarm) Moment {
	s := t.own(fd)
	if s == nil {
		return 0
	}
	w := &s.reader
	if mode == 'w' {
		w = &s.writer
	}
	if w.watchedUntil <= at {
		w.watchedUntil, w.alarm = s.readyAt(mode), alarm
		if w.watchedUntil <= at {
			w.alarm = nil
		}
	}
	return w.watchedUntil
}

// ReadAhead moves what has arrived on a connection to p, and returns its length. Errors are left for the next read.
func (t *Table) ReadAhead(fd int, p []byte) (n int, atEOF bool) {
	s := t.own(fd)
	if s == nil || s.stream == nil {
		return 0, false
	}
	n, err := s.stream.TryRead(p, false)
	return n, err == io.EOF
}

// Addresses encodes both addresses of an established TCP connection, and returns the size of each. It returns 0 for any
// other descriptor. The buffers must have the same length.
func (t *Table) Addresses(fd int, local, peer []byte) uint32 {
	s := t.own(fd)
	if s == nil || s.stream == nil || !s.isTCP() || s.failure != 0 {
		return 0
	}
	size := uint32(len(local))
	encodeAddress(unsafe.Pointer(&local[0]), &size, s.family, address{AddrPort: s.local})
	encodeAddress(unsafe.Pointer(&peer[0]), &size, s.family, address{AddrPort: s.remote})
	return size
}

// LeaveUnread records that the process will never use some of what ReadAhead has returned. Closing the
// socket then resets the connection.
func (t *Table) LeaveUnread(fd int) {
	if s := t.own(fd); s != nil {
		s.unread = true
	}
}

// Room returns how many bytes can be written to a socket at this instant without blocking or failing.
func (t *Table) Room(fd int) int {
	if s := t.own(fd); s != nil {
		if stream, ok := s.stream.(interface{ Room() int }); ok {
			return stream.Room()
		}
	}
	return 0
}

// KeptByDialer reports whether a descriptor is an accepted connection whose other end is still open.
func (t *Table) KeptByDialer(fd int) bool {
	s := t.own(fd)
	return s != nil && s.stream != nil && s.stream.KeptByDialer()
}

// own returns the socket of a descriptor of this table, or nil.
func (t *Table) own(fd int) *socket {
	if s := t.stack.sockets[fd]; s != nil && s.owner == t {
		return s
	}
	return nil
}
