package sim

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/lockstep"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/node/logs"
	"github.com/rashomon-io/rashomon/internal/node/nodekind"
	"github.com/rashomon-io/rashomon/internal/node/sites"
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

// defaultEnv returns the variables that a program has unless it sets them.
func defaultEnv(home string, process kernel.Config) []string {
	return []string{
		"HOME=" + home, "TMPDIR=" + process.TempDir, "HOSTNAME=" + process.Node, "USER=root", "PATH=/usr/local/bin:/usr/bin:/bin", "TZ=UTC",
		logs.AntithesisFile(files.AntithesisDevice).Variable(),
	}
}

func (sys *system) useOneCore() {
	if sys.releaseCore == nil {
		sys.releaseCore = lockstep.UseOneCore()
	}
}

// configure returns what the starts of all packages have in common. The start names the random numbers.
// A program inherits nothing from the harness's environment, which differs between machines.
func (sys *system) configure(program cluster.Program, executable, start string, process kernel.Config, home string) lockstep.Config {
	sys.useOneCore()
	env := slices.Clone(program.Env)
	for _, variable := range defaultEnv(home, process) {
		name, _, _ := strings.Cut(variable, "=")
		if !slices.ContainsFunc(program.Env, func(own string) bool { return strings.HasPrefix(own, name+"=") }) {
			env = append(env, variable)
		}
	}
	seed, args := streamKey(sys.seed, start), append([]string{gobuild.Name(program.Package)}, program.Args...)
	process.Memory = memoryOf(program)
	if process.Node != cluster.Clients { // whose programs share one disk, and so get no /proc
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
	config.Exited = m.onExit(l)
	belong(n.number)
	defer belong(0)
	started, err := lockstep.Start(config)
	if err != nil {
		process.Files.Release()
		return err
	}
	l.disconnect, l.signal, l.recordCoverage, l.name = started.Kill, started.Signal, started.RecordCoverage, config.Args[0]
	m.pastWork = m.work()
	m.process, l.terminate, l.stacks = started, func() { started.Signal(runpolicy.Signal(program.StopSignal)) }, started.Stacks
	l.takeCensus = started.Census
	return nil
}

// onExit returns the function that ends a life whose program has ended by itself.
func (m *machine) onExit(l *life) func(kernel.Exit) {
	return func(exit kernel.Exit) {
		if exit.OutOfMemory {
			m.exited(l, m.outOfMemory())
		} else if !exit.Escaped {
			m.exited(l, exit.Error())
		} else if m.node.leave(l, cluster.Down, "was stopped by the simulation") { // which is no crash of the server
			l.cancel()
		}
	}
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
	if !slices.ContainsFunc(s.spec.Nodes, func(name cluster.Node) bool { return s.nodes[name].kind == nodekind.Package }) {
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
