package sim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"runtime/pprof"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/lockstep"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/overlay"
	"github.com/rashomon-io/rashomon/internal/world/codecoverage"
)

// nodeRoot is the parent of the directories that nodes see.
const nodeRoot = kernel.Root

// A delayLevel says how often the goroutines of nodes are delayed.
type delayLevel struct {
	gap       time.Duration // for a Program.Package: the mean time between a node's delays
	stallOdds uint64        // for a Program.Main: one in this many locks of a mutex is delayed
}

var delayLevels = [...]delayLevel{{}, {200 * time.Millisecond, 20_000}, {40 * time.Millisecond, 2_000}, {10 * time.Millisecond, 200}}

// delayLevelOf returns the level of a seed.
func delayLevelOf(seed uint64) delayLevel {
	return delayLevels[streamKey(seed, "stalls")%uint64(len(delayLevels))]
}

// A system is the simulated operating system of nodes that use Program.Package or Program.Main.
type system struct {
	simulation      *simulation
	stack           *sockets.Stack
	clients         *kernel.Process
	launches        launches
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
	process    interface{ Refused() string } // the latest, or nil
	pastWork   time.Duration                 // of the starts before that; see Work
	executable string                        // of the next start, if that is of a Program.Package
}

// startSystem gives the nodes machines, IP addresses and data directories, and connects the clients'
// sockets to them.
func (s *simulation) startSystem(seed uint64) error {
	if err := hooks.Available(); err != nil {
		return err
	}
	if !overlay.Repeats() {
		return hooks.ErrUnpatched
	}
	direct := map[uint16]uint16{}
	for i := range len(s.spec.Ports) + 1 {
		direct[directPort(s.port(i))] = s.port(i)
	}
	sys := &system{
		simulation: s, stack: sockets.NewStack(s.network, s.spec.Nodes, direct), backing: filepath.Join(s.spec.Logs, ".disks"),
		builder: builder{paths: map[string]string{}}, seed: seed, delays: delayLevelOf(seed),
	}
	sys.clients = kernel.InterceptClients(kernel.Config{Stack: sys.stack, Escaped: func(what string) { sys.escape(cluster.Clients, what) }})
	s.system = sys
	for _, place := range placesOf(s.spec, func(node cluster.Node, i int) string { return s.ipAddress(node, s.port(i)) }) {
		n, backing := s.nodes[place.Node], filepath.Join(sys.backing, place.Node)
		place.Data = path.Join(nodeRoot, place.Node, "data")
		if err := os.MkdirAll(backing, 0o700); err != nil {
			return err
		}
		disk, err := files.NewDisk(files.Config{
			Backing: backing, Data: place.Data, Temp: tempDir(place.Node), Seed: streamKey(seed, place.Node+" losses"), Trace: n.disk.trace,
			SyncTime: func() time.Duration { return syncDuration(n.disk.syncs, n.disk.syncTime) },
			Now:      func() time.Time { return time.Unix(0, n.clock.shows(now())) },
		})
		if err != nil {
			return err
		}
		n.place, n.machine = place, &machine{system: sys, node: n, disk: disk}
	}
	return nil
}

func tempDir(node cluster.Node) string { return path.Join(nodeRoot, node, "tmp") }

// escape ends the trial, because its verdict would not cover what the node did.
func (sys *system) escape(name cluster.Node, what string) {
	if sys.escaped || sys.closed {
		return
	}
	sys.escaped = true
	how := what + ", which the simulation cannot control (the process world can run it)"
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
	if sys.releaseCore != nil {
		sys.releaseCore()
	}
	sys.clients.CloseSockets()
	for _, name := range sys.simulation.spec.Nodes {
		if m := sys.simulation.nodes[name].machine; m != nil {
			m.disk.Close()
		}
	}
	return errors.Join(sys.unreported, sys.writeCoverage(), os.RemoveAll(sys.backing))
}

func (m *machine) storage() storage { return m.disk }

// prepare returns the program of the next start, and builds its package.
//
// For Program.Main, it gives the data directory a new path first. Pebble, for one, keeps the paths that it
// has locked in a global variable, which survives a kill.
func (m *machine) prepare() (program cluster.Program, err error) {
	n := m.node
	if n.inProcess {
		n.place.Data = m.disk.Alias(fmt.Sprint(n.place.Node, ".", starts.Add(1)))
	}
	if program, err = n.program(); err == nil && program.Package != "" {
		m.executable, err = m.system.builder.executable(program, n.simulation.outside)
	}
	m.disk.Limit(diskOf(program))
	return program, err
}

// boot starts a life of Program.Package or Program.Main. The caller holds the node's mu.
func (m *machine) boot(ctx context.Context, l *life, program cluster.Program) error {
	n, name, place := m.node, m.node.place.Node, m.node.place
	var log io.Writer = l.log
	var recent recentLog
	if program.Package == "" {
		log = io.MultiWriter(&recent, l.log)
	}
	table, err := m.disk.Start(program, log, log)
	if err != nil {
		return err
	}
	config := kernel.Config{
		Node: name, PID: 1000*n.number + n.starts, TempDir: tempDir(name), Stack: m.system.stack, Files: table, Stderr: log,
		Args: []string{"node"}, Memory: memoryOf(program), StallOdds: m.system.delays.stallOdds, Wall: n.clock.readDistinct,
		Exited:  func(status string) { m.exited(l, recent.explain(status)) },
		Escaped: func(what string) { m.system.escape(name, what) },
	}
	if program.Package != "" {
		return m.bootProgram(l, program, config)
	}
	if config.StallOdds > 0 && !n.simulation.inspection.KeepsMainDelays() {
		config.StallOdds = 0
	}
	process := kernel.NewProcess(config)
	m.process, l.disconnect, l.terminate = process, process.Kill, process.Terminate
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
	if n.exit(l, status) && n.simulation.spec.Exited != nil {
		n.simulation.lives.Go(func() { n.simulation.spec.Exited(n.place.Node, status) })
	}
	l.cancel()
}
