// Package docker is the world of containers: any image, every fault, and no
// trace. It needs a Docker engine with Linux containers.
//
// A test only has to import rashomontest/containers. A program calls [Main] first, because its own binary is the agent:
//
//	func main() {
//		docker.Main()
//		trial.World = docker.World()
//		run, result, err := harness.Run(ctx, trial)
//		// ...
//	}
//
// # Nodes
//
// A node is three containers. Its *holder* owns the network interface with
// the node's address, the host name, the published port and the PID namespace,
// and does nothing but reap zombies. Its *target* is the system under test, any
// image, and joins the holder's namespaces, as the containers of a Kubernetes pod
// join each other's; so does its *agent*, which injects faults from beside the
// target.
//
// The target can then be killed and started as often as one likes, and keeps its
// address, its name, the rules of the firewall and the agent. Were it alone, the
// engine would give it a new network each time. Nor is it PID 1, which the kernel
// shields from signals of its own namespace. Its container is the same over all
// its lives, with whatever it wrote; the volume at Place.Data is its own too.
//
// # Networks
//
// Nodes meet in a network of the cluster's own, by the holders' addresses, where
// all of them serve the same port. A holder never restarts, so the address that
// the engine chose for it stays, unless a fault changes it (address.go). The harness comes through a port that is
// published (see publish.go), so that an engine in a virtual machine works too, and
// past all faults of links. Nodes are never told that port: peers that met there
// would meet behind a partition's back.
//
// Services may ask for static addresses and for fixed ports on loopback; see subnet.go and ports.go.
//
// The engine accepts connections to a published port even if the node is down. Clients therefore
// reach it through a proxy in the harness, which refuses them while the node does (forward.go), and
// which also injects the faults of their links.
//
// Which faults work is found by building a cluster of one node. A command or test binary does that once, and shares
// the answer with its workers.
//
// # Companions
//
// Who runs beside the nodes and is none is a single container in their network, without holder or
// agent. It begins once, when those have come far enough that it waits for.
//
// # Faults
//
// The agent injects them; see package agent. A link's condition is put where its
// packets arrive. Kill and pause are signals to all of the target's processes, which
// obey within milliseconds; the engine takes some hundred to kill or to freeze them.
//
// If clocks are to be wrong, a target starts through a gate, rashomon itself,
// that waits for the agent, so that the first instruction sees the wrong time
// already. The gate is mounted into the target's container. If disks are to be harmed, the
// agent likewise mounts one of its own over Place.Data, which only the target sees; what is
// on it is in the volume. The node's other data directories are bound to that disk, too.
//
// # Nodes of testcontainers
//
// In the world of [WorldOf], the user's own testcontainers code creates each target. The harness takes
// part through one option (option.go). A first call shows the node's image and network settings, which go to
// the holder (describe.go). In the second, a hook turns the container into a target (customcreate.go), and
// gives it a client through which the holder and the target look like one container (nodeclient.go).
//
// # The image
//
// Holder, agent and gate are one binary, in an image that contains nothing else: the
// harness's own, if that is for Linux and static, and then it is also the nodes that are
// this very binary; or the Linux binary that a release archive for macOS ships beside it; or
// else the small sidecar, which the Go toolchain builds, as it does the package of those nodes.
//
// # Leaving nothing behind
//
// Containers, networks and volumes are labelled with their session. Close removes
// the session; if the harness dies, however that may be, its reaper does; and if
// that died too, the next Build on this machine does. The image alone stays, named
// by the hash of its content, until a later Build finds it outdated.
//
// A request to the engine, once made, is waited for even if its context has
// ended. Otherwise the engine might carry it out after Close.
package docker

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agents"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/containerrules"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/forward"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// closeTimeout bounds how long Close tries to remove everything.
const closeTimeout = 2 * time.Minute

// worldName is what --world takes.
const worldName = "docker"

// World returns the world of containers.
func World() cluster.World { return &world{lacks: agent.NewLacks(map[cluster.Fault]error{})} }

type world struct {
	lacks    *agent.Lacks
	recalled sync.Once
}

func (*world) Name() string { return worldName }

// idle are the arguments of a node that does nothing, which any sidecar can.
var idle = []string{"holder"}

// Supports may build a cluster of one node to find out, once for a process and its workers.
func (w *world) Supports(ctx context.Context, fault cluster.Fault) error {
	w.recalled.Do(w.recallProbe)
	return w.lacks.Of(ctx, w, fault, cluster.Program{Args: idle}, func(err error) bool { return errors.Is(err, errSilent) })
}

func (w *world) Build(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	return w.build(ctx, spec, nil)
}

