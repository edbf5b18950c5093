package sim

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/lockstep"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/tracer"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/node/logs"
	"github.com/rashomon-io/rashomon/internal/node/nodekind"
)

// clientHome is the home directory of the programs that clients run.
const clientHome = nodeRoot + "/" + cluster.Clients + "/data"

// launches are running programs that are not nodes: those of clients, init commands, or commands in a container.
type launches struct{ running []*launch }

// A launch is one start of such a program.
type launch struct {
	process interface{ Kill() }
	ended   chan struct{}
	exit    kernel.Exit
}

// Launch starts program.Package or program.Path on the clients' host. Its working directory is dir, a real one that it can
// only read, and its home directory is simulated. It sees the data directories of nodes that are not containers. It reaches the
// nodes at their own ports, and bypasses the links if direct is set. Stdin may be nil. The error of wait has a method ExitCode.
func (s *simulation) Launch(program cluster.Program, dir string, direct bool, stdin io.Reader, stdout, stderr io.Writer) (kill func(), wait func() error, err error) {
	sys := s.system
	if sys == nil {
		return nil, nil, errors.New("a simulated client program cannot be combined with nodes that use Program.Run")
	}
	var executable string
	isPackage := nodekind.Of(program) == nodekind.Package
	if isPackage {
		if executable, err = sys.builder.executable(program, s.outside); err != nil {
			return nil, nil, err
		}
	}
	table, err := sys.clientFiles(stdout, stderr)
	if err != nil {
		return nil, nil, err
	}
	table.SetAntithesis(logs.NewAntithesisFile(filepath.Join(s.spec.Logs, driverrun.LogsDir), 1))
	if stdin == nil {
		stdin = strings.NewReader("")
	}
	config := kernel.Config{
		Node: cluster.Clients, PID: sys.nextLaunchPID(), TempDir: clientHome, Stack: sys.stack, Files: table, Stderr: stderr,
		Route: sockets.OverLinks, Wall: s.clientWall, Escaped: func(what string) { sys.escape(cluster.Clients, what) },
	}
	if direct {
		config.Route = sockets.PastLinks
	}
	var l *launch
	start := fmt.Sprint("client ", sys.launched)
	if !isPackage {
		l, err = sys.launchTraced(program, dir, start, config, stdin)
	} else if err = enterDir(table, dir); err == nil {
		table.SetStdin(stdin)
		config := sys.configure(program, executable, start, config, clientHome)
		config.Wall = func(now, _ int64) int64 { return s.clientWall(now) }
		l, err = sys.launches.start(config)
	}
	if err != nil {
		return nil, nil, err
	}
	return func() { sys.launches.end(l, kernel.Exit{Signal: syscall.SIGKILL}) }, l.wait, nil
}

// LaunchedAddress translates an address for a program that Launch starts, and reports whether it is one that bypasses the links.
func (s *simulation) LaunchedAddress(address string) (_ string, direct bool) {
	if s.directDistance == 0 {
		return address, false
	}
	for _, name := range s.spec.Nodes {
		for _, port := range s.nodes[name].ports {
			if address == s.ipAddress(name, s.directPort(port)) {
				return s.ipAddress(name, port), true
			}
		}
	}
	return address, false
}

func (sys *system) nextLaunchPID() int {
	sys.launched++
	return 100_000 + sys.launched
}

// enterDir changes a program's working directory, unless dir is empty. After an error, its files are released.
func enterDir(table *files.Table, dir string) error {
	if dir == "" {
		return nil
	}
	if err := table.Chdir(dir); err != nil {
		table.Release()
		return fmt.Errorf("working directory %s: %w", dir, err)
	}
	return nil
}

// clientFiles returns the files of a new program of the clients.
func (sys *system) clientFiles(stdout, stderr io.Writer) (*files.Table, error) {
	if sys.closed {
		return nil, errors.New("the cluster is closed")
	}
	if sys.clientDisk == nil {
		backing := filepath.Join(sys.backing, cluster.Clients)
		err := os.MkdirAll(backing, 0o700)
		if err == nil {
			sys.clientDisk, err = files.NewDisk(files.Config{
				Backing: backing, Data: clientHome, Temp: tempDir(cluster.Clients), SyncTime: func() time.Duration { return 0 },
				Now: func() time.Time { return time.Unix(0, sys.simulation.clientWall(now())) }, Reads: sys.admitOriginal,
			})
		}
		if err != nil {
			return nil, err
		}
		sys.clientDisk.Limit(defaultDisk)
		for _, name := range sys.simulation.spec.Nodes {
			if n := sys.simulation.nodes[name]; !n.contained {
				sys.clientDisk.Visit(n.machine.disk)
			}
		}
	}
	return sys.clientDisk.Join(stdout, stderr), nil
}

// start starts a Go package. If that fails, it releases the program's files.
func (all *launches) start(config lockstep.Config) (_ *launch, err error) {
	started := &launch{ended: make(chan struct{})}
	config.Exited = func(exit kernel.Exit) { all.end(started, exit) }
	if started.process, err = lockstep.Start(config); err != nil {
		config.Kernel.Files.Release()
		return nil, err
	}
	all.running = append(all.running, started)
	return started, nil
}

// startTraced is like start for another program.
func (all *launches) startTraced(config tracer.Config) (_ *launch, err error) {
	started := &launch{ended: make(chan struct{})}
	config.Exited = func(exit kernel.Exit) { all.end(started, exit) }
	if started.process, err = tracer.Start(config); err != nil {
		return nil, err
	}
	all.running = append(all.running, started)
	return started, nil
}

func (l *launch) wait() error {
	<-l.ended
	if l.exit != (kernel.Exit{}) {
		return l.exit
	}
	return nil
}

// end kills a program, unless it has ended.
func (all *launches) end(l *launch, exit kernel.Exit) {
	if i := slices.Index(all.running, l); i >= 0 {
		all.running, l.exit = slices.Delete(all.running, i, i+1), exit
		l.process.Kill()
		close(l.ended)
	}
}

func (all *launches) close() {
	for len(all.running) > 0 {
		all.end(all.running[0], kernel.Exit{Signal: syscall.SIGKILL})
	}
}
