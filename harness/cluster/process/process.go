//go:build linux || darwin

// Package process is the world of operating-system processes on loopback. It
// needs no privileges and nothing installed.
//
// Use it to run a Go package in real time, instead of simulating it:
//
//	system.World = process.World()
//	rashomontest.Run(t, system)
//
// # Nodes
//
// A node is a process in a process group of its own, with a data directory on
// the real file system. It must stay in the foreground: once it ends, whatever
// is left of its group is killed. Its working directory is its data directory,
// so that core dumps and the like go when that goes. Its stdin is a pipe that
// the harness never writes to; it ends when the harness does. Its stdout and
// stderr are the log files themselves, which therefore outlive a killed
// harness. A script's > /dev/stderr empties the log; its >&2 does not.
//
// # Links
//
// For every ordered pair of nodes the harness listens on a port of its own, and
// tells only the first node of it, as the address of the second. What arrives
// there is passed on to the second node, and each direction of each connection
// obeys the directed link that it travels: a connection from n1 to n2 carries
// bytes over n1>n2 and answers over n2>n1. A link does to bytes what a network
// does to packets, as far as an application on TCP can tell:
//
//   - A silent cut holds bytes, and the news of a closed connection, until it
//     is lifted; TCP would retransmit them. New connections need both directions
//     and are held as well. The kernel has accepted them already, so connect
//     succeeds and then nothing happens. One that its source gives up while it
//     is held never reaches the destination, as a lost SYN would not.
//   - A reset cut resets the connections that use the link, either way, and any
//     new one at once.
//   - Delay and rate apply to bytes and to closing. The handshake is not delayed.
//   - A node that is down refuses; another node that comes over a link sees a reset,
//     clients the refusal.
//
// Bytes that the proxy has written to the destination's kernel have arrived.
//
// Clients connect to nodes directly, past all links, unless the trial may hit their
// links too. Then there are proxies for all clients together, which nobody else knows.
//
// # Disks
//
// If the trial may harm disks, a node's data directory is a file system of the node's own
// (see package lossy), which the harness serves by FUSE. It is mounted by the process that
// becomes the node, in a mount namespace that only the node's processes have, and is gone
// with the last of them. So there is never a mount for others to see, or to be left behind.
// Who is not root gets a user namespace for it, and his nodes believe to be root.
//
// # Clocks
//
// On Linux (amd64 or arm64), the harness gives a node a wrong clock by patching the vDSO of its process
// group and their descendants (see package vdso). It traces them only while the clock is wrong.
//
// # Ports
//
// A node has the same port for life, and while it is down nobody listens there:
// a client must be refused, which is a definite failure. Nobody else may take
// the port meanwhile. The harness therefore holds it in a way that does not
// listen, beside the node's own listener (see reserve), from Build to Close, so
// that there is no moment at which the port is up for grabs. On Linux, the node
// must listen with SO_REUSEADDR, as servers do who want to be restarted. Nodes'
// ports lie below the ephemeral range where possible; inside it, a client that
// dials a port where nobody listens can end up connected to itself.
//
// Only 127.0.0.1 is used, because macOS has no other loopback address.
//
// # Leaving nothing behind
//
// Close ends the nodes and removes their data. If the harness is killed, the
// guardian does it; and if that was killed too, the next Build on this machine.
package process

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/changed"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/datadir"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/internal/base/claimed"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/node/sites"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// closeTimeout bounds how long Close waits for a killed node to be gone. Only
// a process stuck in the kernel takes longer than milliseconds.
const closeTimeout = time.Minute

// errNode: a binary that runs all its tests as a node, with clusters of their own,
// would never come to an end.
var errNode = errors.New("this process was started as a cluster node, so it must call targets.Main (or harness.NodeMain for custom systems) at the start of main; in a test, add func TestMain(m *testing.M) { targets.Main(); os.Exit(m.Run()) }")

// worldName is what --world takes.
const worldName = "process"

// World returns the world of processes. Supports tells which faults it injects.
func World() cluster.World { return world{} }

type world struct{}