// build builds a cluster whose nodes custom starts or, if that is nil, their Programs describe.
func (w *world) build(ctx context.Context, spec cluster.Spec, custom *nodeCode) (cluster.Cluster, error) {
	if err := spec.Validate(); err != nil {
		return nil, fmt.Errorf("cannot build the Docker cluster: %w", err)
	}
	c := &containers{spec: spec, run: custom, session: newSession(), nodes: nodes{}}
	clients := proxy.NewNetwork()
	c.forwards = forward.NewTable(clients)
	c.closeOnce = sync.OnceValue(c.close)
	c.Directory = lifecycle.Directory{Names: spec.Nodes, Roles: spec.Roles}
	c.Members, c.Links = c.nodes, agents.Links(c.nodes, clients, c.spec.Faults)
	c.startup, c.companions = c.newStartup(), map[string]string{}
	for _, name := range spec.Nodes {
		c.nodes[name] = &node{containers: c, name: name, life: lifecycle.Node[*run]{Name: name, Logs: filepath.Join(spec.Logs, name), Exited: c.startup.NodeExited, Lost: spec.Lost}}
	}
	if err := c.build(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot build the Docker cluster: %w", err), c.Close())
	}
	w.lacks.Learn(agents.Lacks(spec.Faults, func(fault cluster.Fault) string { return c.hello().Lacks[fault] }))
	if slices.Equal(spec.Faults, worlds.Faults) {
		shareProbe(c.hello().Lacks)
	}
	return c, nil
}

type nodes = lifecycle.Nodes[*run, *node]

// containers is a cluster.Cluster.
type containers struct {
	nodes
	lifecycle.Directory
	agents.Injector[*run, *node]
	imageRecord
	spec    cluster.Spec
	run     *nodeCode // nil unless testcontainers code describes the nodes
	session session
	engine  *engine
	reaper  *reaper
	image   string // of holder, agent and gate
	own     string // of nodes that are this very binary; empty if there are none
	network string // the name
	clocks  bool   // may be wrong, so targets start through the gate
	disks   bool   // may be harmed, likewise

	gateOnce sync.Once // see fillGate
	gateErr  error

	createdVolumes sync.Map // see createVolumes

	forwards *forward.Table
	startup  *containerrules.Startup
	shared   map[string]bool       // volumes that containers may use at the same time
	built    map[string]string     // the IDs of Services.Builds, by name
	static   map[string]netip.Addr // the addresses of nodes and companions; nil if the engine chooses

	spare lifecycle.AddressPool // for ChangeAddress

	companions map[string]string // the IDs of their containers, by name
	collector  string            // the ID of the container that keeps assertions, if there is one

	reporting sync.Mutex // serializes report

	closeOnce func() error
}

// build makes everything that Start then only has to start.
func (c *containers) build(ctx context.Context) error {
	if !serves {
		return errNoMain
	}
	defer live.Step(c.spec.Progress, "creating containers")()
	var err error
	if c.engine, err = connect(ctx); err != nil {
		return err
	}
	if err = c.createAll(ctx); err == nil {
		err = c.engine.pruneHelpers(ctx)
	}
	return err
}

