package sim

import (
	"bytes"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

const (
	// maxUnderWay is how many bytes one end has sent and the other not read, before the
	// first has to wait.
	maxUnderWay = 1 << 20
	// packetSize is how many bytes at most cross a link together.
	packetSize = 1448
)

// A conn is one end of a connection, with what is on its way there. It implements net.Conn.
type conn struct {
	local, remote addr
	other         *conn
	out           route // that what this end sends crosses
	owner         *host // nil if it is no node's

	network *network        // nil for a socket pair
	trace   *inspect.Stream // of what this end sends; may be nil

	mu      *sync.Mutex // both ends'; it guards all below
	packets []packet    // under way to this end or not read yet, in order
	read    int         // how many of them were
	text    bytes.Buffer
	over    error // what every call returns, since the end is closed or reset
	late    bool  // something was sent after the other end had said that it is closed
	reader  side
	writer  side

	tcpState
	accepted bool // the other end has opened the connection
	unborn   bool // the SYN that creates this end has not been accepted
	aborts   bool // Close resets the connection

	stalled bool   // a hold keeps what this end sends from arriving
	wrote   moment // when this end last wrote; see beginWrite
}

// A packet is some bytes of a conn's text, or the last word of the other end.
type packet struct {
	size int
	left moment // when it leaves the sender's machine
	due  moment
	last error // what readers are told from then on; nil if more follows

	message *inspect.Message // nil without a trace
}

// follow keeps the packet behind the one that was sent before it.
func (p *packet) follow(before packet) {
	p.left, p.due = max(p.left, before.left), max(p.due, before.due)
}

// connect returns the two ends of a connection over two links.
func connect(from, to addr, there, back *link) (near, far *conn) {
	mu := &sync.Mutex{}
	near = &conn{local: from, remote: to, out: route{there, to}, mu: mu}
	far = &conn{local: to, remote: from, out: route{back, to}, mu: mu, other: near, accepted: true}
	near.other = far
	for _, c := range []*conn{near, far} {
		c.reader.init(mu)
		c.writer.init(mu)
		c.tcpState = newTCPState()
		c.out.add(c)
	}
	near.predict()
	return near, far
}

func (c *conn) LocalAddr() net.Addr  { return c.local }
func (c *conn) RemoteAddr() net.Addr { return c.remote }

func (c *conn) Read(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reader.enter()
	defer c.reader.leave()
	for {
		n, next, err := c.take(p)
		if err != nil && err != io.EOF {
			err = &net.OpError{Op: "read", Net: "tcp", Source: c.local, Addr: c.remote, Err: err}
		}
		if n > 0 || err != nil || len(p) == 0 {
			return n, err
		}
		c.reader.wait(next)
	}
}

// take returns what has arrived; if that is nothing, when more will have.
func (c *conn) take(p []byte) (n int, next moment, err error) {
	c.settle()
	now := now()
	switch {
	case c.over != nil:
		return 0, never, c.over
	case c.reader.deadline <= now:
		return 0, never, os.ErrDeadlineExceeded
	}
	for next = never; n < len(p) && c.read < len(c.packets); c.read++ {
		first := &c.packets[c.read]
		if first.due > now {
			next = first.due
			break
		}
		if first.last != nil { // and stays
			if n == 0 {
				err = first.last
			}
			break
		}
		part, _ := c.text.Read(p[n:min(len(p), n+first.size)])
		n += part
		if first.size -= part; first.size > 0 {
			break
		}
	}
	if n == 0 && c.read == len(c.packets) {
		err = c.failure
	}
	if c.read > len(c.packets)/2 {
		c.packets = slices.Delete(c.packets, 0, c.read)
		c.read = 0
	}
	if n > 0 {
		c.other.writer.wake()
	}
	return n, min(next, c.nextEvent()), err
}

func (c *conn) Write(p []byte) (n int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.writer.enter()
	defer c.writer.leave()
	for n < len(p) {
		if err := c.refusal(); err != nil {
			return n, &net.OpError{Op: "write", Net: "tcp", Source: c.local, Addr: c.remote, Err: err}
		}
		if c.underWay() >= maxUnderWay {
			c.writer.wait(c.nextEvent())
			continue
		}
		if n == 0 && c.beginWrite(p) {
			return len(p), nil
		}
		size := min(len(p)-n, packetSize)
		c.send(p[n:n+size], nil)
		n += size
	}
	return n, nil
}

// underWay returns how many bytes this end has sent and the other not read.
func (c *conn) underWay() int { return c.other.text.Len() + c.discarded }

// arrived returns the number of bytes that can be read, and whether the end of the stream follows them.
func (c *conn) arrived() (n int, ended bool) {
	at := now()
	for _, p := range c.packets[c.read:] {
		if p.due > at {
			break
		}
		n, ended = n+p.size, p.last != nil
	}
	return n, ended
}

// refusal returns why nothing can be sent. As in TCP, that is not known at once: what is sent
// first after the other end was closed is lost.
func (c *conn) refusal() error {
	switch c.settle(); {
	case c.over != nil:
		return c.over
	case c.writer.deadline <= now():
		return os.ErrDeadlineExceeded
	case c.failure == nil && (c.other.over == nil || c.other.forgotten()):
		return nil
	}
	_, ended := c.arrived()
	if c.late || ended && c.failure == syscall.ECONNRESET { // tcp_reset in net/ipv4/tcp_input.c
		return syscall.EPIPE
	}
	c.late = ended && c.failure == nil && !c.silent
	return c.failure
}

// send puts a packet on its way, unless nobody reads it.
func (c *conn) send(text []byte, last error) {
	if c.network != nil && c.network.onPacket != nil {
		c.network.onPacket()
	}
	to := c.other
	if c.silent {
		c.unacked = min(c.unacked, now())
		defer c.predict()
	}
	if to.over != nil || to.forgotten() {
		if c.silent {
			c.discarded += len(text)
		}
		c.trace.Send(text, len(text) == packetSize, now()).Drop()
		return
	}
	c.out.count(len(text))
	sent := to.text.Len()
	to.text.Write(text)
	p := packet{size: len(text), last: last}
	p.left, p.due = c.transmit(to.text.Bytes()[sent:])
	if before := len(to.packets) - 1; before >= to.read {
		p.follow(to.packets[before])
	}
	p.message = c.trace.Send(text, len(text) == packetSize, p.due)
	to.packets = append(to.packets, p)
	if to.hear(p.due); !c.silent {
		c.hear(p.due)
	}
	to.reader.wakeBy(p.due)
}

// Close lets what was sent arrive, and then the end. If data is unread, it resets the connection
// instead (RFC 2525, section 2.17).
func (c *conn) Close() error {
	c.close(false)
	return nil
}

// SetLinger is like that of net.TCPConn: with 0, Close resets the connection.
func (c *conn) SetLinger(seconds int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.aborts = seconds == 0
	return nil
}

// abort lets what has left the machine arrive, and then a reset. A reset is sent only once.
func (c *conn) abort() { c.close(true) }

func (c *conn) close(abort bool) {
	c.mu.Lock()
	c.settle()
	switch unread, _ := c.arrived(); {
	case c.over != nil || c.forgotten():
	case abort || c.aborts || unread > 0:
		c.sendReset()
	default:
		c.send(nil, io.EOF)
	}
	c.end(net.ErrClosed)
	c.timeouts.Idle = 0
	c.predict()
	gone := c.other.over != nil
	c.mu.Unlock()
	if c.owner != nil {
		c.owner.disown(c)
	}
	if gone {
		c.leaveLinks()
	}
}

func (c *conn) sendReset() {
	to, at := c.other, now()
	if c.forget(at, at+1); to.over != nil {
		return
	}
	c.out.count(0)
	due := c.out.cross(nil)
	if last := len(to.packets) - 1; last >= to.read {
		due = max(due, to.packets[last].due)
	}
	to.resetAt = min(to.resetAt, due)
}

// reset breaks the connection, and what is under way is lost.
func (c *conn) reset() {
	c.mu.Lock()
	for _, end := range []*conn{c, c.other} {
		if end.over == nil {
			end.end(syscall.ECONNRESET)
		}
	}
	c.mu.Unlock()
	c.leaveLinks()
}

func (c *conn) leaveLinks() {
	c.out.remove(c)
	c.other.out.remove(c.other)
}

// end has every call return that error from now on.
func (c *conn) end(why error) {
	c.over = why
	for _, p := range c.packets[c.read:] {
		if p.message != nil && p.due > now() {
			p.message.Drop()
		}
	}
	c.packets, c.read, c.text = nil, 0, bytes.Buffer{}
	c.reader.wake()
	c.writer.wake()
	c.other.writer.wake()
}

func (c *conn) SetDeadline(t time.Time) error {
	c.reader.setDeadline(t)
	c.writer.setDeadline(t)
	return nil
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.reader.setDeadline(t)
	return nil
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	c.writer.setDeadline(t)
	return nil
}

// A side is where one goroutine reads or writes at a time, and may wait. All its methods but
// init and setDeadline want the conn's mu held.
type side struct {
	mu       *sync.Mutex
	taken    bool
	free     sync.Cond
	deadline moment

	waits bool
	until moment
	timer *time.Timer // rings then; nil before the first wait
	// notify, if set, is called in place of waking a goroutine, with the same time.
	notify func(moment)
}

func (s *side) init(mu *sync.Mutex) {
	s.mu, s.free.L, s.deadline = mu, mu, never
}

func (s *side) enter() {
	for s.taken {
		s.free.Wait()
	}
	s.taken = true
}

func (s *side) leave() {
	s.taken = false
	s.free.Signal()
}

// wait lets go of mu until that moment, or the deadline, or what wake and wakeBy say.
func (s *side) wait(until moment) {
	if s.timer == nil {
		s.timer = time.NewTimer(time.Hour)
		s.timer.Stop()
	}
	s.waits, s.until = true, never
	s.wakeBy(min(until, s.deadline))
	s.mu.Unlock()
	<-s.timer.C
	s.mu.Lock()
	s.waits = false
}

func (s *side) wakeBy(at moment) {
	if s.notify != nil {
		s.notify(at)
	} else if s.waits && at < s.until {
		s.until = at
		s.timer.Reset(time.Duration(at - now())) // at once, if that is past
	}
}

func (s *side) wake() { s.wakeBy(0) }

func (s *side) setDeadline(t time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deadline = never
	if !t.IsZero() {
		s.deadline = t.UnixNano()
	}
	s.wake()
}
