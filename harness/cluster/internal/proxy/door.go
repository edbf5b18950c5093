package proxy

import (
	"context"
	"errors"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/tcpprobe"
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
	probe   Probe
	power   *Power // the destination's

	mu      sync.Mutex
	waiting bool               // Open was called, and the door is still closed
	forget  context.CancelFunc // ends the goroutine of Open
}

// A Probe returns nil if a door's destination accepts connections, and ECONNREFUSED if it refuses them.
type Probe func(context.Context) error

// Door returns a closed door at the address, which must be the caller's own.
func (n *Network) Door(way cluster.Link, address, destination string) *Door {
	there, back := n.link(way), n.link(way.Opposite())
	p := newProxy(destination, func(*net.TCPConn) (*link, *link, bool) { return there, back, true })
	n.proxies = append(n.proxies, p)
	probe := func(ctx context.Context) error { return tcpprobe.Probe(ctx, net.Dialer{}, "tcp4", destination) }
	return &Door{proxy: p, address: address, probe: probe, power: back.sender, forget: func() {}}
}

// Through makes the door reach its destination with connect, and check whether that accepts connections
// with probe. It must be called before Open.
func (d *Door) Through(connect Dialer, probe Probe) *Door {
	d.proxy.connect, d.probe = connect, probe
	return d
}

// Open opens a closed door as soon as the destination accepts connections. Until Close, the door
// also closes and opens again if the destination stops listening for a while.
func (d *Door) Open() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.forget()
	d.waiting = true
	var ctx context.Context
	ctx, d.forget = context.WithCancel(d.proxy.ctx)
	d.proxy.group.Go(func() {
		for ctx.Err() == nil {
			d.awaitListener(ctx)
			d.awaitRefusal(ctx)
		}
	})
}

// awaitListener returns when the door is open or ctx has ended.
func (d *Door) awaitListener(ctx context.Context) {
	for began := time.Now(); !d.Refresh(ctx); {
		if !concurrently.Sleep(ctx, min(max(knockFirst, time.Since(began)/16), knockLast)) {
			return
		}
	}
}

// awaitRefusal closes the door when the destination refuses connections. It probes only after a dropped
// connection, so that a healthy server sees no extra ones.
func (d *Door) awaitRefusal(ctx context.Context) {
	for {
		select {
		case <-d.proxy.dropped:
		case <-ctx.Done():
			return
		}
		if errors.Is(d.probe(ctx), syscall.ECONNREFUSED) && !d.power.IsCut() {
			break
		}
		concurrently.Sleep(ctx, knockLast)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if ctx.Err() == nil {
		d.waiting = true
		d.proxy.refuse()
	}
}

// Refresh opens a waiting door if the destination accepts connections. It returns false if the door still waits.
func (d *Door) Refresh(ctx context.Context) bool {
	if d.isWaiting() && d.probe(ctx) == nil && ctx.Err() == nil {
		d.Reached()
	}
	return !d.isWaiting()
}

func (d *Door) isWaiting() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.waiting
}

// Reached reports that the destination has accepted a connection, so that Open need not wait any longer.
func (d *Door) Reached() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.waiting {
		_, err := d.proxy.listen(d.address)
		d.waiting = err != nil
	}
}

// Close has who comes refused. Connections that are there go on.
func (d *Door) Close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.forget()
	d.waiting = false
	d.proxy.refuse()
}
