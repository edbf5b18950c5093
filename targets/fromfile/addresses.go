package fromfile

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// An endpoint is a port of a node.
type endpoint struct {
	node cluster.Node
	port string // empty for the main port
}

// clientAddress returns the address at which the harness reaches the endpoint.
func (e endpoint) clientAddress(c cluster.Cluster) string {
	if e.port == "" {
		return c.Address(e.node)
	}
	return c.PortAddress(e.node, e.port)
}

// placeOf returns the node's place in the current cluster. It is empty in an attached cluster.
func (s *system) placeOf(node cluster.Node) cluster.Place {
	stored, _ := s.places.Load(node)
	p, _ := stored.(cluster.Place)
	return p
}

// locate returns the endpoint that nodes or clients know by the address.
func (s *system) locate(c cluster.Cluster, address string) (endpoint, bool) {
	host, number, err := net.SplitHostPort(address)
	if err != nil {
		return endpoint{}, false
	}
	if host == "localhost" {
		address = net.JoinHostPort("127.0.0.1", number)
	}
	nodes := c.Nodes()
	for _, node := range nodes {
		p := s.placeOf(node)
		named := slices.Contains(s.hostNames(node), host)
		for _, port := range slices.Concat([]string{""}, s.Ports) {
			at, listen := endpoint{node, port}, p.Listen
			if port != "" {
				listen = p.Ports[port].Listen
			}
			_, listenNumber, _ := net.SplitHostPort(listen)
			known := append(s.published(node, listenNumber), listen, p.Ports[port].Public, at.clientAddress(c))
			if slices.Contains(known, address) || named && number == listenNumber {
				return at, true
			}
		}
		for peer, route := range p.Peers {
			if address == route && slices.Contains(nodes, peer) {
				return endpoint{node: peer}, true
			}
		}
	}
	return endpoint{}, false
}

// hostNames returns the names by which other nodes may know the node.
func (s *system) hostNames(node cluster.Node) []string {
	names := []string{node}
	if s.project != nil {
		service := s.project.Services.Names[node]
		host := s.project.Services.Hosts[node]
		names = append(append(names, service, host.Name), host.Aliases...)
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

// published returns the loopback addresses at which a Compose file publishes a port of the node.
func (s *system) published(node cluster.Node, port string) (addresses []string) {
	if s.project == nil {
		return nil
	}
	return xslices.FilterMap(s.project.Services.Hosts[node].Published, func(p cluster.PublishedPort) (string, bool) {
		return net.JoinHostPort("127.0.0.1", strconv.Itoa(p.Host)), strconv.Itoa(p.Node) == port
	})
}

// isolated reports whether the nodes have a network of their own, whose addresses mean nothing on the host.
func (s *system) isolated() bool {
	listen := s.placeOf("n1").Listen
	return listen != "" && !isLoopback(listen)
}

func isLoopback(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	ip, _ := netip.ParseAddr(host)
	return host == "localhost" || ip.IsLoopback()
}

// dial is c.Dial, except that it reaches an address of the nodes' own network through the node's
// client address.
func (s *system) dial(ctx context.Context, c cluster.Cluster, address string) (net.Conn, error) {
	if s.isolated() && !isLoopback(address) {
		if at, ok := s.locate(c, address); ok {
			address = at.clientAddress(c)
		}
	}
	return c.Dial(ctx, address)
}

// redirect returns the client address of the node that a redirect names.
func (s *system) redirect(c cluster.Cluster, address string) (string, error) {
	at, ok := s.locate(c, address)
	if !ok {
		return "", fmt.Errorf("redirected to %.100q, which is not the address of a node", address)
	}
	return at.clientAddress(c), nil
}

// reach returns the question for the node that a follow step has named by its name or an address.
func (s *system) reach(c cluster.Cluster, from question, where string) (question, error) {
	at, ok := endpoint{node: s.nodeAt(where)}, true
	if !slices.Contains(c.Nodes(), at.node) {
		at, ok = s.locate(c, where)
	}
	if !ok {
		if _, _, err := net.SplitHostPort(where); err == nil && s.isolated() && !isLoopback(where) {
			return from, fmt.Errorf("%.100q is not the address of a node", where)
		}
		from.Address = where
		return from, nil
	}
	there := s.question(c, at.node)
	from.Node, from.Address, from.Ports, from.place = at.node, at.clientAddress(c), there.Ports, there.place
	return from, nil
}

// members returns the place of the step's node, without the nodes that may join later.
func (q question) members() place {
	p := q.place
	p.onlyMembers()
	return p
}

// Peers returns the address at which the step's node reaches each member.
func (q question) Peers() map[cluster.Node]string { return q.members().Peers }

// Public returns the advertised addresses of the extra ports, by node and then by port.
func (q question) Public() map[cluster.Node]map[string]string { return q.members().Public }

// At returns each member's advertised address for an extra port.
func (q question) At(port string) (map[cluster.Node]string, error) { return q.members().At(port) }

// IP returns the node's own address.
func (q question) IP() (string, error) { return q.place.IP() }

// Data returns the node's data directory.
func (q question) Data() string { return q.place.Data }

// maxRedirects limits the redirects that one step follows.
const maxRedirects = 5

// cutCredentials splits user:secret@host:port after the @.
func cutCredentials(address string) (credentials, hostPort string) {
	host := strings.LastIndexByte(address, '@') + 1
	return address[:host], address[host:]
}
