package proxy

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

const (
	// maxConnections bounds the connections that a proxy carries: more than a trial
	// has clients. Others wait in the kernel's backlog, as at a busy server.
	maxConnections = 16_384
	// chunkBytes is read at once at most.
	chunkBytes = 32 << 10
	// acceptPause is before accepting again when there are too many open files.
	acceptPause = 10 * time.Millisecond
)

// A proxy carries connections to one address.
type proxy struct {
	destination string
	connect     Dialer
	route       route
	// dropped receives a value when the destination refuses a connection, or ends one without a reply.
	dropped chan struct{}

	ctx    context.Context // ends with the proxy
	cancel context.CancelFunc
	group  sync.WaitGroup
	slots  chan struct{}

	mu       sync.Mutex
	listener *net.TCPListener // nil while nobody comes through
	open     map[*connection]struct{}
}

// A route returns the links that a connection crosses, there and back. False
// means that nobody can tell, and that the connection must not be.
type route func(source *net.TCPConn) (there, back *link, ok bool)

// A Dialer returns a *net.TCPConn to address.
type Dialer func(ctx context.Context, address string) (net.Conn, error)

func dialHost(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp4", address)
}

// newProxy returns one that does not listen yet.
func newProxy(destination string, route route) *proxy {
	p := &proxy{destination: destination, connect: dialHost, route: route, slots: make(chan struct{}, maxConnections), open: map[*connection]struct{}{}}
	p.dropped = make(chan struct{}, 1)
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p
}

// listen has connections to the address carried until the listener is closed.
func (p *proxy) listen(address string) (*net.TCPListener, error) {
	bound, err := new(net.ListenConfig).Listen(p.ctx, "tcp4", address)
	if err != nil {
		return nil, err
	}
	listener := bound.(*net.TCPListener)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ctx.Err() != nil { // stop may have missed it
		listener.Close()
		return nil, p.ctx.Err()
	}
	p.listener = listener
	p.group.Go(func() { p.accept(listener) })
	return listener, nil
}

// refuse has new connections refused. Those that are carried go on.
func (p *proxy) refuse() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.listener != nil {
		p.listener.Close()
		p.listener = nil
	}
}

// stop resets all connections; wait returns when no trace of them is left.
func (p *proxy) stop() {
	p.cancel()
	p.refuse()
	p.reset(every)
}

func (p *proxy) wait() { p.group.Wait() }

func (p *proxy) accept(listener *net.TCPListener) {
	for {
		select {
		case p.slots <- struct{}{}:
		case <-p.ctx.Done():
			return
		}
		source, err := listener.AcceptTCP()
		if err == nil {
			p.group.Go(func() {
				p.carry(source)
				<-p.slots
			})
			continue
		}
		<-p.slots
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if !concurrently.Sleep(p.ctx, acceptPause) {
			return
		}
	}
}

// reset resets those connections that which picks. One that is not among them yet
// sees the reason by itself, provided that the reason was there first.
func (p *proxy) reset(which func(*connection) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.open {
		if which(c) {
			c.count()
			c.shut(true)
		}
	}
}

func every(*connection) bool { return true }

// isReset reports whether either direction is cut by reset.
func (c *connection) isReset() bool {
	return c.there.link.state().Cut == cluster.Reset || c.back.link.state().Cut == cluster.Reset
}

// carry takes a connection from its acceptance to its end.
func (p *proxy) carry(source *net.TCPConn) {
	there, back, ok := p.route(source)
	if !ok {
		source.SetLinger(0)
		source.Close()
		return
	}
	ctx, cancel := context.WithCancel(p.ctx)
	c := &connection{
		ctx: ctx, cancel: cancel, sockets: []*net.TCPConn{source},
		there: direction{link: path{there, p.destination}, queue: newQueue(), boot: there.sender.current.Load()},
		back:  direction{link: path{back, p.destination}, queue: newQueue(), replies: true},
	}
	c.count()
	defer c.shut(true)
	p.mu.Lock()
	p.open[c] = struct{}{}
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		delete(p.open, c)
		p.mu.Unlock()
	}()
	if p.ctx.Err() != nil { // stop may have missed it
		return
	}

	var group sync.WaitGroup
	defer group.Wait()
	over := make(chan struct{})
	group.Go(func() {
		defer close(over)
		c.receive(c.there, source)
	})
	destination, ok := p.reach(c, over)
	if !ok {
		c.shut(true)
		return
	}
	group.Go(func() {
		replied := c.receive(c.back, destination)
		if !replied {
			p.noteDropped()
		}
	})
	group.Go(func() { c.deliver(c.there, destination, c.back) })
	group.Go(func() { c.deliver(c.back, source, c.there) })
}

func (p *proxy) noteDropped() {
	select {
	case p.dropped <- struct{}{}:
	default:
	}
}

