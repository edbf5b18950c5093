package proxy

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// A door that is to be opened asks again and again whether somebody is there: at first after
// knockFirst, then less often, and at last every knockLast, as some ports are never served.
const (
	knockFirst = 2 * time.Millisecond
	knockLast  = 100 * time.Millisecond
)

// A Door is a way over a link that exists only while somebody serves at its end: else who
// comes is refused, and so knows that nothing was done. A proxy that accepts and then finds
// nobody can only reset.
type Door struct {
	proxy   *proxy
	address string
	probe   Dialer

	mu      sync.Mutex
	waiting bool               // Open was called, and the door is still closed
	forget  context.CancelFunc // that it is to be opened
}

// Door returns a closed door at the address, which must be the caller's own.
func (n *Network) Door(way cluster.Link, address, destination string) *Door {
	there, back := n.link(way), n.link(way.Opposite())
	p := newProxy(destination, func(*net.TCPConn) (*link, *link, bool) { return there, back, true })
	n.proxies = append(n.proxies, p)
	return &Door{proxy: p, address: address, probe: dialHost, forget: func() {}}
}

// Via makes the door reach its destination with connect, and check whether that accepts connections
// with probe. It must be called before Open.
func (d *Door) Via(connect, probe Dialer) *Door {
	d.proxy.connect, d.probe = connect, probe
	return d
}

// Open opens a closed door as soon as the destination accepts connections.
func (d *Door) Open() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.forget()
	d.waiting = true
	var ctx context.Context
	ctx, d.forget = context.WithCancel(d.proxy.ctx)
	d.proxy.group.Go(func() {
		for began := time.Now(); !d.knock(ctx); {
			if !concurrently.Sleep(ctx, min(max(knockFirst, time.Since(began)/16), knockLast)) {
				return
			}
		}
	})
}

// knock opens the door if somebody is there. It returns false if that is to be tried again.
func (d *Door) knock(ctx context.Context) bool {
	conn, err := d.probe(ctx, d.proxy.destination)
	if err != nil {
		return false
	}
	conn.Close()
	d.mu.Lock()
	defer d.mu.Unlock()
	return ctx.Err() != nil || d.listen()
}

// Reached reports that the destination has accepted a connection, so that Open need not wait any longer.
func (d *Door) Reached() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.waiting {
		d.listen()
	}
}

// listen opens the door and reports whether that succeeded. The caller holds d.mu.
func (d *Door) listen() bool {
	if _, err := d.proxy.listen(d.address); err != nil {
		return false
	}
	d.waiting = false
	d.forget()
	return true
}

// Close has who comes refused. Connections that are there go on.
func (d *Door) Close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.forget()
	d.waiting = false
	d.proxy.refuse()
}
