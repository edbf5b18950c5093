// Package kubernetes is the world of pods: any image, on as many machines as the cluster has.
//
// # Nodes
//
// A node is a pod. Kubernetes' own container holds the network and the processes, which the others
// share: the *target*, which is the system under test, and its *agent*, which injects faults from beside
// it. They are what the containers of the world docker are; see packages docker and agent.
//
// The target's container does nothing by itself, and so never restarts: the kubelet has no part in
// kill and start. Each life of a node is a process that a supervisor runs there, which the harness
// starts as kubectl exec would.
//
// # Networks
//
// Nodes meet at the addresses of their pods, where all serve the same port. Clients come through the API
// server, to a relay in the pod, and past all faults of links but those between clients and nodes.
//
// # The image
//
// Agent, supervisor and relay are rashomon itself, in the image that the variable RASHOMON_IMAGE names.
// So are nodes that are functions of this binary.
//
// # Leaving nothing behind
//
// Each pod belongs to a Job. Close deletes these. An agent ends when its input does, and that is when the
// harness has died, or its machine, or the network to it; then the pod has ended, and the cluster deletes
// the Job by itself.
package kubernetes

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agents"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/forward"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

const (
	// worldName is what --world takes.
	worldName = "kubernetes"
	// Image is the variable of the environment that names the image of this binary.
	Image = "RASHOMON_IMAGE"
	// port is what every node serves, at an address of its own; further ports follow it.
	port = 7000
	// startTimeout bounds the wait for pods, whose images may have to be pulled.
	startTimeout = 5 * time.Minute
	// closeTimeout bounds how long Close tries to remove everything.
	closeTimeout = time.Minute
	// sessionLabel tells clusters apart, and nodeLabel their nodes.
	sessionLabel = "rashomon.io/session"
	nodeLabel    = "rashomon.io/node"
)

// never is what no pod can do.
var never = map[cluster.Fault]error{
	cluster.DiskFault:    errors.New("disk faults need a mount, which pods may not create; use --world docker"),
	cluster.AddressFault: errors.New("a pod keeps its IP address; use --world docker"),
	cluster.VersionFault: errors.New("upgrades need a new image, and a pod keeps its image; use --world docker"),
}

// World returns the world of pods.
func World() cluster.World { return &world{agent.NewLacks(never)} }

type world struct{ lacks *agent.Lacks }

func (*world) Name() string { return worldName }

// Supports may build a cluster of one node to find out.
func (w *world) Supports(ctx context.Context, fault cluster.Fault) error {
	return w.lacks.Of(ctx, w, fault, cluster.Program{}, func(error) bool { return ctx.Err() == nil })
}

func (w *world) Build(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	c := &pods{spec: spec, session: strings.ToLower(rand.Text()[:12]), nodes: nodes{}}
	clients := proxy.NewNetwork()
	c.forwards = forward.NewTable(clients)
	c.closeOnce = sync.OnceValue(c.close)
	c.spec.Faults = slices.DeleteFunc(slices.Clone(spec.Faults), func(fault cluster.Fault) bool { return never[fault] != nil })
	c.Directory = lifecycle.Directory{Names: spec.Nodes, Roles: spec.Roles}
	c.Members, c.Links = c.nodes, agents.Links(c.nodes, clients, c.spec.Faults)
	err := spec.Validate()
	if err == nil {
		err = c.build(ctx)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("cannot build the Kubernetes cluster: %w", err), c.Close())
	}
	w.lacks.Learn(agents.Lacks(c.spec.Faults, func(fault cluster.Fault) string {
		for name, n := range c.nodes { // whose machines may differ
			if why := n.hello.Lacks[fault]; why != "" {
				return name + ": " + why
			}
		}
		return ""
	}))
	return c, nil
}

type nodes = lifecycle.Nodes[*run, *node]

// pods is a cluster.Cluster.
type pods struct {
	nodes
	lifecycle.Directory
	agents.Injector[*run, *node]
	spec     cluster.Spec
	session  string
	own      string // the image of this binary
	api      *api
	begun    atomic.Bool // there is something to be left behind
	forwards *forward.Table

	closeOnce func() error
}

// labels are those of all that the session has.
func (c *pods) labels() map[string]string { return map[string]string{sessionLabel: c.session} }

