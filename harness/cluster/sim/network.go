package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// backlog bounds the connections that wait to be accepted.
const backlog = 1024

// A network is links, and who listens.
type network struct {
	links map[cluster.Link]*link
	// random has the random numbers of each direction, also of those that have no link.
	random map[cluster.Link]*rand.Rand
	storms stormDetector

	mu        sync.Mutex
	listeners map[string]*listener // by address
}

// way returns the link. Who reaches itself, or is past all links, crosses one that nobody else
// does.
func (n *network) way(from, to cluster.Node) *link {
	if l := n.links[cluster.Link{From: from, To: to}]; l != nil {
		return l
	}
	l := &link{random: n.random[cluster.Link{From: from, To: to}]}
	if from != to {
		n.meterClients(l)
	}
	return l
}

// dial connects a node, or cluster.Clients, or with an empty name who is past all links, to
// an address. It takes as long as the first two packets of TCP, or until ctx ends.
func (n *network) dial(ctx context.Context, from cluster.Node, address string) (net.Conn, error) {
	near, err := n.handshake(ctx, from, address, func(far *conn) bool {
		n.mu.Lock()
		listener := n.listeners[address]
		n.mu.Unlock()
		if listener != nil {
			far.greet()
			listener.offer(far)
		}
		return listener != nil
	})
	if err != nil {
		return nil, err
	}
	return near, nil
}

// handshake is dial with a custom listener. When the request arrives, it calls accept, which must
// greet on the far end or return false.
func (n *network) handshake(ctx context.Context, from cluster.Node, address string, accept func(far *conn) bool) (*conn, error) {
	to, _, _ := strings.Cut(address, ":")
	there, back := n.way(from, to), n.way(to, from)
	near, far := connect(addr(from), addr(address), there, back)
	near.greet()
	err := far.awaitGreeting(ctx)
	if err != nil || there.refuses() || back.refuses() || !accept(far) {
		far.abort()
	}
	if err == nil {
		err = near.awaitGreeting(ctx)
	}
	if err == nil {
		return near, nil
	}
	near.abort()
	if err = syscall.ECONNREFUSED; ctx.Err() != nil {
		err = fmt.Errorf("%w: %w", syscall.ETIMEDOUT, context.Cause(ctx))
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: addr(address), Err: err}
}

// greet sends what the other end awaits first. If it cannot, that one sees why.
func (c *conn) greet() { _, _ = c.Write([]byte{0}) }

func (c *conn) awaitGreeting(ctx context.Context) error {
	stop := context.AfterFunc(ctx, func() { c.SetReadDeadline(time.Unix(1, 0)) })
	_, err := c.Read(make([]byte, 1))
	if !stop() && err == nil {
		err = ctx.Err()
	}
	return err
}

// A host is one life of a node, as the network sees it. It implements cluster.Network.
type host struct {
	network *network
	name    cluster.Node

	mu        sync.Mutex
	gone      bool
	conns     []*conn
	listeners []*listener
}

func (n *network) join(name cluster.Node) *host {
	return &host{network: n, name: name}
}

// Listen implements cluster.Network.
func (h *host) Listen(address string) (net.Listener, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	var err error
	switch owner, _, _ := strings.Cut(address, ":"); {
	case h.gone:
		err = net.ErrClosed
	case owner != h.name:
		err = syscall.EADDRNOTAVAIL
	case h.network.listeners[address] != nil:
		err = syscall.EADDRINUSE
	}
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Addr: addr(address), Err: err}
	}
	l := &listener{host: h, address: address, calls: make(chan *conn, backlog), closed: make(chan struct{})}
	h.network.listeners[address] = l
	h.listeners = append(h.listeners, l)
	return l, nil
}

// Dial implements cluster.Network.
func (h *host) Dial(ctx context.Context, address string) (net.Conn, error) {
	h.mu.Lock()
	gone := h.gone
	h.mu.Unlock()
	if gone {
		time.Sleep(mostHop) // else who tries for ever keeps time from passing
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: addr(address), Err: net.ErrClosed}
	}
	c, err := h.network.dial(ctx, h.name, address)
	if err != nil {
		return nil, err
	}
	if !h.own(c.(*conn)) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: addr(address), Err: net.ErrClosed}
	}
	return c, nil
}

// own has the connection reset when the host leaves. False means that it has left, and that
// the connection is reset.
func (h *host) own(c *conn) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.gone {
		c.abort()
		return false
	}
	h.conns = append(h.conns, c)
	c.owner = h
	return true
}

func (h *host) disown(c *conn) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if i := slices.Index(h.conns, c); i >= 0 {
		h.conns = slices.Delete(h.conns, i, i+1)
	}
}

// leave resets every connection, and has new ones refused.
func (h *host) leave() {
	h.mu.Lock()
	h.gone = true
	conns, listeners := h.conns, h.listeners
	h.conns, h.listeners = nil, nil
	h.mu.Unlock()
	for _, l := range listeners {
		l.Close()
	}
	for _, c := range conns {
		c.abort()
	}
}

// A listener implements net.Listener.
type listener struct {
	host    *host
	address string
	calls   chan *conn
	once    sync.Once
	closed  chan struct{}
}

// offer hands a connection to who accepts, or resets it if nobody will.
func (l *listener) offer(c *conn) {
	if !l.host.own(c) {
		return
	}
	select {
	case <-l.closed:
	default:
		select {
		case l.calls <- c:
			return
		default: // the backlog is full
		}
	}
	c.abort()
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case <-l.closed:
	default:
		select {
		case c := <-l.calls:
			return c, nil
		case <-l.closed:
		}
	}
	return nil, &net.OpError{Op: "accept", Net: "tcp", Addr: l.Addr(), Err: net.ErrClosed}
}

func (l *listener) Close() error {
	l.once.Do(func() {
		close(l.closed)
		l.host.network.mu.Lock()
		delete(l.host.network.listeners, l.address)
		l.host.network.mu.Unlock()
		for range len(l.calls) {
			(<-l.calls).abort()
		}
	})
	return nil
}

func (l *listener) Addr() net.Addr { return addr(l.address) }

// An addr is a name and a port.
type addr string

func (addr) Network() string  { return "tcp" }
func (a addr) String() string { return string(a) }
