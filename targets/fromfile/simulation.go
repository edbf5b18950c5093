package fromfile

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/describe/description"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

// A launcher is a simulated cluster. Launch starts a program as a deterministic process on the
// clients' host. The streams must be in memory, and created inside the simulation.
type launcher interface {
	Launch(program cluster.Program, dir string, direct bool, stdin io.Reader, stdout, stderr io.Writer) (kill func(), wait func() error, err error)
	LaunchedAddress(address string) (_ string, direct bool)
}

// commandObstacle returns which command of the file keeps the simulation from being the default, or "".
func (f *file) commandObstacle() string {
	if f.Client.program != nil && f.Client.source == nil {
		return "the client's command is simulated only with --world sim"
	}
	if f.Drivers != nil {
		return "the drivers' commands are simulated only with --world sim"
	}
	if slices.ContainsFunc(f.described.Roles, func(r description.Role) bool { return r.Dependency && !r.Package }) {
		return "" // The simulation then runs executables anyway.
	}
	for _, s := range f.steps {
		if len(s.Run) > 0 {
			return fmt.Sprintf("the command of %q is simulated only with --world sim", s.key)
		}
	}
	return ""
}

// simulationReason says why the simulation is the default.
func (f *file) simulationReason() string {
	nodes, world := "the nodes", worldrules.Process
	if slices.ContainsFunc(f.Roles, func(r role) bool { return r.Dependency }) {
		nodes += " under test"
	}
	if f.firstOfRoles(f.needsAddresses) != "" {
		world = worldrules.Netns
	}
	return nodes + " are Go packages (--world " + world + " runs them as real processes)"
}

// simulatesOwnAddresses reports whether the file asks for the simulation of programs, not images, that need an address each.
func (f *file) simulatesOwnAddresses() bool {
	needsAddresses := f.firstOfRoles(f.needsAddresses) != ""
	return f.Trial.World == worldrules.Sim && needsAddresses && !slices.ContainsFunc(f.inherited, f.simulatesImage)
}

// simulatesImage reports whether the nodes use their image in the simulation. They do if they would in their default world.
func (f *file) simulatesImage(r role) bool {
	namesDocker := !r.Image.isEmpty() && f.Trial.World == worldrules.Docker
	needsImage := !r.runsOnHost() || r.lacksProgram
	return needsImage || namesDocker || f.driversUseImages()
}

// runCommand runs a run or go step to its end, or kills it when ctx ends.
func (a *asker) runCommand(ctx context.Context, s *step, q question, words []string, stdout, stderr io.Writer) (err error) {
	simulation, simulated := cluster.As[launcher](a.cluster)
	if !simulated {
		if words, err = s.source.resolve(ctx, words); err != nil {
			return broken(err)
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	var kill func()
	var wait func() error
	if simulated {
		kill, wait, err = simulation.Launch(s.source.with(words), q.Dir, q.network.direct, nil, stdout, stderr)
	} else {
		kill, wait, err = launch(commandIn(q.Dir, words, stdout, stderr), q.network.namespace)
	}
	if err != nil {
		return broken(err)
	}
	defer context.AfterFunc(ctx, kill)()
	return wait()
}

// startSimulated starts a client program in the simulation. It uses net.Pipe for its deadlines.
func (p *programs) startSimulated(network clientNetwork) (*program, error) {
	stdin, in := net.Pipe()
	out, stdout := net.Pipe()
	c := &program{name: p.logs.nextProgram(), requests: p.logs.requests, network: network, started: time.Now(), ended: make(chan struct{})}
	c.stderr.log, c.stderr.source = p.logs.stderr, c.name
	c.in, c.out, c.lines, c.end = in, out, bufio.NewReader(out), sync.OnceFunc(c.finish)
	kill, wait, err := p.simulation.Launch(p.source.with(p.command), p.dir, network.direct, stdin, stdout, &c.stderr)
	if err != nil {
		return nil, broken(fmt.Errorf("cannot start the client program: %w", err))
	}
	exited := make(chan error, 1)
	go func() {
		exited <- wait()
		stdin.Close()
		stdout.Close()
	}()
	c.kill = kill
	c.wait = func() error {
		// The pipe has no buffer, so output that nobody reads would keep the program from ending.
		out.SetReadDeadline(time.Time{})
		go io.Copy(io.Discard, out)
		return <-exited
	}
	return c, nil
}
