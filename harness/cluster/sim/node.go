package sim

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime/pprof"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks"
	"github.com/rashomon-io/rashomon/internal/analysis/logtimes"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/node/logs"
	"github.com/rashomon-io/rashomon/internal/node/nodekind"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// endBudget is for the goroutines of nodes to end, in virtual time.
const endBudget = 30 * time.Second

// leastLimit is the smallest memory or disk of a node, in bytes.
const leastLimit = 16 << 20

// A node has one life at a time, in one place.
type node struct {
	simulation *simulation
	number     int // from 1
	place      cluster.Place
	disk       *disk                                  // for Program.Run
	machine    *machine                               // nil if the nodes use Run
	kind       nodekind.Kind                          // of its first program
	contained  bool                                   // it runs an image
	companion  bool                                   // it is one of Services.Companions
	ports      []uint16                               // the main one, and those of Spec.Ports
	onCrash    func(name cluster.Node, status string) // may be nil
	clock      clock

	mu     sync.Mutex
	starts int
	state  cluster.State
	life   *life // the present or last one; nil before the first

	contents  lifecycle.Disk
	initEnded chan struct{} // closed at the end of the last init command; nil before the first

	unforwarded string // see stopsignal.Reporter; guarded by mu
}

// A life is one run of a node's program.
type life struct {
	// disconnect cuts the node off from its network and disk.
	disconnect func()
	log        *journal
	cancel     context.CancelFunc
	// These are set if the life is a process of its own.
	recordCoverage func()
	stacks         func() []byte
	takeCensus     func() []byte
	census         []byte // see package census
	name           string
	signal         func(syscall.Signal)
	// signalNamed is set in place of name and signal if the life may have several processes.
	signalNamed func(process string, signal syscall.Signal) error

	// terminateTree is set in place of terminate if the life may have several processes. See tracer.Program's Terminate.
	terminateTree func(grace time.Duration) (unforwarded func() string)

	terminate func()        // delivers SIGTERM, or cancels the context of Program.Run
	stopped   chan struct{} // nil until the life is asked to stop; closed when it has ended
	ending    string        // how it ended
}

// A storage is a node's disk, as faults and reports see it.
type storage interface {
	Harm(cluster.Harm) error
	Usage() worlds.DiskUsage
	Collect(ctx context.Context, dir string, patterns []string) error
}

func (n *node) storage() storage {
	if n.machine != nil {
		return n.machine.storage()
	}
	return n.disk
}

func (n *node) currentState() cluster.State {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.state
}

// alive returns whether the present life goes on. The caller holds mu.
func (n *node) alive() bool { return n.state == cluster.Running || n.state == cluster.Paused }

// runsImage reports whether a program needs its image. Otherwise it uses this machine's files, as in the process world.
func runsImage(program cluster.Program) bool {
	return nodekind.Of(program) == nodekind.Traced && program.Container.Image != "" && (program.Container.Only || program.Path == "")
}

func (n *node) program() (cluster.Program, error) {
	spec := n.simulation.spec
	if n.companion {
		spec.Program = func(cluster.Place) cluster.Program {
			program := spec.Services.Companions[n.place.Node]
			program.Container.Only = true
			return program
		}
	}
	program, err := spec.ProgramAt(n.place)
	kind := nodekind.Of(program)
	isFunction := kind.IsFunction()
	switch {
	case err != nil:
	case n.machine != nil && runsImage(program) != n.contained:
		err = errors.New("a simulated node cannot change between an image and another kind of program")
	case kind == nodekind.Package && program.Path != "":
		err = errors.New("a program cannot have both a Package and a Path")
	case n.machine != nil && isFunction && program.Main == nil, n.simulation.usesRun && kind != nodekind.Run:
		err = errors.New("either all simulated nodes must use Program.Run, or none")
	case isFunction && program.Path == "" && (n.machine != nil || kind == nodekind.Main) && len(program.Args)+len(program.Env) > 0:
		err = errors.New("Program.Args and Program.Env cannot apply to a simulated Program.Main, because all nodes share one process; use Program.Package")
	case isFunction && (program.Init.HasCommand() || n.machine == nil && kind == nodekind.Run && !program.Init.IsZero()):
		err = errors.New("in a simulation, Init.Args do not apply to a Go function, and Init.Files do not apply to Program.Run")
	case program.SimulatedMemory != 0 && (program.SimulatedMemory < leastLimit || isFunction):
		err = errors.New("SimulatedMemory must be at least 16 MiB, and does not apply to a Go function")
	case program.SimulatedDisk != 0 && (program.SimulatedDisk < leastLimit || kind == nodekind.Run):
		err = errors.New("SimulatedDisk must be at least 16 MiB, and does not apply to Program.Run")
	}
	return program, err
}

