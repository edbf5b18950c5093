package netns

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"

	"golang.org/x/sync/errgroup"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agents"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/datadir"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/harness/cluster/netns/internal/host"
	"github.com/rashomon-io/rashomon/internal/base/claimed"
	"github.com/rashomon-io/rashomon/internal/node/logs"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

const (
	// defaultPort is every node's main port, unless Services.Port is set. Further ports follow it.
	defaultPort = 7000
	dirPrefix   = "rashomon-netns-"
	// clusterVariable is set in the environment of nodes, as in the process world.
	clusterVariable = "RASHOMON_CLUSTER"
	// pidsPerHost separates the first PIDs of the hosts, within the smallest usual pid_max.
	pidsPerHost = 400

	hostNamespaces = syscall.CLONE_NEWNET | syscall.CLONE_NEWPID | syscall.CLONE_NEWNS | syscall.CLONE_NEWUTS | syscall.CLONE_NEWIPC
)

// The nodes are 10.77.0.1, 10.77.0.2 and so on. Every cluster has the same addresses.
var clientsIP, hubIP = address(253), address(254)

func address(number int) netip.Addr { return netip.AddrFrom4([4]byte{10, 77, 0, byte(number)}) }

var errNode = errors.New("this process was started as a cluster node, so it must call targets.Main (or harness.NodeMain for custom systems) at the start of main; in a test, add func TestMain(m *testing.M) { targets.Main(); os.Exit(m.Run()) }")

type world struct{ lacks *agent.Lacks }

func newWorld() *world { return &world{agent.NewLacks(map[cluster.Fault]error{})} }

// Supports may build a cluster of one node to find out.
func (w *world) Supports(ctx context.Context, fault cluster.Fault) error {
	return w.lacks.Of(ctx, w, fault, cluster.Program{}, func(err error) bool { return errors.Is(err, errUnavailable) })
}

func (w *world) Build(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	c := &namespaces{spec: spec, nodes: nodes{}, machines: map[cluster.Node]*machine{}, proxies: proxy.NewNetwork()}
	// Agents handle the clients' links too, and have all capabilities in the user namespace.
	c.Members, c.Links = c.nodes, agents.Links(c.machines, proxy.NewNetwork(), worlds.Faults)
	if err := c.build(ctx); err != nil {
		if !errors.Is(err, errUnavailable) {
			err = fmt.Errorf("cannot build the netns cluster: %w", err)
		}
		return nil, errors.Join(err, c.Close())
	}
	w.lacks.Learn(agents.Lacks(spec.Faults, func(fault cluster.Fault) string { return c.hello().Lacks[injectedAs(fault)] }))
	return c, nil
}

// injectedAs returns the agent's name for a fault.
func injectedAs(fault cluster.Fault) cluster.Fault {
	if fault == cluster.ClientFault {
		return cluster.CutFault
	}
	return fault
}

// A machine is the namespaces of a node or of the clients, and their agent.
type machine struct {
	ip    atomic.Pointer[netip.Addr]
	name  string // host name; empty for the clients
	data  string // the directory that disk faults affect, if any
	host  *host.Host
	log   logs.File
	agent *agent.Client
	exit  *host.Process // the agent's
	hello agent.Response
}

func newMachine(name string, ip netip.Addr) *machine {
	m := &machine{name: name}
	m.ip.Store(&ip)
	return m
}

// Agent and IP implement agents.Host.
func (m *machine) Agent() *agent.Client { return m.agent }
func (m *machine) IP() netip.Addr       { return *m.ip.Load() }

func (c *namespaces) build(ctx context.Context) error {
	if err := cmp.Or(ctx.Err(), c.validate()); err != nil {
		return err
	}
	temp, err := filepath.Abs(os.TempDir())
	if err != nil {
		return err
	}
	_ = claimed.Sweep(filepath.Join(temp, dirPrefix+"*"), nil) // leftovers do not affect this cluster
	dir := filepath.Join(temp, dirPrefix+rand.Text())
	// The hub starts first, so that the directory never exists without a process that would remove it.
	if c.hub, err = host.New(role(hostNamespaces|syscall.CLONE_NEWUSER, "hub", dir), os.Stderr); err != nil {
		return explain(err)
	}
	if c.dir, err = claimed.Make(dir); err != nil {
		return err
	}
	if err := c.plan(); err != nil {
		return err
	}
	setup, err := c.sharedSetup()
	if err != nil {
		return err
	}
	if err := c.hub.Setup(setup); err != nil {
		return explain(err)
	}
	var starting errgroup.Group
	for name, m := range c.machines {
		starting.Go(func() error { return c.boot(ctx, name, m, setup) })
	}
	if err := starting.Wait(); err != nil {
		return err
	}
	return c.forward()
}

func (c *namespaces) validate() error {
	switch port := c.spec.Services.Port; {
	case os.Getenv(clusterVariable) != "":
		return errNode
	case len(c.spec.Services.Companions) > 0:
		return errors.New("auxiliary services require --world docker")
	case port < 0 || port+len(c.spec.Ports) > math.MaxUint16:
		return fmt.Errorf("invalid port %d (want 1 to %d)", port, math.MaxUint16-len(c.spec.Ports))
	}
	return c.spec.Validate()
}

