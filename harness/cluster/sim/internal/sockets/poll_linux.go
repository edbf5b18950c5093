package sockets

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks"
)

// A waiter is where a goroutine waits to read, or to write. Package net allows one at a time.
type waiter struct {
	deadline Moment // zero means none
	waiting  bool
	until    Moment
	timer    *time.Timer
	alarm    *Alarm // rings at the same times, unless it is nil
	// watchedUntil is the last answer of Watch. It holds until that time, or until the alarm rings.
	watchedUntil Moment
}

// wait sleeps until the given time, or an earlier one that is passed to wakeBy.
func (w *waiter) wait(until Moment) {
	if w.timer == nil {
		w.timer = time.NewTimer(time.Hour)
		w.timer.Stop()
	}
	w.waiting, w.until = true, Never
	w.wakeBy(until)
	<-w.timer.C
	w.waiting = false
}

func (w *waiter) wakeBy(at Moment) {
	if w.alarm != nil {
		w.alarm.RingBy(at)
		w.watchedUntil = 0
	}
	if w.waiting && at < w.until {
		w.until = at
		w.timer.Reset(time.Duration(at - now()))
	}
}

func (w *waiter) wake() { w.wakeBy(0) }

func (w *waiter) setTimeout(timeout int64) {
	w.deadline = now() + timeout
	if timeout == 0 || timeout > 0 && w.deadline < 0 {
		w.deadline = 0
	} else {
		w.deadline = max(w.deadline, 1)
		w.wakeBy(w.deadline)
	}
}

// readyAt returns when a call in the given mode will not return EAGAIN, as far as is known.
func (s *socket) readyAt(mode int) Moment {
	switch {
	case s.closed, s.listening && len(s.incoming) > 0:
	case s.cancelConnect != nil, s.listening && len(s.incoming) == 0:
		return Never
	case mode == 'w':
		if s.stream != nil {
			return s.stream.WritableAt()
		}
	case s.stream != nil && !s.readsShut:
		return s.stream.ReadableAt()
	case s.kind != unix.SOCK_STREAM:
		return s.datagramAt()
	}
	return 0
}

// poll returns why a call in the given mode must not proceed. With wait, it first blocks until the
// socket is ready.
func (s *socket) poll(mode int, wait bool) int {
	w := &s.reader
	if mode == 'w' {
		w = &s.writer
	}
	for {
		switch {
		case s.unblocked || s.closed:
			return hooks.PollClosing
		case w.deadline != 0 && w.deadline <= now():
			return hooks.PollTimeout
		case !wait:
			return hooks.PollOK
		}
		until := s.readyAt(mode)
		if until <= now() {
			return hooks.PollOK
		}
		if w.deadline != 0 {
			until = min(until, w.deadline)
		}
		w.wait(until)
	}
}

// Poll implements hooks.Handler's Poll.
func (t *Table) Poll(op, fd, mode int, timeout int64) int {
	s := t.stack.sockets[fd]
	if s == nil || s.owner != t {
		return hooks.PollOK // the system call reports the problem
	}
	switch op {
	case hooks.PollSetDeadline:
		if mode != 'w' {
			s.reader.setTimeout(timeout)
		}
		if mode != 'r' {
			s.writer.setTimeout(timeout)
		}
	case hooks.PollUnblock:
		s.unblocked = true
		s.reader.wake()
		s.writer.wake()
	default:
		return s.poll(mode, op == hooks.PollWait)
	}
	return hooks.PollOK
}