func (c *pods) build(ctx context.Context) (err error) {
	if services := c.spec.Services; len(services.Names)+len(services.Companions)+services.Port > 0 {
		return errors.New("services from a compose file require --world docker")
	}
	if c.own = os.Getenv(Image); c.own == "" {
		return fmt.Errorf("%s is not set; set it to an image that contains this program (see docs/reference/worlds.md#kubernetes)", Image)
	}
	if c.api, err = connect(); err != nil {
		return err
	}
	for _, name := range c.spec.Nodes {
		c.nodes[name] = &node{pods: c, name: name, life: lifecycle.Node[*run]{Name: name, Logs: filepath.Join(c.spec.Logs, name), Exited: c.spec.Exited, Lost: c.spec.Lost}}
	}
	// Which image a pod has must be known before its address is.
	supposed := map[cluster.Node]netip.Addr{}
	for i, name := range c.spec.Nodes {
		supposed[name] = netip.AddrFrom4([4]byte{192, 0, 2, byte(i + 1)}) // nobody's: RFC 5737
	}
	c.lay(supposed)
	if err := c.Each(ctx, "create", (*node).create); err != nil {
		return err
	}
	if err := c.await(ctx); err != nil {
		return err
	}
	if err := c.Each(ctx, "open the ports of", (*node).open); err != nil {
		return err
	}
	direct, front, err := c.forwards.AddAll(c.spec, c.relayedPort)
	c.Direct, c.Front = direct.Of, front
	return err
}

// lay tells every node its Place, given all addresses.
func (c *pods) lay(addresses map[cluster.Node]netip.Addr) {
	for name, place := range agent.Places(worldName, c.spec, port, addresses) {
		c.nodes[name].ip, c.nodes[name].place = addresses[name], place
	}
}

// await returns when all pods run, have told their addresses, and have an agent that answers.
func (c *pods) await(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	defer live.Step(c.spec.Progress, "starting pods in namespace "+c.api.namespace)()
	for {
		all, err := c.api.pods(limited, c.labels())
		addresses, missing := map[cluster.Node]netip.Addr{}, "no pod has been created yet"
		for _, pod := range all {
			name := pod.GetLabels()[nodeLabel]
			address, waits, err := progressOf(pod)
			if err != nil {
				return fmt.Errorf("the pod for %s failed to start: %w", name, err)
			}
			if address == "" {
				missing = fmt.Sprintf("%s is waiting for %s", name, waits)
				continue
			}
			if addresses[name], err = netip.ParseAddr(address); err != nil || !addresses[name].Is4() {
				return fmt.Errorf("the pod for %s has the address %s, but network faults require IPv4", name, address)
			}
			if n := c.nodes[name]; n.pod == "" {
				n.pod = pod.GetName()
				if err := c.Act(ctx, "connect to the agent on", name, (*node).meet); err != nil {
					return err
				}
			}
		}
		if len(addresses) == len(c.nodes) {
			c.lay(addresses)
			return nil
		}
		if !concurrently.Sleep(limited, poll) {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			return fmt.Errorf("the pods are not running after %v: %w", startTimeout, cmp.Or(err, errors.New(missing)))
		}
	}
}

// relayedPort returns a port of a node. The main one has no name.
func (c *pods) relayedPort(name cluster.Node, port string) forward.Port {
	n := c.nodes[name]
	address := cmp.Or(n.place.Ports[port].Listen, n.place.Listen)
	refuses := func(ctx context.Context) bool { return n.agent.Refuses(ctx, address) }
	return forward.Port{Node: name, Published: n.addresses[port], Refuses: refuses}
}

// Dial implements cluster.Cluster.
func (c *pods) Dial(ctx context.Context, address string) (net.Conn, error) {
	return c.forwards.Dial(ctx, address)
}

func (c *pods) Start(ctx context.Context, name cluster.Node) error {
	return c.Act(ctx, "start", name, (*node).start)
}

// Activity implements worlds.Metered.
func (c *pods) Activity(ctx context.Context) (worlds.Activity, error) {
	return c.Links.Activity(ctx, c.spec.Nodes)
}

func (c *pods) HarmDisk(_ context.Context, name cluster.Node, _ cluster.Harm) error {
	return fmt.Errorf("cannot inject a disk fault on %s: %w", name, never[cluster.DiskFault])
}

func (c *pods) Means(fault cluster.Fault) string {
	if fault == cluster.ClientFault {
		return "proxy"
	}
	return c.nodes[c.spec.Nodes[0]].hello.Means[fault]
}

func (c *pods) Close() error { return c.closeOnce() }

func (c *pods) close() error {
	if !c.begun.Load() {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	for _, n := range c.nodes {
		n.life.Retire()
	}
	err := c.api.remove(ctx, c.labels())
	for _, n := range c.nodes {
		n.close()
	}
	c.forwards.Close()
	return err
}
