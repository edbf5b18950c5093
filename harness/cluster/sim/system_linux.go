package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"runtime/pprof"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/containerrules"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/lockstep"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
	"github.com/rashomon-io/rashomon/internal/analysis/simlimits"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
	"github.com/rashomon-io/rashomon/internal/build/imagefiles"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
	"github.com/rashomon-io/rashomon/internal/node/nodekind"
)

// nodeRoot is the parent of the directories that nodes see.
const nodeRoot = kernel.Root

// A delayLevel says how often the goroutines of nodes are delayed.
type delayLevel struct {
	gap       time.Duration // the mean time between a node's delays; for a Program.Main, between those of lock holders
	stallOdds uint64        // for a Program.Main: one in this many locks of a mutex is delayed
}

var delayLevels = [...]delayLevel{{}, {200 * time.Millisecond, 20_000}, {40 * time.Millisecond, 2_000}, {10 * time.Millisecond, 200}}

// delayLevelOf returns the level of a seed.
func delayLevelOf(seed uint64) delayLevel {
	return delayLevels[streamKey(seed, "stalls")%uint64(len(delayLevels))]
}

// A system is the simulated operating system of nodes that do not use Program.Run.
type system struct {
	simulation      *simulation
	stack           *sockets.Stack
	clients         *kernel.Process
	clientDisk      *files.Disk // nil before their first program
	shared          sharedVolumes
	launches        launches
	launched        int // how many programs other than nodes have started
	host            hostView
	images          imageStore
	untested        []string // see Untested
	deviations      simlimits.Log
	admitted        []files.Original // by admitOriginal, sorted by their real paths
	builder         builder
	coverage        codecoverage.Recorder
	sites           lockstep.Sites
	releaseCore     func() // nil before the first program starts
	seed            uint64
	delays          delayLevel
	backing         string // the directory of the nodes' real files
	escaped, closed bool
	unreported      error // the first escape, if the spec has no Lost function
}

// A machine runs the processes of one node.
type machine struct {
	system     *system
	node       *node
	disk       *files.Disk
	process    any                // the latest *kernel.Process, *lockstep.Process or tracer.Program
	refusals   *simlimits.Process // of that process
	program    cluster.Program    // of that process
	outgrown   string             // see simulation.Outgrown
	pastWork   time.Duration      // of the starts before that; see Work
	executable string             // of the next start, if that is of a Program.Package
	container  *container         // nil unless it runs an image
	commands   launches           // see containers.Execute
}

// startSystem gives the nodes machines, IP addresses and data directories, and connects the clients'
// sockets to them. The programs are those of the nodes and companions at provisional places.
func (s *simulation) startSystem(seed uint64, programs map[string]cluster.Program) error {
	if err := hooks.Available(); err != nil {
		return err
	}
	if !overlay.Repeats() {
		return hooks.ErrUnpatched
	}
	sys := &system{
		simulation: s, backing: filepath.Join(s.spec.Logs, ".disks"), builder: builder{paths: map[string]string{}},
		images: imageStore{byName: map[string]*imagefiles.Image{}}, seed: seed, delays: delayLevelOf(seed),
	}
	places := func() []cluster.Place {
		return placesOf(s.spec, func(node cluster.Node, i int) string { return s.ipAddress(node, s.nodes[node].ports[i]) })
	}
	if s.contained {
		err := checkServices(s.spec.Services, programs)
		if err == nil {
			sys.shared, err = sys.newSharedVolumes(programs)
		}
		if err != nil {
			return err
		}
		for _, usual := range places() {
			if err := sys.chooseImagePorts(s.nodes[usual.Node], usual); err != nil {
				return err
			}
		}
	} else if s.sharesLoopback() {
		s.useLoopback()
	}
	s.directDistance = s.chooseDirectDistance()
	direct := map[uint16]uint16{}
	for _, place := range places() {
		n := s.nodes[place.Node]
		n.place = place
		for _, port := range n.ports {
			if s.directDistance > 0 {
				direct[s.directPort(port)] = port
			}
		}
	}
	sys.stack = sockets.NewStack(s.network, s.hosts, direct)
	if s.onLoopback {
		sys.stack.ShareLoopback()
	}
	sys.clients = kernel.InterceptClients(kernel.Config{Stack: sys.stack, Escaped: func(what string) { sys.escape(cluster.Clients, what) }})
	s.system = sys
	for _, name := range s.hosts {
		n, backing := s.nodes[name], filepath.Join(sys.backing, name)
		place := n.place
		place.Data = path.Join(nodeRoot, name, "data")
		if n.contained {
			place.Data = containerrules.Data
		}
		if err := os.MkdirAll(backing, 0o700); err != nil {
			return err
		}
		disk, err := files.NewDisk(files.Config{
			Backing: backing, Data: place.Data, Temp: tempDir(place.Node), Seed: streamKey(seed, place.Node+" losses"), Trace: n.disk.trace,
			SyncTime: func() time.Duration { return syncDuration(n.disk.syncs, n.disk.syncTime) },
			Now:      func() time.Time { return time.Unix(0, n.clock.shows(now())) },
			Reads:    sys.admitOriginal,
			// Databases such as PostgreSQL refuse to run as root. Systems without dependencies may rely on being root.
			Unprivileged: !n.contained && len(s.spec.Dependencies) > 0,
		})
		if err != nil {
			return err
		}
		n.place, n.machine = place, &machine{system: sys, node: n, disk: disk}
		if n.contained {
			n.machine.contain()
			if _, err := n.machine.prepare(); err != nil { // so that no start waits for an image
				return fmt.Errorf("%s: %w", name, err)
			}
		}
	}
	return nil
}