// maxStagger bounds how long a function waits to start after another one.
const maxStagger = 20 * time.Microsecond

// stagger returns at an instant at which no other function has started. Servers use their start time as an
// ID and as a seed.
func (n *node) stagger() {
	s := n.simulation
	for s.lastStart.Swap(now()) == now() {
		time.Sleep(1 + time.Duration(streamKey(s.seedOfStarts, fmt.Sprint(n.place.Node, now()))%uint64(maxStagger)))
	}
}

func (n *node) start() error {
	if n.kind.IsFunction() {
		n.stagger()
	}
	prepare := n.program
	if n.machine != nil {
		prepare = n.machine.prepare
	}
	program, err := prepare()
	if err == nil && n.machine == nil && program.Run == nil {
		err = errors.New("a node that began with Program.Run must keep using it")
	}
	if err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.alive() {
		return fmt.Errorf("it is already %s; kill it first", n.state)
	}
	n.starts++
	n.simulation.network.setPower(n.place.Node, true)
	if program, err = n.contents.Initialize(program, n.machine.runInit); err != nil {
		return err
	}
	log, err := n.openJournal(fmt.Sprint("start ", n.starts))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(pprof.WithLabels(context.Background(), pprof.Labels(worlds.NodeLabel, n.place.Node)))
	l := &life{log: log, cancel: cancel, terminate: cancel}
	if n.machine == nil {
		n.run(ctx, l, program)
	} else if err := n.machine.boot(ctx, l, program); err != nil {
		l.log.end("could not start")
		cancel()
		return err
	}
	n.life, n.state, n.contents.Initialized = l, cluster.Running, true
	return nil
}

func (n *node) openJournal(title string) (*journal, error) {
	file, err := logs.Open(filepath.Join(n.simulation.spec.Logs, n.place.Node), "stderr.log", n.place.Node, title)
	if err != nil {
		return nil, err
	}
	return &journal{node: n.place.Node, file: &file, times: logtimes.Append(file.Name()), writes: &n.simulation.logWrites}, nil
}

// run starts a life of Program.Run. The caller holds mu.
func (n *node) run(ctx context.Context, l *life, program cluster.Program) {
	host := n.simulation.network.join(n.place.Node)
	l.disconnect = func() { // The network goes first, so that no peer hears of a failing disk.
		host.leave()
		n.disk.unmount()
	}
	e := cluster.Env{Place: n.place, Network: host, Disk: n.disk.mount(), Now: n.clock.now, Log: l.log}
	belong(n.number)
	n.simulation.lives.Go(func() {
		pprof.SetGoroutineLabels(ctx)
		err := program.Run(ctx, e)
		pprof.SetGoroutineLabels(context.Background())
		belong(0) // Exited may lock what others need
		n.exited(l, err)
		l.cancel()
	})
	belong(0)
}

// exited ends a life whose Run has returned, if it was not killed before.
func (n *node) exited(l *life, err error) {
	status := "exit status 0"
	if err != nil {
		fmt.Fprintln(l.log, err)
		status = "exit status 1"
	}
	if n.exit(l, status) && n.onCrash != nil {
		n.onCrash(n.place.Node, status)
	}
}

