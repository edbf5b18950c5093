package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/containerrules"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/node/calendar"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/node/nodekind"
)

// A simulation is a cluster.Cluster of goroutines.
type simulation struct {
	spec    cluster.Spec
	network *network
	nodes   map[cluster.Node]*node  // including the companions
	hosts   []string                // the names of the nodes, and then those of the companions
	startup *containerrules.Startup // nil unless the nodes run images
	system  *system                 // nil if the nodes use Run
	outside outside                 // where packages are built
	bubble  *bubble                 // nil outside of Live
	lives   sync.WaitGroup          // that have not ended, and calls of Spec.Exited
	closing sync.Once
	failure error

	logWrites atomic.Int64 // see LogWrites

	inspection *inspect.Session // may be nil

	calendar  *calendar.Calendar
	postponed time.Duration // how much later than calendar.Default the wall clocks of programs start

	directDistance uint16 // see directPort

	usesRun, contained bool // the nodes use Program.Run; some run images
	onLoopback         bool // see useLoopback

	seedOfStarts uint64
	lastStart    atomic.Int64 // when a function last started
}

// mainPort is the number of each node's main port; the further ones follow.
const mainPort = containerrules.UsualPort

// past begins the addresses that lead past all links.
const past = "past-links."

func address(node cluster.Node, port int) string { return fmt.Sprint(node, ":", mainPort+port) }

func build(spec cluster.Spec, seed uint64, inspection *inspect.Session, outside outside) (*simulation, error) {
	s := &simulation{spec: spec, inspection: inspection, outside: outside, calendar: new(calendar.Calendar), nodes: map[cluster.Node]*node{}}
	for _, place := range placesOf(spec, address) {
		s.addNode(place)
	}
	programs, err := s.identifyPrograms()
	s.network = newNetwork(spec.Nodes, s.hosts[len(spec.Nodes):], slices.Contains(spec.Faults, cluster.ClientFault))
	s.network.inspection = inspection
	s.network.watchForStorms(spec.Nodes, spec.Stormed)
	s.seed(seed)
	for _, name := range s.hosts {
		err = cmp.Or(err, os.MkdirAll(filepath.Join(spec.Logs, name), 0o777))
	}
	if err == nil && !s.usesRun {
		err = s.startSystem(seed, programs)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("cannot build the simulated cluster: %w", err), s.Close())
	}
	return s, nil
}

func (s *simulation) addNode(place cluster.Place) *node {
	n := &node{simulation: s, number: len(s.hosts) + 1, place: place, disk: newDisk(), state: cluster.Down, onCrash: s.spec.Exited}
	for i := range len(s.spec.Ports) + 1 {
		n.ports = append(n.ports, uint16(cmp.Or(s.spec.Services.Port, mainPort)+i))
	}
	if own := s.spec.Services.Hosts[place.Node].Ports[""]; own > 0 {
		n.ports[0] = uint16(own)
	}
	n.disk.traceTo(inspect.Disk{Session: s.inspection, Node: place.Node})
	if overlay.Repeats() { // Otherwise time stops while a goroutine waits for a mutex that is held during a sync.
		n.disk.syncTime = s.spec.SyncTime
	}
	s.nodes[place.Node], s.hosts = n, append(s.hosts, place.Node)
	return n
}

// identifyPrograms finds out what the nodes run. The first decides whether all use Program.Run. If some run images, it
// adds the companions.
func (s *simulation) identifyPrograms() (map[string]cluster.Program, error) {
	programs := map[string]cluster.Program{}
	for i := 0; i < len(s.hosts); i++ {
		name := s.hosts[i]
		n := s.nodes[name]
		program, err := n.program()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		programs[name], n.kind = program, nodekind.Of(program)
		if !n.kind.IsFunction() {
			n.clock.ahead = programsAhead
		}
		if i == 0 {
			s.usesRun = n.kind == nodekind.Run
		}
		n.contained = runsImage(program)
		if n.contained && !s.contained {
			s.contained = true
			for _, name := range slices.Sorted(maps.Keys(s.spec.Services.Companions)) {
				s.addNode(cluster.Place{World: world{}.Name(), Node: name}).companion = true
			}
		}
	}
	if s.usesRun && s.spec.Services.HostNames && slices.Contains(s.spec.Faults, cluster.AddressFault) {
		return nil, errors.New("a simulated Program.Run has no IP address for newip to change; use Program.Main, a Package, or the netns world")
	}
	if len(s.hosts) > cluster.MaxNodes {
		return nil, fmt.Errorf("%d nodes and auxiliary services are too many (the limit is %d)", len(s.hosts), cluster.MaxNodes)
	}
	return programs, nil
}

// placesOf returns the place of each node. Port 0 is the main port, and the spec's ports follow.
func placesOf(spec cluster.Spec, address func(node cluster.Node, port int) string) []cluster.Place {
	peers, public := map[cluster.Node]string{}, map[cluster.Node]map[string]string{}
	for _, name := range spec.Nodes {
		peers[name], public[name] = address(name, 0), map[string]string{}
		for i, port := range spec.Ports {
			public[name][port] = address(name, i+1)
		}
	}
	var places []cluster.Place
	for _, name := range spec.Nodes {
		place := cluster.Place{World: world{}.Name(), Node: name, Listen: peers[name], Peers: peers, Ports: map[string]cluster.Port{}, Public: public, Roles: maps.Clone(spec.Roles)}
		for port, at := range public[name] {
			place.Ports[port] = cluster.Port{Listen: at, Public: at}
		}
		places = append(places, place)
	}
	return places
}