// allTraced reports whether every node is an executable or an image.
func (s *simulation) allTraced() bool {
	return !slices.ContainsFunc(s.hosts, func(name string) bool { return s.nodes[name].kind != nodekind.Traced })
}

// sharesLoopback reports whether the nodes run as local processes would, without addresses of their own.
func (s *simulation) sharesLoopback() bool {
	services := s.spec.Services
	fixedPort := slices.ContainsFunc(s.hosts, func(name string) bool { return cmp.Or(services.Port, services.Hosts[name].Ports[""]) != 0 })
	return !fixedPort && !services.HostNames && s.allTraced()
}

// chooseDirectDistance returns how far the direct ports are from the nodes' own, or 0 if they need none.
func (s *simulation) chooseDirectDistance() uint16 {
	switch {
	case !s.allTraced():
		return 20000
	case slices.Contains(s.spec.Faults, cluster.ClientFault):
		return 20511 // A server's undeclared ports are often a round number away, as Sentinel's is from that of Redis.
	}
	return 0
}

func tempDir(node cluster.Node) string { return path.Join(nodeRoot, node, "tmp") }

// escape ends the trial, because its verdict would not cover what the node did.
func (sys *system) escape(name cluster.Node, what string) {
	if sys.escaped || sys.closed {
		return
	}
	sys.escaped = true
	other := "process"
	if sys.simulation.contained {
		other = "docker"
	}
	how := what + ", which the simulation cannot control (the " + other + " world can run it)"
	if lost := sys.simulation.spec.Lost; lost != nil {
		lost(name, how)
	} else {
		sys.unreported = fmt.Errorf("%s %s", name, how)
	}
}

// close must be called after all nodes have been killed.
func (sys *system) close() error {
	sys.closed = true
	sys.launches.close()
	for _, disk := range []*files.Disk{sys.clientDisk, sys.shared.disk} {
		if disk != nil {
			disk.Close()
		}
	}
	if sys.releaseCore != nil {
		sys.releaseCore()
	}
	sys.clients.CloseSockets()
	for _, name := range sys.simulation.hosts {
		if m := sys.simulation.nodes[name].machine; m != nil {
			m.disk.Close()
		}
	}
	return errors.Join(sys.unreported, sys.writeCoverage(), sys.host.inputs.Write(sys.simulation.spec.Logs), os.RemoveAll(sys.backing))
}

func (m *machine) storage() storage {
	if m.container != nil {
		return containerDisk{m.disk, m.container}
	}
	return m.disk
}

// prepare returns the program of the next start, and builds its package or gets its image.
//
// For Program.Main, it gives the data directory a new path first. Pebble, for one, keeps the paths that it
// has locked in a global variable, which survives a kill.
func (m *machine) prepare() (program cluster.Program, err error) {
	n := m.node
	if n.kind.IsFunction() {
		n.place.Data = m.disk.Alias(fmt.Sprint(n.place.Node, ".", starts.Add(1)))
	}
	program, err = n.program()
	if err == nil && nodekind.Of(program) == nodekind.Package {
		m.executable, err = m.system.builder.executable(program, n.simulation.outside)
	} else if err == nil && m.container != nil {
		m.container.image, err = m.system.image(program)
	}
	m.disk.Limit(diskOf(program))
	return program, err
}

// configure returns what all processes of the node have in common.
func (m *machine) configure(pid int, stderr io.Writer) kernel.Config {
	name := m.node.place.Node
	return kernel.Config{
		Node: name, PID: pid, TempDir: tempDir(name), Stack: m.system.stack, Stderr: stderr, Wall: m.node.clock.readDistinct,
		Escaped:  func(what string) { m.system.escape(name, what) },
		Refusals: &simlimits.Process{Log: &m.system.deviations, Node: name},
	}
}

// boot starts a life of the node. The caller holds its mu.
func (m *machine) boot(ctx context.Context, l *life, program cluster.Program) (err error) {
	n, place := m.node, m.node.place
	config := m.configure(1000*n.number+n.starts, l.log)
	m.refusals = config.Refusals
	m.program = program
	m.outgrown = ""
	kind := nodekind.Of(program) // An upgrade may change it.
	if kind == nodekind.Traced {
		return m.bootTraced(l, program, config)
	}
	var recent recentLog
	if kind.IsFunction() {
		config.Stderr = io.MultiWriter(&recent, l.log)
	}
	if config.Files, err = m.disk.Start(program, config.Stderr, config.Stderr); err != nil {
		return err
	}
	config.Args, config.Memory, config.StallOdds = []string{"node"}, memoryOf(program), m.system.delays.stallOdds
	config.Exited = func(status string) { m.exited(l, recent.explain(status)) }
	if kind == nodekind.Package {
		return m.bootProgram(l, program, config)
	}
	config.HolderGap = m.system.delays.gap
	if config.StallOdds > 0 && !n.simulation.inspection.KeepsMainDelays() {
		config.StallOdds, config.HolderGap = 0, 0
	}
	process := kernel.NewProcess(config)
	m.process, l.disconnect, l.terminate = process, process.Kill, func() { process.Terminate(runpolicy.Signal(program.StopSignal)) }
	belong(n.number)
	go func() {
		pprof.SetGoroutineLabels(ctx)
		process.Run(func() error { return program.Main(place) })
	}()
	belong(0)
	return nil
}

// exited ends a life whose process has exited or crashed.
func (m *machine) exited(l *life, status string) {
	n, status := m.node, m.explain(status)
	pprof.SetGoroutineLabels(context.Background())
	belong(0)
	hooks.EndHolderDelays()
	if n.exit(l, status) && n.onCrash != nil {
		n.simulation.lives.Go(func() { n.onCrash(n.place.Node, status) })
	}
	l.cancel()
}
