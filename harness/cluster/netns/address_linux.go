package netns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agents"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/harness/cluster/netns/internal/host"
)

// etcDir has the resolver's files, within the cluster's directory.
const etcDir = ".etc"

// ChangeAddress implements cluster.AddressChanger.
func (c *namespaces) ChangeAddress(ctx context.Context, name cluster.Node) (netip.Addr, error) {
	return agents.Move(ctx, c.nodes, c.machines, name, func(n *node, _ context.Context) error { return c.move(n.machine) })
}

func (c *namespaces) move(m *machine) error {
	to, err := c.spare.Next(c.addresses())
	if err != nil {
		return err
	}
	from := m.ip.Swap(&to)
	move := host.Move{From: *from, To: to, Gateway: hubIP, Neighbors: c.addresses()}
	err = c.hub.Move(move)
	for _, each := range c.machines {
		err = errors.Join(err, each.host.Move(move))
	}
	return errors.Join(err, c.writeHosts())
}

// addresses returns all that are in use.
func (c *namespaces) addresses() []netip.Addr {
	all := []netip.Addr{hubIP}
	for _, m := range c.machines {
		all = append(all, m.IP())
	}
	return all
}

// writeHosts writes /etc/hosts. The file is mounted and may be in use, so it is overwritten in place, at the same length.
func (c *namespaces) writeHosts() error {
	text := []byte("127.0.0.1 localhost\n::1 ip6-localhost\n")
	for _, name := range c.spec.Nodes {
		text = fmt.Appendf(text, "%-15s %s\n", c.machines[name].IP(), strings.Join(c.hostNames(name), " "))
	}
	if own, err := os.Hostname(); err == nil && c.names[own] == nil { // client programs keep it
		text = fmt.Appendln(text, "127.0.0.1", own)
	}
	file, err := os.OpenFile(filepath.Join(c.dir.Path, etcDir, "hosts"), os.O_WRONLY|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	return errors.Join(err, file.Close())
}

// dialer returns a function that connects from a network to an IP address or to a node's host name.
func (c *namespaces) dialer(from *Network) proxy.Dialer {
	return func(ctx context.Context, address string) (net.Conn, error) {
		resolved, err := c.resolve(address)
		if err != nil {
			return nil, err
		}
		return from.host.Dial(ctx, resolved)
	}
}

// prober returns a probe of such an address that bypasses all links.
func (c *namespaces) prober(address string) proxy.Probe {
	return func(ctx context.Context) error {
		resolved, err := c.resolve(address)
		if err != nil {
			return err
		}
		return c.direct.host.Probe(ctx, resolved)
	}
}

// resolve replaces a node's host name with its current IP address.
func (c *namespaces) resolve(address string) (string, error) {
	name, port, err := net.SplitHostPort(address)
	if err != nil {
		return "", &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	ip, err := netip.ParseAddr(name)
	if err != nil {
		m := c.names[strings.ToLower(name)]
		if m == nil {
			return "", &net.OpError{Op: "dial", Net: "tcp", Err: &net.DNSError{Err: "no such node", Name: name, IsNotFound: true}}
		}
		ip = m.IP()
	}
	return net.JoinHostPort(ip.String(), port), nil
}