func (s *simulation) Nodes() []cluster.Node         { return slices.Clone(s.spec.Nodes) }
func (s *simulation) Role(name cluster.Node) string { return s.spec.Roles[name] }

func (s *simulation) Address(name cluster.Node) string { return s.PortAddress(name, "") }

func (s *simulation) PortAddress(name cluster.Node, port string) string {
	if s.system != nil {
		return s.ipAddress(name, s.directPort(s.port(name, port)))
	}
	return past + s.ClientAddress(name, port)
}

func (s *simulation) ClientAddress(name cluster.Node, port string) string {
	if s.system != nil {
		return s.ipAddress(name, s.port(name, port))
	}
	return address(name, s.portIndex(port))
}

// portIndex returns 0 for the main port, whose name is empty, and counts the others from 1.
func (s *simulation) portIndex(port string) int { return slices.Index(s.spec.Ports, port) + 1 }

// port returns the number of a node's port, for nodes that do not use Program.Run. It is 0 for an unknown node.
func (s *simulation) port(name cluster.Node, port string) uint16 {
	if n := s.nodes[name]; n != nil {
		return n.ports[s.portIndex(port)]
	}
	return 0
}

// directPort returns the port at which clients reach the given one and bypass the links. The host is the
// same, so that a node's certificate is valid for both.
func (s *simulation) directPort(port uint16) uint16 {
	if port > math.MaxUint16-s.directDistance {
		return port - s.directDistance
	}
	return port + s.directDistance
}

// ipAddress is like address, for nodes that use package net.
func (s *simulation) ipAddress(name cluster.Node, port uint16) string {
	if s.spec.Services.HostNames {
		return fmt.Sprint(name, ":", port)
	}
	if s.onLoopback {
		return fmt.Sprint("127.0.0.1:", port)
	}
	return netip.AddrPortFrom(sockets.Address(slices.Index(s.spec.Nodes, name)+1), port).String()
}

// useLoopback gives the nodes different ports of 127.0.0.1, as the process world does. Many servers trust only local peers
// by default, and targets for that world may assume them.
func (s *simulation) useLoopback() {
	const distance = 2 * cluster.MaxPorts
	s.onLoopback = true
	for _, n := range s.nodes {
		for i := range n.ports {
			n.ports[i] += uint16(distance * (n.number - 1)) //nolint:gosec // There are few nodes.
		}
	}
}

func (s *simulation) Dial(ctx context.Context, address string) (net.Conn, error) {
	if s.system != nil {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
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
	if n.initEnded != nil { // as in other worlds, nothing interrupts a start
		<-n.initEnded
	}
	if err := action(n); err != nil {
		return fmt.Errorf("cannot %s %s: %w", verb, name, err)
	}
	return nil
}

func (s *simulation) Start(ctx context.Context, name cluster.Node) error {
	if s.startup == nil {
		return s.act("start", name, (*node).start)
	}
	if err := s.startup.Await(ctx, name); err != nil {
		return fmt.Errorf("cannot start %s: %w", name, err)
	}
	if err := s.act("start", name, (*node).start); err != nil {
		return err
	}
	s.startup.Started(name)
	return nil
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

func (s *simulation) Signal(_ context.Context, name cluster.Node, process string, signal syscall.Signal) error {
	if n := s.nodes[name]; n != nil && !n.kind.IsFunction() {
		return s.act("signal", name, func(n *node) error { return n.send(process, signal) })
	}
	return fmt.Errorf("%s: cannot signal only %s: a simulated Go function has no processes; kill or pause the whole node: %w", name, process, errors.ErrUnsupported)
}

func (s *simulation) SetLinks(_ context.Context, links []cluster.Link, condition cluster.Condition) error {
	return s.network.set(links, condition)
}

// SetPortLinks implements portlinks.Setter.
func (s *simulation) SetPortLinks(_ context.Context, links []cluster.Link, port string, condition cluster.Condition) error {
	return s.network.change(links, condition, func(way cluster.Link, l *link) {
		l.setPort([]addr{addr(s.listens(way.From, port)), addr(s.listens(way.To, port))}, condition)
	})
}

// listens returns the address of a node's port, as connections know it. The main port has no name.
func (s *simulation) listens(name cluster.Node, port string) string {
	index := slices.Index(s.spec.Ports, port) + 1
	if s.usesRun {
		return address(name, index)
	}
	return fmt.Sprint(name, ":", s.nodes[name].ports[index])
}

func (s *simulation) SetClock(_ context.Context, name cluster.Node, clock cluster.Clock) error {
	return s.act("set the clock of", name, func(n *node) error { return n.clock.set(clock) })
}

func (s *simulation) HarmDisk(_ context.Context, name cluster.Node, harm cluster.Harm) error {
	return s.act("inject a disk fault on", name, func(n *node) error { return n.harm(harm) })
}

func (s *simulation) Linked() error              { return nil }
func (s *simulation) Means(cluster.Fault) string { return "" }

func (s *simulation) Collect(ctx context.Context, name cluster.Node, dir string, patterns ...string) error {
	return s.act("copy the data of", name, func(n *node) error { return n.storage().Collect(ctx, dir, patterns) })
}

// Close returns when every node's Run has returned, unless that takes longer than endBudget.
func (s *simulation) Close() error {
	s.closing.Do(func() {
		if s.startup != nil {
			s.startup.Dismiss()
			defer s.startup.Wait()
		}
		for _, name := range s.hosts {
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
		if s.system != nil {
			s.failure = errors.Join(s.failure, s.system.close())
		}
	})
	return s.failure
}
