package proxy

import (
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// Usage returns the traffic of each link so far. A connection, a read from a socket and the
// reset of a connection by a cut each count as one packet.
func (n *Network) Usage() map[cluster.Link]worlds.Usage {
	usage := make(map[cluster.Link]worlds.Usage, len(n.links))
	for way, l := range n.links {
		faulted := l.faulted.Load() // first, so that it cannot exceed the total
		usage[way] = worlds.Usage{Total: l.packets.Load(), Faulted: faulted}
	}
	return usage
}

// count records one packet.
func (l path) count() {
	l.packets.Add(1)
	if l.state().Condition != (cluster.Condition{}) {
		l.faulted.Add(1)
	}
}

// count records one packet in each direction, for the start or the reset of a connection.
func (c *connection) count() {
	c.there.link.count()
	c.back.link.count()
}