// createAll makes all that the engine has of the cluster.
func (c *containers) createAll(ctx context.Context) (err error) {
	defer holdImages()()
	if c.image, err = c.engine.image(ctx, sidecar, c.spec.Progress); err != nil {
		return err
	}
	// From here on there is something to be left behind.
	for _, step := range []func(context.Context) error{
		c.engine.choosePublishing, c.buildImages, c.containPackages, c.keepClean, c.describeNodes, c.createShared, c.startCollector, c.createHolders, c.checkAlone,
		c.forwardPorts, c.publishPorts, c.createBesideHolders, c.createCompanions,
	} {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (c *containers) keepClean(ctx context.Context) error {
	return together(
		func() (err error) {
			c.reaper, err = startReaper(c.engine, c.session)
			return err
		},
		func() error {
			ctx, cancel := uninterrupted(ctx)
			defer cancel()
			if err := c.engine.sweep(ctx); err != nil {
				return fmt.Errorf("clean up after earlier trials: %w", err)
			}
			return nil
		},
	)
}

func (c *containers) createShared(ctx context.Context) error {
	ctx, cancel := uninterrupted(ctx)
	defer cancel()
	return together(
		func() error { return c.createNetwork(ctx) },
		func() error {
			c.clocks = slices.Contains(c.spec.Faults, cluster.ClockFault)
			c.disks = slices.Contains(c.spec.Faults, cluster.DiskFault)
			if !c.clocks && !c.disks {
				return nil
			}
			return c.fillGate(ctx)
		},
	)
}

func (c *containers) createHolders(ctx context.Context) error {
	for _, name := range c.spec.Nodes {
		if err := c.nodes[name].choosePorts(ctx); err != nil {
			return err
		}
	}
	if err := c.Each(ctx, "create", (*node).createHolder); err != nil {
		return err
	}
	addresses := map[cluster.Node]netip.Addr{}
	for name, n := range c.nodes {
		addresses[name] = n.ip
	}
	for name, place := range agent.Places(worldName, c.spec, c.port(), addresses) {
		c.nodes[name].place = c.withOwnPorts(place)
	}
	return nil
}

// createBesideHolders creates the agents and the targets.
func (c *containers) createBesideHolders(ctx context.Context) error {
	programs := map[cluster.Node]cluster.Program{}
	for name, n := range c.nodes {
		if n.custom != nil { // Its first start creates it.
			continue
		}
		var err error
		if programs[name], err = c.spec.ProgramAt(n.place); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if program := programs[name]; c.own == "" && program.Container.Image == "" && program.Path == "" && !slices.Equal(program.Args, idle) {
			if c.own, err = c.engine.image(ctx, own, c.spec.Progress, partsOfNode(program.Args)...); err != nil {
				return err
			}
		}
	}
	if c.run == nil {
		c.shared = containerrules.ConcurrentVolumes(programs, c.spec.Services)
	}
	// A pull takes its time, and leaves nothing of ours when interrupted.
	pulled := map[string]bool{"": true}
	for _, program := range programs {
		wanted := program.Container.Image
		if pulled[wanted] {
			continue
		}
		image, err := c.imageOf(ctx, program.Container, c.spec.Progress)
		if err != nil {
			return err
		}
		if image != wanted && image != withHubPrefix(wanted) && c.built[wanted] == "" && c.spec.Progress != nil { // versions may differ
			c.spec.Progress(fmt.Sprintf("image %s is not available locally; using %s instead", wanted, image))
		}
		pulled[wanted] = true
	}
	return c.Each(ctx, "create", func(n *node, ctx context.Context) error {
		if n.custom != nil {
			return n.createAgent(ctx)
		}
		if !c.disks {
			return together(func() error { return n.createAgent(ctx) }, func() error { return n.createTarget(ctx, programs[n.name]) })
		}
		if err := n.createAgent(ctx); err != nil { // Its answer decides whether the target starts on a disk.
			return err
		}
		return n.createTarget(ctx, programs[n.name])
	})
}

// uninterrupted is the context of requests to the engine that are waited for.
func uninterrupted(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), engineTimeout)
}

func (c *containers) Start(ctx context.Context, name cluster.Node) error {
	if err := c.startup.Await(ctx, name); err != nil {
		return fmt.Errorf("cannot start %s: %w", name, err)
	}
	if n := c.nodes[name]; n != nil && n.custom != nil {
		if err := n.custom.start(ctx); err != nil {
			return fmt.Errorf("cannot start %s: %w", name, err)
		}
	} else if err := c.Act(ctx, "start", name, (*node).start); err != nil {
		return err
	}
	c.startup.Started(name)
	return nil
}

// Stop implements cluster.Stopper.
func (c *containers) Stop(ctx context.Context, name cluster.Node, timeout time.Duration) (status string, err error) {
	if n := c.nodes[name]; n != nil && n.custom != nil && n.life.AtRest() != nil {
		return n.custom.stop(ctx, timeout)
	}
	return c.nodes.Stop(ctx, name, timeout)
}

// RestartsOf returns how often its restart policy has restarted a node during the startup, and its last exit status.
func (c *containers) RestartsOf(name cluster.Node) (n int, status string) {
	return c.startup.RestartsOf(name)
}

// AwaitCompanions implements cluster.Accompanied.
func (c *containers) AwaitCompanions(ctx context.Context) error {
	if err := c.startup.AwaitCompanions(ctx); err != nil {
		return err
	}
	// Health checks and companions do not use the forwarded addresses, so they may have reached a node first.
	for _, name := range c.spec.Nodes {
		c.forwards.Refresh(ctx, name)
	}
	return nil
}

func (c *containers) Means(fault cluster.Fault) string {
	if fault == cluster.ClientFault {
		return "proxy"
	}
	return c.hello().Means[fault]
}

// hello is what an agent can do. All of them have the same kernel.
func (c *containers) hello() agent.Response { return c.nodes[c.spec.Nodes[0]].hello }

func (c *containers) Close() error { return c.closeOnce() }

func (c *containers) close() error {
	if c.engine == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	for _, n := range c.nodes {
		n.life.Retire()
	}
	c.startup.Dismiss()
	var terminating sync.WaitGroup
	for _, n := range c.nodes {
		if n.custom != nil {
			terminating.Go(func() {
				n.custom.interrupt()
				n.custom.terminate()
			})
		}
	}
	terminating.Wait()
	err := c.engine.remove(ctx, c.session, 0)
	for _, n := range c.nodes {
		n.close()
	}
	c.startup.Wait()
	c.forwards.Close()
	if c.reaper != nil {
		if err == nil {
			err = c.reaper.dismiss()
		} else {
			c.reaper.pipe.Close() // it goes on where we gave up
		}
	}
	c.engine.close()
	return err
}
