// Package listening finds out whether nodes accept connections.
package listening

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Probe limits each step of a test for whether a port is open.
const Probe = 250 * time.Millisecond

// OnAny reports whether the node listens on its main port or one of the named ones.
func OnAny(ctx context.Context, c cluster.Cluster, node cluster.Node, named []string) bool {
	return listens(ctx, c, c.Address(node)) ||
		slices.ContainsFunc(named, func(port string) bool { return listens(ctx, c, c.PortAddress(node, port)) })
}

// listens reports whether a server keeps a connection to the address open. Accepting it is not
// enough: a port forwarder accepts a connection, and closes it if nothing listens behind it.
func listens(ctx context.Context, c cluster.Cluster, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, Probe)
	defer cancel()
	conn, err := c.Dial(ctx, address)
	if err != nil {
		_, refused := errors.AsType[*net.OpError](err)
		return !refused
	}
	defer conn.Close()
	if err := conn.SetReadDeadline(time.Now().Add(Probe)); err != nil {
		return false
	}
	_, err = conn.Read(make([]byte, 1))
	return err == nil || errors.Is(err, os.ErrDeadlineExceeded)
}

// OfUnserved returns the value of [history.Event.Listening] for the unserved nodes. It distinguishes a
// node that rejects requests from one that accepts no connections. A node may leave some of its ports
// unused, so only those count that are open on all serving nodes of its role.
func OfUnserved(ctx context.Context, c cluster.Cluster, unserved []cluster.Node, named []string) map[cluster.Node]bool {
	closed := func(node cluster.Node, port string) bool {
		if port == "" {
			return !listens(ctx, c, c.Address(node))
		}
		return !listens(ctx, c, c.PortAddress(node, port))
	}
	open := map[cluster.Node]bool{}
	for _, node := range unserved {
		peers := xslices.Filter(c.Nodes(), func(peer cluster.Node) bool { return c.Role(peer) == c.Role(node) && !slices.Contains(unserved, peer) })
		if c.State(node) != cluster.Running || !canDial(ctx, c, node) {
			continue
		}
		if len(peers) == 0 {
			open[node] = OnAny(ctx, c, node, named)
			continue
		}
		used := xslices.Filter(append([]string{""}, named...), func(port string) bool {
			return !slices.ContainsFunc(peers, func(peer cluster.Node) bool { return closed(peer, port) })
		})
		if len(used) > 0 {
			open[node] = !slices.ContainsFunc(used, func(port string) bool { return closed(node, port) })
		}
	}
	return open
}

// canDial reports whether the world supports connections to the node.
func canDial(ctx context.Context, c cluster.Cluster, node cluster.Node) bool {
	ctx, cancel := context.WithTimeout(ctx, Probe)
	defer cancel()
	conn, err := c.Dial(ctx, c.Address(node))
	if err == nil {
		_ = conn.Close() // nothing was sent
	}
	return !errors.Is(err, errors.ErrUnsupported)
}

// ClosedAdvice returns advice for a simulated cluster that has not become ready, if one of the ports is closed on all of
// its running nodes. Each node has its own address there, so a server that only works on one machine fails that way.
func ClosedAdvice(ctx context.Context, c cluster.Cluster, named []string, advice func(port string) string) string {
	nodes := xslices.Filter(c.Nodes(), func(node cluster.Node) bool { return c.State(node) == cluster.Running })
	for _, port := range append([]string{""}, named...) {
		address := c.Address
		if port != "" {
			address = func(node cluster.Node) string { return c.PortAddress(node, port) }
		}
		if len(nodes) > 0 && !slices.ContainsFunc(nodes, func(node cluster.Node) bool { return listens(ctx, c, address(node)) }) {
			return fmt.Sprintf("; no node accepts TCP connections on its %s port, such as %s: %s", cmp.Or(port, "main"), address(nodes[0]), advice(port))
		}
	}
	return ""
}