func (world) Name() string { return worldName }

func (world) Supports(_ context.Context, fault cluster.Fault) error {
	switch fault {
	case cluster.CutFault, cluster.DelayFault, cluster.RateFault, cluster.ClientFault, cluster.KillFault, cluster.StopFault, cluster.PauseFault, cluster.VersionFault:
		return nil
	case cluster.SignalFault:
		return errors.New("the process world can only kill or pause all of a node's processes together; use --world netns or docker to select one by name")
	case cluster.AddressFault:
		return errors.New("the nodes of the process world share one IP address; use --world netns, docker or sim")
	case cluster.LossFault:
		return fmt.Errorf("%w; use --world netns or docker", proxy.ErrNoLoss)
	case cluster.ClockFault:
		return lackOfClocks()
	case cluster.DiskFault:
		return lackOfDisks()
	}
	return fmt.Errorf("the process world does not support the fault %q", fault)
}

func (world) Build(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	if err := spec.Validate(); err != nil {
		return nil, fmt.Errorf("cannot build the process cluster: %w", err)
	}
	l := &loopback{nodes: nodes{}, network: proxy.NewNetwork()}
	l.Directory = lifecycle.Directory{Names: slices.Clone(spec.Nodes), Roles: maps.Clone(spec.Roles), Direct: l.listens}
	if err := l.build(ctx, spec); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot build the process cluster: %w", err), l.Close())
	}
	return l, nil
}

type nodes = lifecycle.Nodes[*run, *node]

// loopback is a cluster.Cluster of processes on 127.0.0.1.
type loopback struct {
	nodes
	lifecycle.Directory
	network  *proxy.Network
	data     claimed.Dir // parent of the nodes' data directories
	guardian *guardian
	bypass   atomic.Pointer[worlds.Bypass] // the first that was seen

	closing  sync.Once
	closeErr error
}

