package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/holds"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

// backlog bounds the connections that wait to be accepted.
const backlog = 1024

// A network is links, and who listens.
type network struct {
	links map[cluster.Link]*link
	// healthy has the links that link faults cannot change: from a host to itself, those of companions, and those of clients that
	// bypass the others.
	healthy map[cluster.Link]*link
	hosts   []cluster.Node // the nodes, their companions, cluster.Clients, and "" for the clients that bypass the links
	storms  stormDetector
	holds   holds.List[link, conn]

	inspection *inspect.Session // may be nil
	onPacket   func()           // likewise

	mu        sync.Mutex
	listeners map[string]*listener // by address
}

func newNetwork(nodes, companions []cluster.Node, clientLinks bool) *network {
	n := &network{
		links: linksOf(nodes, clientLinks), healthy: map[cluster.Link]*link{},
		hosts: slices.Concat([]cluster.Node{"", cluster.Clients}, nodes, companions), listeners: map[string]*listener{},
	}
	for _, from := range n.hosts {
		for _, to := range n.hosts {
			if way := (cluster.Link{From: from, To: to}); n.links[way] == nil {
				if n.healthy[way] = new(link); from != to {
					n.meterClients(n.healthy[way])
				}
			}
		}
	}
	return n
}

// way returns the link between two hosts. An unknown host gets one that nobody else crosses.
func (n *network) way(from, to cluster.Node) *link {
	way := cluster.Link{From: from, To: to}
	if l := cmp.Or(n.links[way], n.healthy[way]); l != nil {
		return l
	}
	return new(link)
}

// dial connects a node, or cluster.Clients, or with an empty name who is past all links, to
// an address. It takes as long as the first two packets of TCP, or until ctx ends.
func (n *network) dial(ctx context.Context, from cluster.Node, address string) (net.Conn, error) {
	near, err := n.handshake(ctx, from, address, func(far *conn) bool {
		n.mu.Lock()
		listener := n.listeners[address]
		n.mu.Unlock()
		if listener != nil {
			far.setTimeouts(goTimeouts)
			far.greet()
			listener.offer(far)
		}
		return listener != nil
	})
	if err != nil {
		return nil, err
	}
	near.setTimeouts(goTimeouts)
	return near, nil
}

// handshake is dial with a custom listener. When the request arrives, it calls accept, which must
// greet on the far end or return false.
func (n *network) handshake(ctx context.Context, from cluster.Node, address string, accept func(far *conn) bool) (*conn, error) {
	to, _, _ := strings.Cut(address, ":")
	there, back := n.way(from, to), n.way(to, from)
	near, far := connect(addr(from), addr(address), there, back)
	near.trace, far.trace = n.inspection.Connect(cmp.Or(from, cluster.Clients), to)
	near.network, far.network = n, n
	near.setOpening(true)
	ctx, cancel := context.WithTimeout(ctx, openingLimit)
	defer cancel()
	near.greet()
	err := far.awaitGreeting(ctx)
	if err != nil || near.out.refuses() || far.out.refuses() || !accept(far) {
		far.abort()
	}
	if err == nil {
		err = near.awaitGreeting(ctx)
	}
	if err == nil {
		near.setOpening(false)
		return near, nil
	}
	near.abort()
	switch {
	case ctx.Err() != nil:
		err = abandonedDial{fmt.Errorf("%w: %w", syscall.ETIMEDOUT, context.Cause(ctx)), ctx.Err()}
	case errors.Is(err, syscall.ETIMEDOUT):
		err = syscall.ETIMEDOUT
	default:
		err = syscall.ECONNREFUSED
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: addr(address), Err: err}
}

// greet sends what the other end awaits first. If it cannot, that one sees why.
func (c *conn) greet() {
	c.mu.Lock()
	c.unborn = false
	c.mu.Unlock()
	_, _ = c.Write([]byte{0})
}

// setOpening marks the beginning and the end of the handshake that this end has begun.
func (c *conn) setOpening(opening bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.opening, c.other.opening, c.other.unborn = opening, opening, opening
	if !opening { // each has answered the other
		c.unacked, c.other.unacked = never, never
		c.predict()
	}
}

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

// own has the connection closed when the host leaves. False means that it has left, and that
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

// leave closes every connection, as the kernel does for a process that ends, and has new ones refused.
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
		c.Close()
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

// An abandonedDial is the error of a dial whose context has ended. As in package net, a deadline makes it a timeout.
type abandonedDial struct {
	error
	contextErr error
}

func (e abandonedDial) Unwrap() error { return e.error }
func (e abandonedDial) Timeout() bool { return errors.Is(e.contextErr, context.DeadlineExceeded) }
