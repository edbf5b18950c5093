package sim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/lockstep"
	"github.com/rashomon-io/rashomon/harness/internal/logs"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/world/codecoverage"
	"github.com/rashomon-io/rashomon/internal/world/gobuild"
	"github.com/rashomon-io/rashomon/internal/world/inspect"
	"github.com/rashomon-io/rashomon/internal/world/sites"
)

// A program takes up to maxStartDelay of virtual time to start. Servers use their start time as an ID and
// as a seed, so two of them must not start at once.
const maxStartDelay = 5 * time.Millisecond

// A builder builds the packages of programs, in real time.
type builder struct {
	mu    sync.Mutex
	paths map[string]string // by package and flags
}

// executable returns the path of a program's executable.
func (b *builder) executable(program cluster.Program, outside outside) (path string, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	key := fmt.Sprintf("%q %q", program.Package, program.BuildFlags)
	if b.paths[key] == "" {
		outside(func(ctx context.Context) { path, err = gobuild.Executable(ctx, program, true, nil) })
		b.paths[key] = path
	}
	return b.paths[key], err
}

// configure returns what the starts of all programs have in common. The start names the random numbers.
// A program inherits nothing from the harness's environment, which differs between machines.
func (sys *system) configure(program cluster.Program, executable, start string, process kernel.Config, home string) lockstep.Config {
	if sys.releaseCore == nil {
		sys.releaseCore = lockstep.UseOneCore()
	}
	env := slices.Clone(program.Env)
	for _, variable := range []string{
		"HOME=" + home, "TMPDIR=" + process.TempDir, "HOSTNAME=" + process.Node, "USER=root", "PATH=/usr/local/bin:/usr/bin:/bin", "TZ=UTC",
		logs.AntithesisFile(files.AntithesisDevice).Variable(),
	} {
		name, _, _ := strings.Cut(variable, "=")
		if !slices.ContainsFunc(program.Env, func(own string) bool { return strings.HasPrefix(own, name+"=") }) {
			env = append(env, variable)
		}
	}
	seed, args := streamKey(sys.seed, start), append([]string{gobuild.Name(program.Package)}, program.Args...)
	if process.Memory = memoryOf(program); process.Node != cluster.Clients { // whose programs share one disk, and so get no /proc
		process.Args = args
	}
	return lockstep.Config{
		Kernel: process, Path: executable, Args: args, Env: env, DiskLimit: diskOf(program),
		Seed: seed, Delay: time.Duration(splitMix(seed) % uint64(maxStartDelay)), DelayGap: sys.delays.gap, Sites: new(lockstep.Sites),
	}
}

// bootProgram starts a life of Program.Package. The caller holds the node's mu.
func (m *machine) bootProgram(l *life, program cluster.Program, process kernel.Config) error {
	n := m.node
	config := m.system.configure(program, m.executable, fmt.Sprint(n.place.Node, " start ", n.starts), process, n.place.Data)
	config.Wall = n.clock.showAfter
	config.Covered, config.Sites, config.Inspection = m.system.coverage.Record, &m.system.sites, n.simulation.inspection
	process.Files.SetAntithesis(logs.NewAntithesisFile(filepath.Join(n.simulation.spec.Logs, n.place.Node), n.starts))
	config.Exited = func(exit lockstep.Exit) {
		if exit.OutOfMemory {
			m.exited(l, outOfMemory(config.Kernel.Memory))
		} else if !exit.Escaped {
			m.exited(l, exit.Error())
		} else if n.leave(l, cluster.Down, "was stopped by the simulation") { // which is no crash of the server
			l.cancel()
		}
	}
	belong(n.number)
	defer belong(0)
	started, err := lockstep.Start(config)
	if err != nil {
		process.Files.Release()
		return err
	}
	l.disconnect, l.signal, l.recordCoverage, l.name = started.Kill, started.Signal, started.RecordCoverage, config.Args[0]
	m.pastWork = m.work()
	m.process, l.terminate, l.stacks = started, func() { started.Signal(syscall.SIGTERM) }, started.Stacks
	l.takeCensus = started.Census
	return nil
}

// awaitDebugger returns when a debugger has attached to the harness's process.
func awaitDebugger(session *inspect.Session, debugger int) { lockstep.AwaitDebugger(session, debugger) }

// writeCoverage stores the code that the nodes' programs have run and the sites that they have visited, after they have ended.
func (sys *system) writeCoverage() error {
	logs := sys.simulation.spec.Logs
	profile, err := sys.coverage.Profile()
	if err == nil && len(profile.Packages) > 0 {
		err = profile.Write(logs)
	}
	return errors.Join(err, sys.sites.Visits.Write(logs, xslices.FilterMap(profile.Packages, func(p codecoverage.Package) (string, bool) { return p.Path, !p.Dependency })))
}

