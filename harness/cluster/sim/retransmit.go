package sim

import (
	"cmp"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
)

// This file has the timers of TCP. They matter only while the peer does not answer, so they are not real
// timers. Each end predicts its next event whenever something changes, and settle applies the events whose
// time has come. A goroutine that waits on a connection wakes up at nextEvent.

const (
	// firstTimeout is the retransmission timeout on a local network: TCP_RTO_MIN (include/net/tcp.h) plus
	// the round trip, rounded to timer ticks. A tail loss probe (RFC 8985) comes first, so data is sent again
	// after 1, 2, 4, 8, ... times this.
	firstTimeout = 208 * time.Millisecond
	// maxTimeout is TCP_RTO_MAX.
	maxTimeout = 120 * time.Second
	// openingTimeout is TCP_TIMEOUT_INIT, the first timeout of a SYN. Since Linux 6.5, it is used another
	// linearTimeouts times before it doubles (tcp_syn_linear_timeouts).
	openingTimeout = time.Second
	linearTimeouts = 4
	// With the defaults of tcp_syn_retries and tcp_retries2, Linux gives up on a SYN and on data after these
	// times (Documentation/networking/ip-sysctl.rst).
	openingLimit = 131 * time.Second
	dataLimit    = 924600 * time.Millisecond
)

// goTimeouts are those that package net gives to connections by default.
var goTimeouts = sockets.Timeouts{Idle: 15 * time.Second, Interval: 15 * time.Second, Probes: 9}

// tcpState is what one end's kernel knows about the peer. The conn's mu guards it.
type tcpState struct {
	timeouts sockets.Timeouts
	opening  bool   // the handshake has not finished
	heard    moment // when the latest packet from the peer arrives
	unacked  moment // when the oldest data without an acknowledgement was sent, or never
	// departs is when the data that was lost is sent again. Later data waits behind it. It is never while
	// the link is cut, and in the past if nothing is lost.
	departs moment
	// discarded counts the unacknowledged bytes that the peer will never read.
	discarded int

	silent     bool   // the peer would not answer now, or has not yet
	answeredAt moment // when a retransmission or keepalive probe reaches the peer's machine, or never
	expiresAt  moment // when this end gives up, or never
	resetAt    moment // when a reset arrives, or never

	// forgottenAt is when this end's kernel forgot the connection, or never. It answers packets with a reset.
	forgottenAt moment
	failure     error // why, if the application has not closed it
}

func newTCPState() tcpState {
	return tcpState{heard: now(), unacked: never, answeredAt: never, expiresAt: never, resetAt: never, forgottenAt: never}
}

func (s *tcpState) forgotten() bool { return s.forgottenAt != never }

func (s *tcpState) ownEvent() moment { return min(s.answeredAt, s.expiresAt, s.resetAt) }

// nextRetransmission returns the first transmission of the unacknowledged data that is not before at.
func (s *tcpState) nextRetransmission(at moment) moment {
	var offset time.Duration
	for s.unacked+int64(offset) < at {
		if s.opening {
			offset += min(max(offset-(linearTimeouts-1)*openingTimeout, openingTimeout), maxTimeout)
		} else {
			offset += min(max(offset, firstTimeout), maxTimeout)
		}
	}
	return s.unacked + int64(offset)
}

// nextProbe returns when this end next sends something that needs an answer, and when it gives up without one.
func (s *tcpState) nextProbe(at moment) (probe, limit moment) {
	t := s.timeouts
	switch {
	case s.unacked != never && s.opening:
		return s.nextRetransmission(at), s.unacked + int64(cmp.Or(t.User, openingLimit))
	case s.unacked != never && t.User > 0: // counted from the first retransmission (retransmits_timed_out in tcp_timer.c)
		return s.nextRetransmission(at), s.unacked + int64(2*firstTimeout+t.User)
	case s.unacked != never:
		return s.nextRetransmission(at), s.unacked + int64(dataLimit)
	case t.Idle == 0:
		return never, never
	}
	first, interval := s.heard+int64(t.Idle), int64(t.Interval)
	tickFrom := func(at moment) moment { return first + (max(at-first, 0)+interval-1)/interval*interval }
	if t.User > 0 { // it replaces the number of probes (tcp(7))
		return tickFrom(at), tickFrom(max(s.heard+int64(t.User), first+interval))
	}
	return tickFrom(at), first + int64(t.Probes)*interval
}

// nextEvent returns when settle will next change either end. The caller holds mu, as for all that follows.
func (c *conn) nextEvent() moment { return min(c.ownEvent(), c.other.ownEvent()) }

// settle applies the events whose time has come, in order.
func (c *conn) settle() {
	for at := c.nextEvent(); at != never && at <= now(); at = c.nextEvent() {
		end := c
		if c.ownEvent() != at {
			end = c.other
		}
		switch {
		case end.resetAt == at:
			end.fail(at, syscall.ECONNRESET)
		case end.expiresAt == at:
			end.fail(at, syscall.ETIMEDOUT)
		case end.other.forgotten(): // RFC 9293, section 3.5.2
			end.resetAt = min(end.resetAt, at+int64(end.out.meanTransit()+end.other.out.meanTransit()))
		default:
			end.unacked, end.discarded, end.heard, end.silent = never, 0, max(end.heard, at), false
		}
		end.predictOwn(at, at+1)
		end.other.predictOwn(at, at)
		c.wakeAtEvent()
		end.writer.wake()
	}
}

