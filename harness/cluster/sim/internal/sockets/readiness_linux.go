package sockets

import "golang.org/x/sys/unix"

// SetTraced adapts the table to a tracer, which makes threads wait by itself. No call blocks from now on, and what is
// written to a Unix domain socket can be read at once.
func (t *Table) SetTraced() { t.traced = true }

// A Readiness is the state of a descriptor for poll and epoll.
type Readiness struct {
	Events uint32 // such as EPOLLIN
	// Reads changes whenever something arrives, and Writes whenever a write finds too little room. They are the edges of EPOLLET.
	Reads, Writes int64
	Unread        int    // the result of FIONREAD
	Until         Moment // when it will change, as far as is known
}

// Readiness returns the state of an open socket at the present time, at. The alarm rings if it changes before its Until.
func (t *Table) Readiness(fd int, at Moment, alarm *Alarm) Readiness {
	s := t.own(fd)
	if s.readiness.Until > at {
		return s.readiness
	}
	r := Readiness{Reads: s.received, Writes: s.shortWrites, Until: Never}
	switch {
	case s.cancelConnect != nil:
	case s.listening:
		r.Reads += int64(len(s.incoming))
		r.Events = eventsIf(len(s.incoming) > 0, unix.EPOLLIN)
	case s.kind == unix.SOCK_SEQPACKET && s.peer == nil:
		r.Events = unix.EPOLLOUT | unix.EPOLLHUP
	case s.kind != unix.SOCK_STREAM:
		s.admitDatagrams()
		r.Reads += int64(s.admitted)
		r.Events = eventsIf(s.family != unix.AF_UNSPEC, unix.EPOLLOUT) | eventsIf(s.admitted > 0, unix.EPOLLIN) | eventsIf(s.failure != 0, unix.EPOLLERR)
		if s.readsShut {
			r.Events |= unix.EPOLLIN | unix.EPOLLRDHUP | eventsIf(s.peer.readsShut, unix.EPOLLHUP)
		}
		if s.admitted > 0 {
			r.Unread = len(s.inbox[0].payload)
		}
		if s.admitted < len(s.inbox) {
			r.Until = s.inbox[s.admitted].due
		}
	case s.stream == nil:
		r.Events = unix.EPOLLOUT | unix.EPOLLHUP | eventsIf(s.failure != 0, unix.EPOLLIN|unix.EPOLLRDHUP|unix.EPOLLERR)
	default: // as tcp_poll in net/ipv4/tcp.c
		state := s.stream.State()
		failed, ended := state.Failure != nil, state.Ended || s.readsShut
		r.Reads, r.Unread, r.Until = r.Reads+int64(state.Unread), state.Unread, state.Until
		r.Events = eventsIf(state.Unread > 0, unix.EPOLLIN) | eventsIf(s.stream.WritableAt() <= at, unix.EPOLLOUT) |
			eventsIf(ended || failed, unix.EPOLLIN|unix.EPOLLRDHUP) | eventsIf(failed && !s.broken, unix.EPOLLERR) |
			eventsIf(failed || ended && (state.WritesShut || s.peer != nil && len(s.peer.descriptors) == 0), unix.EPOLLHUP)
	}
	s.readiness, s.reader.alarm, s.writer.alarm = r, alarm, nil
	if r.Events&unix.EPOLLOUT == 0 {
		s.writer.alarm = alarm
	}
	return r
}

func eventsIf(condition bool, events uint32) uint32 {
	if condition {
		return events
	}
	return 0
}

// A Position identifies the next byte of a stream, or the next datagram, in one direction of a Unix domain socket.
type Position struct {
	Receiver any // comparable
	Offset   int64
}

// Positions returns where a connected Unix domain socket reads and writes next, so that a tracer can pass descriptors with
// the data. It returns false for other sockets.
func (t *Table) Positions(fd int) (read, write Position, ok bool) {
	s := t.own(fd)
	if s == nil || s.peer == nil {
		return read, write, false
	}
	queued := len(s.peer.inbox)
	if s.peer.stream != nil {
		queued = s.peer.stream.State().Unread
	}
	return Position{s.endpoint, s.received}, Position{s.peer, s.peer.received + int64(queued)}, true
}