// reach dials the destination once it has power, and sets the boot of c.back.
func (p *proxy) reach(c *connection, over <-chan struct{}) (*net.TCPConn, bool) {
	for {
		b, ok := c.awaitPower(over)
		if !ok {
			return nil, false
		}
		if destination, ok := p.dial(c, over, b); ok || !b.lost.Load() {
			c.back.boot = b
			return destination, ok
		}
		if c.isReset() {
			return nil, false
		}
	}
}

// dial connects to the destination once both directions are whole, unless one
// is cut by reset or the connection is over before. It fails if boot b has ended.
func (p *proxy) dial(c *connection, over <-chan struct{}, b *boot) (*net.TCPConn, bool) {
	for {
		there, back := c.there.link.state(), c.back.link.state()
		if there.Cut == cluster.Reset || back.Cut == cluster.Reset {
			return nil, false
		}
		if there.Cut == cluster.Whole && back.Cut == cluster.Whole {
			break
		}
		if !c.await(over, there.changed, back.changed) {
			return nil, false
		}
	}
	if b.lost.Load() {
		return nil, false
	}
	socket, err := p.connect(c.ctx, p.destination)
	if err != nil {
		p.noteDropped()
		return nil, false
	}
	destination := socket.(*net.TCPConn)
	return destination, c.add(destination)
}

// await waits for either of two changes, and reports whether the source still wants the connection.
func (c *connection) await(over, change, other <-chan struct{}) bool {
	select {
	case <-change:
	case <-other:
	case <-over:
	case <-c.ctx.Done():
	}
	select {
	case <-over: // also if the power has returned or the links have healed since
		return false
	default:
		return c.ctx.Err() == nil
	}
}

// A connection is one that a proxy carries: two sockets, back to back.
type connection struct {
	ctx         context.Context // ends when it is shut
	cancel      context.CancelFunc
	there, back direction
	fins        atomic.Int32 // directions that have ended in good order

	mu      sync.Mutex
	sockets []*net.TCPConn
	closed  bool
}

// A direction is one of the two ways of a connection.
type direction struct {
	link    path
	queue   *queue
	replies bool  // its sender has accepted the connection
	boot    *boot // the sender's
}

// add makes the connection close the socket when it is shut, or at once if it
// has been.
func (c *connection) add(socket *net.TCPConn) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		socket.Close()
		return false
	}
	c.sockets = append(c.sockets, socket)
	return true
}

// shut closes the connection at once, at both ends, and ends its goroutines. A
// reset drops what is under way, in the kernel too.
func (c *connection) shut(reset bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return
	}
	c.closed = true
	c.cancel()
	c.there.queue.close()
	c.back.queue.close()
	for _, socket := range c.sockets {
		if reset {
			socket.SetLinger(0)
		}
		socket.Close()
	}
}

// receive puts on the way whatever comes out of a socket, its end included. It reports whether there was any data.
func (c *connection) receive(d direction, from io.Reader) (received bool) {
	buffer := make([]byte, chunkBytes)
	for {
		n, err := from.Read(buffer)
		if n > 0 {
			d.link.count()
			received = true
		}
		if n > 0 && d.replies && c.losesReply(n) {
			return received
		}
		if n > 0 && !d.queue.push(chunk{data: bytes.Clone(buffer[:n]), due: d.link.due()}) {
			return received
		}
		if err == io.EOF {
			d.end(fin)
			return received
		}
		if err != nil {
			d.end(reset)
			return received
		}
	}
}

// end puts the news of an end on the way.
func (d direction) end(how end) { d.queue.push(chunk{due: d.link.due(), end: how}) }

// deliver takes what is on the way and brings it to a socket. If that is found
// broken, the news travels in the opposite direction.
func (c *connection) deliver(d direction, to *net.TCPConn, opposite direction) {
	for {
		next, ok := d.queue.pop()
		if !ok {
			return
		}
		err := c.pass(d.link, next, to)
		if err != nil && c.isHalfOpen() {
			c.halfOpen(d, next, opposite)
			return
		}
		if err != nil {
			opposite.end(reset)
			return
		}
	}
}

// pass brings one chunk to a socket, when the link lets it. Its error is the
// socket's, or errHalfOpen.
func (c *connection) pass(l path, next chunk, to *net.TCPConn) error {
	for {
		n, ok := l.admit(c.ctx, next.due, len(next.data))
		if !ok {
			c.shut(true)
			return nil
		}
		if c.isHalfOpen() {
			return errHalfOpen
		}
		switch next.end {
		case reset:
			c.shut(true)
			return nil
		case fin:
			if err := to.CloseWrite(); err != nil {
				return err
			}
			if c.fins.Add(1) == 2 {
				c.shut(false)
			}
			return nil
		}
		if _, err := to.Write(next.data[:n]); err != nil {
			return err
		}
		if next.data = next.data[n:]; len(next.data) == 0 {
			return nil
		}
	}
}