// predict must be called after settle, and after any change that affects the timers.
func (c *conn) predict() {
	at := now()
	c.predictOwn(at, at)
	c.other.predictOwn(at, at)
	c.wakeAtEvent()
}

// predictOwn predicts this end's next event at the given time. Probes before from have been sent.
func (c *conn) predictOwn(at, from moment) {
	reachable, wasSilent := c.out.passes() && c.other.out.passes() && !c.stalled, c.silent
	c.answeredAt, c.expiresAt = never, never
	if c.forgotten() {
		c.silent, c.resetAt = false, never
		return
	}
	c.silent = !reachable || c.other.forgotten() || c.unacked != never || wasSilent && c.timeouts.Idle > 0
	if !c.silent {
		return
	}
	if idle := int64(c.timeouts.Idle); !wasSilent && idle > 0 && at > c.heard { // keepalive probes were answered until now
		c.heard += (at - c.heard) / idle * idle
	}
	if probe, limit := c.nextProbe(from); reachable && probe < limit {
		c.answeredAt = probe
	} else {
		c.expiresAt = max(limit, at)
	}
}

func (c *conn) wakeAtEvent() {
	if at := c.nextEvent(); at != never {
		for _, s := range [...]*side{&c.reader, &c.writer, &c.other.reader, &c.other.writer} {
			s.wakeBy(at)
		}
	}
}

// setTimeouts changes the options. The time until the first keepalive probe starts again.
func (c *conn) setTimeouts(timeouts sockets.Timeouts) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.settle()
	c.timeouts, c.heard = timeouts, max(c.heard, now())
	c.predict()
}

// transmit returns when a packet leaves the machine, and when it arrives. Both are never if the link is cut
// or this end is stalled.
func (c *conn) transmit(text []byte) (left, due moment) {
	at := now()
	due = c.out.cross(text)
	switch {
	case due == never || c.departs == never || c.stalled:
		c.departs, c.unacked = never, min(c.unacked, at)
		return never, never
	case due-at <= int64(mostHop) && c.departs <= at:
		return at, due
	}
	due += max(c.departs-at, 0)
	return max(at, c.departs, due-int64(c.out.maxTransit())), due
}

// resend schedules again what has not arrived, because the link has changed. If a cut has lost data, TCP
// does not notice that it is over before its next retransmission.
func (c *conn) resend() {
	c.mu.Lock()
	defer c.mu.Unlock()
	to, at := c.other, now()
	stalled := c.departs > at
	if stalled && c.out.passes() {
		c.unacked = min(c.unacked, at)
		if c.departs == never && c.recoversQuickly(at) {
			c.unacked = at
		}
		c.departs = c.nextRetransmission(at)
	}
	to.heard = min(to.heard, at)
	text, before := to.text.Bytes(), packet{}
	for i := to.read; i < len(to.packets); i++ {
		p := &to.packets[i]
		if p.due > at {
			if left, due := c.transmit(text[:p.size]); stalled || due == never || due < p.due {
				p.left, p.due = left, due
			}
			p.follow(before)
			p.message.Schedule(p.due)
			to.hear(p.due)
		}
		text, before = text[p.size:], *p
	}
	c.predict()
	to.reader.wake()
}

// recoversQuickly decides whether what a short cut has held up arrives at once. The network may have queued
// it (unres_qlen in arp(7)). And until its first retransmission timeout, TCP repeats data as soon as a later
// segment or probe gets through (RFC 8985).
func (c *conn) recoversQuickly(at moment) bool {
	return at-c.unacked < int64(2*firstTimeout) && cmp.Or(c.out.random, unseeded).IntN(2) == 0
}

func (s *tcpState) hear(at moment) {
	if at != never {
		s.heard = max(s.heard, at)
	}
}

// fail ends the connection with an error. What has arrived can still be read.
func (c *conn) fail(at moment, why error) {
	c.failure = why
	c.forget(at, at+1)
	c.reader.wake()
}

// forget makes this end's kernel forget the connection. It never sends the packets that were to leave at
// the time unsent or later, and does not accept those that arrive after at.
func (c *conn) forget(at, unsent moment) {
	c.forgottenAt = min(c.forgottenAt, at)
	c.other.dropFrom(func(p packet) bool { return p.left >= unsent })
	if dropped := c.dropFrom(func(p packet) bool { return p.due > at }); dropped || c.other.opening {
		c.other.unacked = min(c.other.unacked, at)
	}
}

// dropFrom removes the last packets on the way to this end, as long as they match. It reports whether any did.
func (c *conn) dropFrom(matches func(packet) bool) (dropped bool) {
	for last := len(c.packets) - 1; last >= c.read && matches(c.packets[last]); last-- {
		c.text.Truncate(c.text.Len() - c.packets[last].size)
		c.packets[last].message.Drop()
		c.packets, dropped = c.packets[:last], true
	}
	return dropped
}

// LongestBackoff returns how long it takes until every open connection has sent again what healed faults have lost, or
// has found out that its peer is gone.
func (s *simulation) LongestBackoff() (longest time.Duration) {
	for _, l := range s.network.links {
		for _, c := range l.ends() {
			c.mu.Lock()
			blocked := c.over == nil && (c.unacked != never || c.other.forgotten())
			if next := c.ownEvent(); blocked && next != never && c.out.passes() && c.other.out.passes() {
				longest = max(longest, time.Duration(next-now()))
			}
			if c.over == nil && c.departs != never {
				longest = max(longest, time.Duration(c.departs-now()))
			}
			c.mu.Unlock()
		}
	}
	return longest
}
