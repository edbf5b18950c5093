package proxy

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Power is the power supply of one node, as its links see it.
type Power struct {
	mu      sync.Mutex // serializes Cut and Restore
	current atomic.Pointer[boot]
}

// A boot lasts until the power is cut. Each end of a connection belongs to one boot.
type boot struct {
	lost     atomic.Bool
	restored chan struct{} // closed when the next boot has begun
}

func newPower() *Power {
	p := new(Power)
	p.current.Store(&boot{restored: make(chan struct{})})
	return p
}

// Power returns the power supply of a node.
func (n *Network) Power(node cluster.Node) *Power {
	p, _ := n.supplies.LoadOrStore(node, newPower())
	return p.(*Power)
}

// Cut makes the node's connections half-open: nothing more that the node sent is delivered, not even its
// FIN or reset. New connections to it are held. The node notices nothing, and the caller must kill it.
func (p *Power) Cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.current.Load().lost.Store(true)
}

// Restore undoes Cut. An old connection is reset once its peer has sent something since the Cut.
func (p *Power) Restore() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if old := p.current.Load(); old.lost.Load() {
		p.current.Store(&boot{restored: make(chan struct{})})
		close(old.restored)
	}
}

// IsCut reports whether the node is without power.
func (p *Power) IsCut() bool { return p.current.Load().lost.Load() }

// awaitPower returns the destination's boot once it has power, or false if the source gives up first.
func (c *connection) awaitPower(over <-chan struct{}) (*boot, bool) {
	for {
		b := c.back.link.sender.current.Load()
		if !b.lost.Load() {
			return b, true
		}
		if !c.await(over, b.restored, nil) {
			return nil, false
		}
	}
}

var errHalfOpen = errors.New("an end of the connection has lost power")

// isHalfOpen reports whether either end has lost power since the connection was made.
func (c *connection) isHalfOpen() bool { return c.there.boot.lost.Load() || c.back.boot.lost.Load() }

// halfOpen handles a chunk of direction d after either end has lost power. It ends the direction.
func (c *connection) halfOpen(d direction, next chunk, opposite direction) {
	if d.boot.lost.Load() {
		d.queue.close()
		if opposite.boot.lost.Load() {
			c.shut(true)
		}
		return
	}
	if next.end != reset {
		select {
		case <-opposite.boot.restored:
		case <-c.ctx.Done():
		}
		// The chunk must reach the restarted node, and that node's reset must come back.
		d.link.admit(c.ctx, next.due, 0)
		opposite.link.admit(c.ctx, opposite.link.due(), 0)
	}
	c.shut(true)
}