// Break implements sites.Breaker.
func (s *simulation) Break(b sites.Breakpoint) (cancel func(), err error) {
	if !slices.ContainsFunc(s.spec.Nodes, func(name cluster.Node) bool { return !s.nodes[name].inProcess }) {
		return nil, sites.ErrUnsupported
	}
	return s.system.sites.Break(b)
}

// CountVisits implements sites.Breaker.
func (s *simulation) CountVisits(on bool) {
	if s.system != nil {
		s.system.sites.Counting = on
	}
}

// launches are the programs that clients run, and the init commands of nodes.
type launches struct {
	disk    *files.Disk // nil before the first
	count   int
	running []*launch
}

// A launch is one start of such a program.
type launch struct {
	process *lockstep.Process
	ended   chan struct{}
	exit    lockstep.Exit
}

// Launch starts program.Package on the clients' host. Its working directory is dir, a real one that it can
// only read, and its home directory is simulated. Stdin may be nil. The error of wait has a method ExitCode.
func (s *simulation) Launch(program cluster.Program, dir string, stdin io.Reader, stdout, stderr io.Writer) (kill func(), wait func() error, err error) {
	sys := s.system
	if sys == nil {
		return nil, nil, errors.New("a simulated client program requires nodes that use Program.Package or Program.Main")
	}
	executable, err := sys.builder.executable(program, s.outside)
	if err != nil {
		return nil, nil, err
	}
	home := path.Join(nodeRoot, cluster.Clients, "data")
	table, err := sys.startLaunch(home, dir, stdout, stderr)
	if err != nil {
		return nil, nil, err
	}
	if stdin == nil {
		stdin = strings.NewReader("")
	}
	table.SetStdin(stdin)
	sys.launches.count++
	config := sys.configure(program, executable, fmt.Sprint("client ", sys.launches.count), kernel.Config{
		Node: cluster.Clients, PID: 100_000 + sys.launches.count, TempDir: home, Stack: sys.stack, Files: table, Stderr: stderr,
		Wall: func(now int64) int64 { return now + programsAhead }, Escaped: func(what string) { sys.escape(cluster.Clients, what) },
	}, home)
	config.Wall = func(now, _ int64) int64 { return now + programsAhead }
	l, err := sys.launches.start(config)
	if err != nil {
		return nil, nil, err
	}
	return func() { sys.launches.end(l, lockstep.Exit{Signal: syscall.SIGKILL}) }, l.wait, nil
}

// start starts a program. If that fails, it releases the program's files.
func (all *launches) start(config lockstep.Config) (_ *launch, err error) {
	started := &launch{ended: make(chan struct{})}
	config.Exited = func(exit lockstep.Exit) { all.end(started, exit) }
	if started.process, err = lockstep.Start(config); err != nil {
		config.Kernel.Files.Release()
		return nil, err
	}
	all.running = append(all.running, started)
	return started, nil
}

// startLaunch returns the files of a client's program.
func (sys *system) startLaunch(home, dir string, stdout, stderr io.Writer) (*files.Table, error) {
	if sys.closed {
		return nil, errors.New("the cluster is closed")
	}
	if sys.launches.disk == nil {
		backing := filepath.Join(sys.backing, cluster.Clients)
		err := os.MkdirAll(backing, 0o700)
		if err == nil {
			sys.launches.disk, err = files.NewDisk(files.Config{
				Backing: backing, Data: home, Temp: tempDir(cluster.Clients), SyncTime: func() time.Duration { return 0 },
				Now: func() time.Time { return time.Unix(0, now()+programsAhead) },
			})
		}
		if err != nil {
			return nil, err
		}
		sys.launches.disk.Limit(defaultDisk)
	}
	table, err := sys.launches.disk.Start(cluster.Program{}, stdout, stderr)
	if err != nil || dir == "" {
		return table, err
	}
	if err := table.Chdir(dir); err != nil {
		table.Release()
		return nil, &os.PathError{Op: "chdir", Path: dir, Err: err}
	}
	return table, nil
}

func (l *launch) wait() error {
	if <-l.ended; l.exit != (lockstep.Exit{}) {
		return l.exit
	}
	return nil
}

// end kills a program, unless it has ended.
func (all *launches) end(l *launch, exit lockstep.Exit) {
	if i := slices.Index(all.running, l); i >= 0 {
		all.running, l.exit = slices.Delete(all.running, i, i+1), exit
		l.process.Kill()
		close(l.ended)
	}
}

func (all *launches) close() {
	for len(all.running) > 0 {
		all.end(all.running[0], lockstep.Exit{Signal: syscall.SIGKILL})
	}
	if all.disk != nil {
		all.disk.Close()
	}
}
