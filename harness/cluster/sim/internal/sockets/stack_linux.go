package sockets

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
)

func now() Moment { return time.Now().UnixNano() }

var loopback = netip.MustParseAddr("127.0.0.1")

// clientsNumber is the last byte of the clients' address.
const clientsNumber = 254

// A Stack is the TCP/IP stack of all hosts.
type Stack struct {
	network Network
	hosts   []*host // the nodes, then the clients
	// direct maps the ports at which clients bypass the links to the ports that they stand for.
	direct  map[uint16]uint16
	sockets map[int]*socket // by descriptor; those of dead processes stay, to detect sharing
	opened  int             // descriptors are never reused

	spare   lifecycle.AddressPool
	vacated map[netip.Addr]bool // the former addresses of hosts

	// Used is set once a process has bound an IP socket, or has tried to connect one or to send with it.
	Used bool
}

// A host is a node or the clients. It outlives processes.
type host struct {
	name    cluster.Node
	aliases []string
	address netip.Addr
	unix    map[any]*endpoint // the bound Unix domain sockets, by file or abstractName
	*ports
}

// NewStack returns a stack for the nodes and their clients. A client that connects to a port that is
// a key of direct reaches the corresponding value, regardless of link faults.
func NewStack(network Network, nodes []cluster.Node, direct map[uint16]uint16) *Stack {
	s := &Stack{network: network, direct: direct, sockets: map[int]*socket{}, vacated: map[netip.Addr]bool{}}
	s.spare = lifecycle.AddressPool{First: Address(cluster.MaxNodes + 1), Last: Address(gatewayNumber - 1)}
	for i, name := range nodes {
		s.hosts = append(s.hosts, &host{name: name, address: Address(i + 1), unix: map[any]*endpoint{}, ports: new(ports)})
	}
	s.hosts = append(s.hosts, &host{name: cluster.Clients, address: Address(clientsNumber), unix: map[any]*endpoint{}, ports: new(ports)})
	return s
}

// Lookup returns the address of a host name, or "" if it is unknown. An address is returned as it is.
func (s *Stack) Lookup(name string) string {
	if _, err := netip.ParseAddr(name); err == nil {
		return name
	}
	name = strings.ToLower(strings.TrimSuffix(name, "."))
	if name == "localhost" {
		return loopback.String()
	}
	for _, h := range s.hosts {
		if h.name == name || slices.Contains(h.aliases, name) {
			return h.address.String()
		}
	}
	return ""
}

// AddAlias gives a host another name.
func (s *Stack) AddAlias(name cluster.Node, alias string) {
	if h, alias := s.named(name), strings.ToLower(alias); alias != "" && alias != name && !slices.Contains(h.aliases, alias) {
		h.aliases = append(h.aliases, alias)
	}
}

// ShareLoopback gives all hosts one loopback interface and one set of ports, as the processes of a machine have. A packet
// for a loopback address then crosses the link to the host that has bound its port. It must be called before any socket exists.
func (s *Stack) ShareLoopback() {
	shared := &ports{lastOwners: map[port]*host{}}
	for _, h := range s.hosts {
		h.ports = shared
	}
}

// Listeners returns the addresses at which a host accepts TCP connections.
func (s *Stack) Listeners(name cluster.Node) (all []netip.AddrPort) {
	for _, socket := range s.named(name).bound {
		if socket.listening {
			all = append(all, socket.local)
		}
	}
	return all
}

// Hosts returns the text of /etc/hosts.
func (s *Stack) Hosts() string {
	text := "127.0.0.1 localhost\n"
	for _, h := range s.hosts {
		text += fmt.Sprintln(h.address, strings.Join(append(slices.Clip(h.aliases), h.name), " "))
	}
	return text
}

func (s *Stack) named(name cluster.Node) *host {
	if i := slices.IndexFunc(s.hosts, func(h *host) bool { return h.name == name }); i >= 0 {
		return s.hosts[i]
	}
	return nil
}

// route returns the host that a packet for the address reaches, or nil, and its source address.
func (s *Stack) route(from *host, to netip.Addr) (*host, netip.Addr) {
	if from.isLocal(to) && to != from.address {
		return from, to
	}
	if i := slices.IndexFunc(s.hosts, func(h *host) bool { return h.address == to }); i >= 0 {
		return s.hosts[i], from.address
	}
	return nil, from.address // Servers connect a UDP socket to a public address to learn their own.
}

func (h *host) isLocal(address netip.Addr) bool {
	return address == h.address || address.IsLoopback()
}
