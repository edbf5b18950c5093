// Package proxy has connections of TCP obey directed links that can be cut, slow and
// late. Worlds use it where the kernel offers nothing better.
//
// Each direction of a connection obeys the link that its bytes travel; package process
// describes what that does to them. When this process ends, so do all connections, and
// nothing is left.
package proxy

import (
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/holds"
)

// ErrNoLoss is why a link cannot have a condition.
var ErrNoLoss = errors.New("a TCP proxy cannot drop packets; it can only cut, delay or throttle a link")

// A Network is links, and the proxies that lead over them. All of it is connected before
// anything else is done.
type Network struct {
	links   map[cluster.Link]*link
	proxies []*proxy

	holds    holds.List[link, connection]
	setting  sync.Mutex // serializes changes of conditions
	supplies sync.Map   // the *Power of each node
}

// NewNetwork returns one without links.
func NewNetwork() *Network { return &Network{links: map[cluster.Link]*link{}} }

// Connect returns a new address on loopback, at which link.From, and nobody else, is to
// reach the destination. Answers come back over the opposite link.
func (n *Network) Connect(way cluster.Link, destination string) (address string, err error) {
	there, back := n.link(way), n.link(way.Opposite())
	return n.open(destination, func(*net.TCPConn) (*link, *link, bool) { return there, back, true })
}

// ConnectBy is Connect for who is told apart by the connection: caller returns the link
// that it crosses. If there is no such link, it crosses none. False means that nobody can
// tell, and that the connection must not be.
func (n *Network) ConnectBy(caller func(source *net.TCPConn) (way cluster.Link, known bool), destination string) (address string, err error) {
	return n.open(destination, func(source *net.TCPConn) (*link, *link, bool) {
		way, known := caller(source)
		there, back := n.links[way], n.links[way.Opposite()]
		if there == nil || back == nil {
			there, back = n.linkFrom(way.From), n.linkFrom(way.To)
		}
		return there, back, known
	})
}

// Front connects Clients to every port of every node, whose main port has no name. It
// returns the addresses, by node and port.
func (n *Network) Front(nodes []cluster.Node, ports []string, destination func(node cluster.Node, port string) string) (map[cluster.Node]map[string]string, error) {
	front := map[cluster.Node]map[string]string{}
	for _, node := range nodes {
		front[node] = map[string]string{}
		for _, port := range append([]string{""}, ports...) {
			address, err := n.Connect(cluster.Link{From: cluster.Clients, To: node}, destination(node, port))
			if err != nil {
				return nil, fmt.Errorf("client link to %s: %w", node, err)
			}
			front[node][port] = address
		}
	}
	return front, nil
}

func (n *Network) open(destination string, route route) (address string, err error) {
	p := newProxy(destination, route)
	listener, err := p.listen("127.0.0.1:0")
	if err != nil {
		return "", err
	}
	n.proxies = append(n.proxies, p)
	return listener.Addr().String(), nil
}

// link returns the link, which it makes if there is none.
func (n *Network) link(way cluster.Link) *link {
	if n.links[way] == nil {
		n.links[way] = n.linkFrom(way.From)
	}
	return n.links[way]
}

// linkFrom returns a new link that depends on the sender's power.
func (n *Network) linkFrom(sender cluster.Node) *link {
	l := newLink()
	l.sender, l.holds = n.Power(sender), &n.holds
	return l
}

// Has returns whether there is such a link.
func (n *Network) Has(way cluster.Link) bool { return n.links[way] != nil }

// Used returns whether a connection has used the link, in either direction.
func (n *Network) Used(way cluster.Link) bool { return n.links[way].packets.Load() > 0 }

// Condition returns what Set has given to the link.
func (n *Network) Condition(way cluster.Link) cluster.Condition {
	return n.links[way].current.Load().Condition
}

// Set gives each of the links, which there are, that condition: see
// cluster.Injector.SetLinks. An error means that none was changed.
func (n *Network) Set(links []cluster.Link, condition cluster.Condition) error {
	return n.change(links, condition, func(way cluster.Link) { n.links[way].set(condition) })
}

// SetPort is like Set for the connections to one port. Listens returns the address at which a node serves that.
func SetPort(n *Network, links []cluster.Link, listens func(cluster.Node) string, condition cluster.Condition) error {
	return n.change(links, condition, func(way cluster.Link) {
		n.links[way].replace(n.Condition(way), []string{listens(way.From), listens(way.To)}, condition)
	})
}

func (n *Network) change(links []cluster.Link, condition cluster.Condition, set func(cluster.Link)) error {
	n.setting.Lock()
	defer n.setting.Unlock()
	if err := condition.Validate(); err != nil {
		return err
	}
	if condition.Loss != 0 || condition.Reorder != 0 || condition.Duplicate != 0 || condition.Corrupt != 0 {
		return fmt.Errorf("%w: %w", ErrNoLoss, errors.ErrUnsupported)
	}
	for _, which := range links {
		set(which)
	}
	for _, p := range n.proxies {
		p.reset((*connection).isReset)
	}
	return nil
}

// Close resets all connections, and returns when no trace of them is left.
func (n *Network) Close() {
	for _, p := range n.proxies {
		p.stop()
	}
	for _, p := range n.proxies {
		p.wait()
	}
}