// plan gives the nodes their addresses, names and directories.
func (c *namespaces) plan() error {
	addresses := map[cluster.Node]netip.Addr{}
	for i, name := range c.spec.Nodes {
		addresses[name] = address(i + 1)
	}
	c.names = map[string]*machine{}
	c.spare = lifecycle.AddressPool{First: address(cluster.MaxNodes + 1), Last: clientsIP.Prev()}
	for name, place := range agent.Places(worldName, c.spec, cmp.Or(c.spec.Services.Port, defaultPort), addresses) {
		place.Data = filepath.Join(c.dir.Path, name)
		if err := os.Mkdir(place.Data, 0o700); err != nil {
			return err
		}
		names := c.hostNames(name)
		m := newMachine(names[0], addresses[name])
		for _, alias := range names {
			c.names[alias] = m
		}
		if slices.Contains(c.spec.Faults, cluster.DiskFault) {
			m.data = place.Data
		}
		n := &node{
			machine: m, spec: c.spec, place: place, dir: datadir.New(place.Data),
			life: lifecycle.Node[*run]{Name: name, Logs: filepath.Join(c.spec.Logs, name), Exited: c.spec.Exited, Lost: c.spec.Lost},
		}
		c.machines[name], c.nodes[name] = m, n
		if _, err := n.program(); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if slices.Contains(c.spec.Faults, cluster.ClientFault) {
		c.machines[cluster.Clients] = newMachine("", clientsIP)
	}
	return nil
}

// hostNames returns a node's host name, followed by its aliases.
func (c *namespaces) hostNames(name cluster.Node) []string {
	service, more := cmp.Or(c.spec.Services.Names[name], name), c.spec.Services.Hosts[name]
	return slices.Compact(append([]string{cmp.Or(more.Name, service), service, name}, more.Aliases...))
}

// sharedSetup writes the resolver's files and returns the hub's setup, on which the others are based.
func (c *namespaces) sharedSetup() (host.Setup, error) {
	setup := host.Setup{Address: hubIP, Gateway: hubIP, Neighbors: c.addresses(), FirstPID: pidsPerHost}
	etc := filepath.Join(c.dir.Path, etcDir)
	setup.Mounts = map[string]string{
		"/etc/hosts":       filepath.Join(etc, "hosts"),
		"/etc/resolv.conf": filepath.Join(etc, "resolv.conf"),
		nsswitchFile:       filepath.Join(etc, "nsswitch.conf"),
		"/run/nscd":        filepath.Join(etc, "empty"), // the machine's name cache does not know the nodes
	}
	return setup, errors.Join(
		os.MkdirAll(filepath.Join(etc, "empty"), 0o755),
		c.writeHosts(),
		writeNsswitch(nsswitchFile, setup.Mounts[nsswitchFile]),
		os.WriteFile(filepath.Join(etc, "resolv.conf"), []byte("nameserver 127.0.0.1\n"), 0o644), // other names fail at once
	)
}

// boot creates a machine's namespaces and starts its agent.
func (c *namespaces) boot(ctx context.Context, name cluster.Node, m *machine, setup host.Setup) (err error) {
	if name == cluster.Clients {
		m.log, err = logs.Open(c.spec.Logs, "clients-agent.log", name, "agent")
	} else {
		m.log, err = logs.Open(filepath.Join(c.spec.Logs, name), "agent.log", name, "agent")
	}
	if err != nil {
		return err
	}
	if m.host, err = c.hub.Add(role(hostNamespaces, "host"), m.log.File); err != nil {
		return explain(err)
	}
	setup.Address, setup.Name, setup.Mounts = m.IP(), m.name, nil // the hub's mounts are inherited
	if name != cluster.Clients {
		setup.FirstPID = pidsPerHost * (2 + slices.Index(c.spec.Nodes, name))
	}
	if err := m.host.Setup(setup); err != nil {
		return explain(err)
	}
	conn, theirs, err := host.Pair(syscall.SOCK_STREAM)
	if err != nil {
		return err
	}
	m.agent = agent.NewClient(name, m.log.Name(), conn)
	m.exit, err = m.host.Start(role(0, "host-agent", m.data), theirs, theirs, m.log.File)
	theirs.Close()
	if err != nil {
		return fmt.Errorf("start the agent of %s: %w", name, err)
	}
	m.hello, err = m.agent.Do(ctx, agent.Request{Hello: &agent.HelloRequest{}})
	return err
}

// close releases what is left of a machine after the hub has exited.
func (m *machine) close() {
	if m.agent != nil {
		m.agent.Close()
	}
	if m.exit != nil {
		_, _ = m.exit.Wait()
	}
	if m.host != nil {
		_ = m.host.Close() // it was killed with the hub
	}
	m.log.Close()
}
