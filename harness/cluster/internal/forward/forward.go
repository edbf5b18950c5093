// Package forward gives loopback addresses to the ports of containers and pods.
//
// Whatever publishes such a port accepts a connection before it knows whether the node will, and then can only
// close it. The client must assume that its request was applied. The addresses of this package refuse
// connections while the node does, as the port of a local process would.
//
// The probe for whether a node listens never completes its handshake, because servers such as Galera take the first
// connection for their peer.
package forward

import (
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/localport"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/internal/node/env"
)

// A Port is a published port of a node.
type Port struct {
	Node      cluster.Node
	Published string
	// Current, if not nil, returns where the port is published now.
	Current func() string
	// Refuses reports whether the node is known to refuse connections to the port.
	Refuses func(context.Context) bool
}

func (p Port) dial(ctx context.Context, published string) (net.Conn, error) {
	if p.Current != nil {
		published = p.Current()
	}
	return env.Dial(ctx, published)
}

// A Table holds the addresses of one cluster. They must all be added, by one goroutine, before a node starts.
type Table struct {
	direct, clients *proxy.Network
	byNode          map[cluster.Node][]*proxy.Door
	byAddress       map[string]*proxy.Door
	byPublished     map[string][]*proxy.Door
	reservations    []io.Closer
}

// NewTable returns an empty table, whose addresses for clients cross the links of that network.
func NewTable(clients *proxy.Network) *Table {
	return &Table{
		direct:      proxy.NewNetwork(),
		clients:     clients,
		byNode:      map[cluster.Node][]*proxy.Door{},
		byAddress:   map[string]*proxy.Door{},
		byPublished: map[string][]*proxy.Door{},
	}
}

// Addresses holds an address for each node and port name. The main port's name is empty.
type Addresses map[cluster.Node]map[string]string

// Of returns the address of a port, or "".
func (a Addresses) Of(node cluster.Node, port string) string { return a[node][port] }

// AddAll forwards the ports of every node. The direct addresses bypass all links. Those in front cross the
// links of clients, and are nil unless the spec has such faults.
func (t *Table) AddAll(spec cluster.Spec, find func(node cluster.Node, name string) Port) (direct, front Addresses, err error) {
	direct, err = t.addAll(t.direct, spec, find)
	if err == nil && slices.Contains(spec.Faults, cluster.ClientFault) {
		front, err = t.addAll(t.clients, spec, find)
	}
	return direct, front, err
}

func (t *Table) addAll(network *proxy.Network, spec cluster.Spec, find func(cluster.Node, string) Port) (Addresses, error) {
	all := Addresses{}
	byPublished := map[string]string{} // A port may have several names.
	for _, node := range spec.Nodes {
		all[node] = map[string]string{}
		for _, name := range append([]string{""}, spec.Ports...) {
			port := find(node, name)
			if port.Published != "" && byPublished[port.Published] == "" {
				address, reservation, err := localport.Reserve()
				if err != nil {
					return nil, fmt.Errorf("forward a port of %s: %w", node, err)
				}
				t.add(network, port, address, reservation)
				byPublished[port.Published] = address
			}
			all[node][name] = byPublished[port.Published]
		}
	}
	return all, nil
}

// AddFixed forwards the given loopback port over the links of clients.
func (t *Table) AddFixed(number int, port Port) error {
	reservation, err := localport.Claim(number)
	if err != nil {
		return err
	}
	t.add(t.clients, port, fmt.Sprintf("127.0.0.1:%d", number), reservation)
	return nil
}

func (t *Table) add(network *proxy.Network, port Port, address string, reservation io.Closer) {
	link := cluster.Link{From: cluster.Clients, To: port.Node}
	probe := func(ctx context.Context) error { return t.probe(ctx, port) }
	door := network.Door(link, address, port.Published).Through(port.dial, probe)
	t.byPublished[port.Published] = append(t.byPublished[port.Published], door)
	t.byNode[port.Node] = append(t.byNode[port.Node], door)
	t.byAddress[address] = door
	t.reservations = append(t.reservations, reservation)
}

// probe opens all addresses of a port together, so that clients are not refused after the harness has found the node ready.
func (t *Table) probe(ctx context.Context, port Port) error {
	if port.Refuses(ctx) {
		return syscall.ECONNREFUSED
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	for _, door := range slices.Backward(t.byPublished[port.Published]) { // the direct one last
		door.Reached()
	}
	return nil
}

// Accept makes each address of a node that has started accept connections while the node does.
func (t *Table) Accept(node cluster.Node) {
	for _, door := range t.byNode[node] {
		door.Open()
	}
}

// Refresh opens the addresses of the ports on which the node listens now. Accept alone opens them only
// at its next probe, which is too late for a caller that is about to report the node as ready.
func (t *Table) Refresh(ctx context.Context, node cluster.Node) {
	for _, door := range t.byNode[node] {
		door.Refresh(ctx)
	}
}

// Refuse makes the node's addresses refuse new connections until the next Accept.
func (t *Table) Refuse(node cluster.Node) {
	for _, door := range t.byNode[node] {
		door.Close()
	}
}

// Dial implements cluster.Cluster. Unlike a plain dial, it also succeeds if the node has only just begun to listen.
func (t *Table) Dial(ctx context.Context, address string) (net.Conn, error) {
	if door := t.byAddress[address]; door != nil {
		refresh(ctx, door)
	}
	return env.Dial(ctx, address)
}

// refresh leaves half of the time for the dial, so that a slow agent does not turn a refusal into a timeout.
func refresh(ctx context.Context, door *proxy.Door) {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	door.Refresh(ctx)
}

// Close ends all connections, including those of the clients' network, and frees the ports.
func (t *Table) Close() {
	t.direct.Close()
	t.clients.Close()
	for _, reservation := range t.reservations {
		_ = reservation.Close() // It has carried no data.
	}
}
