package sim

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/overlay"
)

// A simulation is a cluster.Cluster of goroutines.
type simulation struct {
	spec    cluster.Spec
	network *network
	nodes   map[cluster.Node]*node
	lives   sync.WaitGroup // that have not ended, and calls of Spec.Exited
	closing sync.Once
	failure error
}

// mainPort is the number of each node's main port; the further ones follow.
const mainPort = 7000

// past begins the addresses that lead past all links.
const past = "past-links."

func address(node cluster.Node, port int) string { return fmt.Sprint(node, ":", mainPort+port) }

func build(spec cluster.Spec) (*simulation, error) {
	links := linksOf(spec.Nodes, slices.Contains(spec.Faults, cluster.ClientFault))
	s := &simulation{spec: spec, network: &network{links: links, listeners: map[string]*listener{}}, nodes: map[cluster.Node]*node{}}
	s.network.watchForStorms(spec.Nodes, spec.Stormed)
	peers, public := map[cluster.Node]string{}, map[cluster.Node]map[string]string{}
	for _, name := range spec.Nodes {
		peers[name], public[name] = address(name, 0), map[string]string{}
		for i, port := range spec.Ports {
			public[name][port] = address(name, i+1)
		}
	}
	for i, name := range spec.Nodes {
		place := cluster.Place{World: world{}.Name(), Node: name, Listen: peers[name], Peers: peers, Ports: map[string]cluster.Port{}, Public: public, Roles: maps.Clone(spec.Roles)}
		for port, at := range public[name] {
			place.Ports[port] = cluster.Port{Listen: at, Public: at}
		}
		n := &node{simulation: s, number: i + 1, place: place, disk: newDisk(), state: cluster.Down}
		if overlay.Repeats() { // Otherwise time stops while a goroutine waits for a mutex that is held during a sync.
			n.disk.syncTime = spec.SyncTime
		}
		if _, err := n.program(); err != nil {
			return nil, fmt.Errorf("cannot build the simulated cluster: %s: %w", name, err)
		}
		if err := os.MkdirAll(filepath.Join(spec.Logs, name), 0o777); err != nil {
			return nil, err
		}
		s.nodes[name] = n
	}
	return s, nil
}

func (s *simulation) Nodes() []cluster.Node         { return slices.Clone(s.spec.Nodes) }
func (s *simulation) Role(name cluster.Node) string { return s.spec.Roles[name] }

func (s *simulation) Address(name cluster.Node) string { return past + s.ClientAddress(name, "") }

func (s *simulation) PortAddress(name cluster.Node, port string) string {
	return past + s.ClientAddress(name, port)
}

func (s *simulation) ClientAddress(name cluster.Node, port string) string {
	return address(name, slices.Index(s.spec.Ports, port)+1) // the main port is none of them
}

func (s *simulation) Dial(ctx context.Context, address string) (net.Conn, error) {
	if direct, found := strings.CutPrefix(address, past); found {
		return s.network.dial(ctx, "", direct)
	}
	return s.network.dial(ctx, cluster.Clients, address)
}

func (s *simulation) State(name cluster.Node) cluster.State {
	if n := s.nodes[name]; n != nil {
		return n.currentState()
	}
	return cluster.Down
}

func (s *simulation) act(verb string, name cluster.Node, action func(*node) error) error {
	n := s.nodes[name]
	if n == nil {
		return fmt.Errorf("cannot %s %q: no such node", verb, name)
	}
	if err := action(n); err != nil {
		return fmt.Errorf("cannot %s %s: %w", verb, name, err)
	}
	return nil
}

func (s *simulation) Start(_ context.Context, name cluster.Node) error {
	return s.act("start", name, (*node).start)
}

func (s *simulation) Kill(_ context.Context, name cluster.Node) error {
	return s.act("kill", name, func(n *node) error {
		n.kill()
		return nil
	})
}

func (s *simulation) Pause(_ context.Context, name cluster.Node) error {
	return s.act("pause", name, func(n *node) error { return n.pause(true) })
}

func (s *simulation) Resume(_ context.Context, name cluster.Node) error {
	return s.act("resume", name, func(n *node) error { return n.pause(false) })
}

func (s *simulation) Signal(ctx context.Context, name cluster.Node, process string, _ syscall.Signal) error {
	return fmt.Errorf("%s: cannot signal only %s: %w: %w", name, process, world{}.Supports(ctx, cluster.SignalFault), errors.ErrUnsupported)
}

func (s *simulation) SetLinks(_ context.Context, links []cluster.Link, condition cluster.Condition) error {
	return s.network.set(links, condition)
}

func (s *simulation) SetClock(_ context.Context, name cluster.Node, clock cluster.Clock) error {
	return s.act("set the clock of", name, func(n *node) error { return n.clock.set(clock) })
}

func (s *simulation) HarmDisk(_ context.Context, name cluster.Node, harm cluster.Harm) error {
	return s.act("inject a disk fault on", name, func(n *node) error { return n.harm(harm) })
}

func (s *simulation) Linked() error              { return nil }
func (s *simulation) Means(cluster.Fault) string { return "" }

func (s *simulation) Collect(_ context.Context, name cluster.Node, dir string, patterns ...string) error {
	return s.act("copy the data of", name, func(n *node) error { return n.disk.copyTo(dir, patterns) })
}

// Close returns when every node's Run has returned, unless that takes longer than endBudget.
func (s *simulation) Close() error {
	s.closing.Do(func() {
		for _, name := range s.spec.Nodes {
			s.nodes[name].kill()
		}
		ended := make(chan struct{})
		go func() {
			s.lives.Wait()
			close(ended)
		}()
		bound := time.NewTimer(endBudget)
		defer bound.Stop()
		select {
		case <-ended:
		case <-bound.C:
			s.failure = fmt.Errorf("a node's Run function has not returned %v after the node was killed", endBudget)
		}
	})
	return s.failure
}
