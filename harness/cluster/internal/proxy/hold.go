package proxy

import (
	"github.com/rashomon-io/rashomon/harness/cluster/internal/holds"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

// HoldReply implements sites.Holder for a network. What one read of a socket returns counts as a write.
func HoldReply(n *Network, wanted sites.Hold) (release func()) {
	remove := n.holds.Add(wanted, n.links)
	return func() {
		if c := remove(); c != nil {
			c.shut(true)
		}
	}
}

// losesReply reports whether a hold takes a reply that has just been read. If so, it returns when the connection is reset.
func (c *connection) losesReply(size int) bool {
	reply := holds.Write{Size: size, Server: c.back.link.server, Reply: true}
	h := c.back.link.holds.Match(c.back.link.link, c, reply, func(sites.Hold) bool { return true })
	if h == nil {
		return false
	}
	if !h.Cut {
		<-c.ctx.Done() // the release shuts the connection
	}
	c.shut(true)
	return true
}
