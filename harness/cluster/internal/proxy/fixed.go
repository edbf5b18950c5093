package proxy

import (
	"net"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// ConnectAt is like Connect, but listens at the given address.
func (n *Network) ConnectAt(way cluster.Link, address, destination string) error {
	there, back := n.link(way), n.link(way.Opposite())
	p := newProxy(destination, func(*net.TCPConn) (*link, *link, bool) { return there, back, true })
	n.proxies = append(n.proxies, p)
	_, err := p.listen(address)
	return err
}