// kill cuts the node off from everything at once, and then has its Run return.
func (n *node) kill() {
	hooks.EndHolderDelays()
	n.mu.Lock()
	l := n.life
	n.mu.Unlock()
	if l != nil && n.leave(l, cluster.Down, wasKilled) {
		l.cancel()
	}
}

// maxProcessName is how much of a process's name Linux keeps.
const maxProcessName = 15

// send sends a signal to the node's processes with the given name, or to all if that is empty.
func (n *node) send(process string, signal syscall.Signal) error {
	n.mu.Lock()
	l, alive, state := n.life, n.alive(), n.state
	n.mu.Unlock()
	switch {
	case !alive:
		return fmt.Errorf("it is %s", state)
	case signal < 1 || signal > 64:
		return fmt.Errorf("there is no signal %d", signal)
	case l.signalNamed != nil:
		return l.signalNamed(process, signal)
	case l.signal == nil:
		return fmt.Errorf("it has no process of its own: %w", errors.ErrUnsupported)
	case process != "" && process != l.name && process != l.name[:min(len(l.name), maxProcessName)]:
		return fmt.Errorf("it has no process named %q, only %q", process, l.name)
	case signal == syscall.SIGKILL:
		n.kill()
	case signal == syscall.SIGSTOP:
		return n.pause(true)
	case signal == syscall.SIGCONT:
		l.signal(signal)
		return n.pause(false)
	default:
		l.signal(signal)
	}
	return nil
}

func (n *node) harm(harm cluster.Harm) error {
	if harm == cluster.SlowSyncs && !overlay.Repeats() {
		return fmt.Errorf("slow disks in a simulation require the patched Go runtime; use rashomon run, hunt or test: %w", errors.ErrUnsupported)
	}
	n.mu.Lock() // so that it does not start meanwhile
	defer n.mu.Unlock()
	if n.alive() && harm.AtRest() {
		return errors.New("it is running; kill it first")
	}
	if err := n.storage().Harm(harm); err != nil {
		return err
	}
	if isPowerLoss(harm) {
		n.simulation.network.cutPower(n.place.Node)
		n.simulation.reboot(n.place.Node)
	}
	n.contents.Note(harm)
	return nil
}

// leave has whatever the life still does reach nobody. It returns false if that was so before.
func (n *node) leave(l *life, state cluster.State, how string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.life != l || !n.alive() {
		return false
	}
	if n.state == cluster.Paused {
		hold(n.number, false)
	}
	l.disconnect()
	l.log.end(how)
	n.state, l.ending = state, how
	if l.stopped != nil {
		close(l.stopped)
	}
	return true
}

// A journal is what a life says, until it ends. It implements io.Writer.
type journal struct {
	node  cluster.Node
	mu    sync.Mutex
	file  *logs.File // nil after the end
	times *logtimes.Writer
	grown int // bytes since its length was looked at

	writes *atomic.Int64 // to all journals
}

// LogWrites returns the number of writes to the nodes' logs so far. A real read in each virtual millisecond would take much longer.
func (s *simulation) LogWrites() int64 { return s.logWrites.Load() }

// unlooked is how many bytes a journal may grow until its length is looked at.
const unlooked = 1 << 20

func (j *journal) Write(text []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.file == nil {
		return len(text), nil
	}
	if j.grown += len(text); j.grown > unlooked {
		j.grown = 0
		if _, err := logs.Trim(j.file.Name(), j.node); err != nil {
			return 0, err
		}
	}
	j.times.Add(len(text), time.Now())
	defer j.writes.Add(1)
	return j.file.Write(text)
}

func (j *journal) end(how string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.file.Mark(how)
	j.file.Close()
	j.times.Close()
	j.file = nil
}
