package lifecycle

import (
	"context"
	"net"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/env"
)

// A Directory lists a cluster's nodes and their addresses on this machine's network. A world's
// cluster embeds it.
type Directory struct {
	Names  []cluster.Node
	Roles  map[cluster.Node]string
	Direct func(name cluster.Node, port string) string // bypasses all links; the main port has no name
	Front  map[cluster.Node]map[string]string          // where clients reach ports; nil if they use Direct
}

// Nodes implements cluster.Cluster.
func (d *Directory) Nodes() []cluster.Node { return slices.Clone(d.Names) }

// Role implements cluster.Cluster.
func (d *Directory) Role(name cluster.Node) string { return d.Roles[name] }

// Address implements cluster.Cluster.
func (d *Directory) Address(name cluster.Node) string { return d.Direct(name, "") }

// PortAddress implements cluster.Cluster.
func (d *Directory) PortAddress(name cluster.Node, port string) string { return d.Direct(name, port) }

// ClientAddress implements cluster.Cluster.
func (d *Directory) ClientAddress(name cluster.Node, port string) string {
	if d.Front == nil {
		return d.Direct(name, port)
	}
	return d.Front[name][port]
}

// Dial implements cluster.Cluster.
func (*Directory) Dial(ctx context.Context, address string) (net.Conn, error) {
	return env.Dial(ctx, address)
}