func (l *loopback) build(ctx context.Context, spec cluster.Spec) error {
	if os.Getenv(clusterVariable) != "" {
		return errNode
	}
	err := sweep()
	if err != nil {
		return err
	}
	// The guardian is told of the directory before it exists, so that there is
	// no moment at which a killed harness would leave it.
	data := filepath.Join(os.TempDir(), strings.Replace(dataPattern, "*", rand.Text(), 1))
	if l.guardian, err = newGuardian(data); err != nil {
		return err
	}
	if l.data, err = claimed.Make(data); err != nil {
		return err
	}
	logs, err := filepath.Abs(spec.Logs)
	if err != nil {
		return err
	}
	for _, name := range l.Names {
		n := &node{spec: spec, life: lifecycle.Node[*run]{Name: name, Logs: filepath.Join(logs, name), Exited: spec.Exited, Lost: spec.Lost}, guardian: l.guardian, power: l.network.Power(name)}
		n.place = cluster.Place{World: worldName, Node: name, Data: filepath.Join(data, name), Peers: map[cluster.Node]string{}, Roles: maps.Clone(spec.Roles)}
		if n.place.Listen, err = n.reserve(); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		n.dir, n.changed = datadir.New(n.place.Data), changed.NewTracker(n.place.Data)
		l.nodes[name] = n
		n.place.Peers[name] = n.place.Listen
		if err := os.Mkdir(n.place.Data, 0o700); err != nil {
			return err
		}
		if slices.Contains(spec.Faults, cluster.DiskFault) && lackOfDisks() == nil {
			n.disk = newDisk(n.place.Data)
		}
	}
	for from, to := range pairs(l.Names) {
		if err := ctx.Err(); err != nil {
			return err
		}
		link := cluster.Link{From: from, To: to}
		if l.nodes[from].place.Peers[to], err = l.network.Connect(link, l.nodes[to].place.Listen); err != nil {
			return fmt.Errorf("link %s: %w", link, err)
		}
	}
	if err := l.openPorts(spec.Ports); err != nil {
		return err
	}
	if slices.Contains(spec.Faults, cluster.ClientFault) {
		if err := l.openFront(spec.Ports); err != nil {
			return err
		}
	}
	for _, name := range l.Names {
		if _, err := l.nodes[name].program(); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// openFront makes the links of clients. They reach each port of a node, of which the main
// one has no name, by a door that is closed while nobody serves there.
func (l *loopback) openFront(ports []string) error {
	l.Front = map[cluster.Node]map[string]string{}
	for _, name := range l.Names {
		n := l.nodes[name]
		l.Front[name] = map[string]string{}
		for _, port := range append([]string{""}, ports...) {
			address, err := n.reserve()
			if err != nil {
				return fmt.Errorf("client link to %s: %w", name, err)
			}
			l.Front[name][port] = address
			n.doors = append(n.doors, l.network.Door(cluster.Link{From: cluster.Clients, To: name}, address, l.listens(name, port)))
		}
	}
	return nil
}

// pairs yields every ordered pair of different nodes.
func pairs(nodes []cluster.Node) func(yield func(from, to cluster.Node) bool) {
	return func(yield func(from, to cluster.Node) bool) {
		for _, from := range nodes {
			for _, to := range nodes {
				if from != to && !yield(from, to) {
					return
				}
			}
		}
	}
}

// listens returns where the node serves a port, or the main one, which has no name.
func (l *loopback) listens(name cluster.Node, port string) string {
	n := l.nodes[name]
	switch {
	case n == nil:
		return ""
	case port == "":
		return n.place.Listen
	}
	return n.place.Ports[port].Listen
}

func (l *loopback) Start(ctx context.Context, name cluster.Node) error {
	return l.Act(ctx, "start", name, (*node).start)
}

func (l *loopback) SetLinks(_ context.Context, links []cluster.Link, condition cluster.Condition) error {
	lifts := false
	for _, link := range links {
		if !l.network.Has(link) {
			return fmt.Errorf("cannot set link %s: no such link", link)
		}
		lifts = lifts || condition.Cut == cluster.Whole && l.network.Condition(link).Cut != cluster.Whole
	}
	if lifts {
		l.lookForBypass()
	}
	return l.network.Set(links, condition)
}

// SetPortLinks implements portlinks.Setter.
func (l *loopback) SetPortLinks(_ context.Context, links []cluster.Link, port string, condition cluster.Condition) error {
	return proxy.SetPort(l.network, links, func(name cluster.Node) string { return l.listens(name, port) }, condition)
}

// Hold implements sites.Holder.
func (l *loopback) Hold(h sites.Hold) (release func()) {
	return proxy.HoldReply(l.network, h.Resolve(l.listens))
}

func (l *loopback) Close() error {
	l.closing.Do(func() { l.closeErr = l.close() })
	return l.closeErr
}

func (l *loopback) close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	// Nodes first, all at once, so that none lives to see another's links break.
	errs := []error{concurrently.Each(slices.Collect(maps.Values(l.nodes)), func(n *node) error { return n.close(ctx) })}
	l.network.Close()
	if l.data.Path != "" {
		errs = append(errs, l.data.Remove())
	}
	if l.guardian != nil {
		errs = append(errs, l.guardian.dismiss())
	}
	return errors.Join(errs...)
}

func (l *loopback) HarmDisk(ctx context.Context, name cluster.Node, harm cluster.Harm) error {
	return l.Act(ctx, "inject a disk fault on", name, func(n *node, ctx context.Context) error { return n.harm(ctx, harm) })
}

func (l *loopback) Signal(ctx context.Context, name cluster.Node, process string, signal syscall.Signal) error {
	if signal == syscall.SIGQUIT && process == "" {
		return l.Act(ctx, "signal", name, func(n *node, ctx context.Context) error { return n.Life().Quit(ctx) })
	}
	return fmt.Errorf("%s: cannot signal only %s: %w: %w", name, process, World().Supports(ctx, cluster.SignalFault), errors.ErrUnsupported)
}

func (l *loopback) Means(fault cluster.Fault) string {
	if fault == cluster.ClockFault && lackOfClocks() == nil {
		return "vDSO patch"
	}
	return ""
}
