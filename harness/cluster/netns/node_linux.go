package netns

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agents"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/datadir"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/power"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/harness/cluster/netns/internal/host"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/node/logs"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// nobody is the user and group that nodes see if the harness runs as root.
const nobody = 65534

// A node is a machine that runs the target's program.
type node struct {
	*machine
	life  lifecycle.Node[*run]
	spec  cluster.Spec
	place cluster.Place
	dir   *datadir.Dir
	doors []*proxy.Door
	power power.Switch
}

// Life implements lifecycle.Nodes' constraint.
func (n *node) Life() *lifecycle.Node[*run] { return &n.life }

func (n *node) program() (cluster.Program, error) {
	program, err := n.spec.ProgramAt(n.place)
	if err != nil {
		return program, err
	}
	if program.Container.Only {
		return program, fmt.Errorf("the node runs the image %s, which requires a container; use --world docker", program.Container.Image)
	}
	return program, n.dir.Note(program)
}

func (n *node) start(ctx context.Context) error {
	program, err := n.program()
	if err == nil && program.Package != "" {
		program.Path, err = gobuild.Executable(ctx, program, false, nil)
	}
	if err != nil {
		return err
	}
	return n.life.Start(ctx, program, func(program cluster.Program, output logs.Output) (*run, error) {
		if err := n.dir.Write(datadir.Files(program)); err != nil {
			return nil, err
		}
		program.Env = append([]string{output.Antithesis.Start()}, program.Env...)
		command, err := n.command(program)
		if err != nil {
			return nil, err
		}
		if err := n.restorePower(ctx); err != nil {
			return nil, err
		}
		stdin, keep, err := os.Pipe()
		if err != nil {
			return nil, err
		}
		defer stdin.Close()
		process, err := n.host.Start(command, stdin, output.Stdout.File, output.Stderr.File)
		if err != nil {
			keep.Close()
			if errors.Is(err, syscall.ENOSPC) { // the node needs one more user namespace
				err = explain(err)
			}
			return nil, err
		}
		for _, door := range n.doors {
			door.Open()
		}
		return &run{node: n, process: process, stdin: keep, gone: make(chan struct{})}, nil
	}, agents.Sync(ctx, n, n.injects(cluster.DiskFault)))
}

// command returns how to run a program. Its nested user namespace leaves it without privileges over the
// node's network, and its mount namespace holds the disk for this run only.
func (n *node) command(program cluster.Program) (host.Command, error) {
	path, err := runenv.Executable(program.Path)
	if err != nil {
		return host.Command{}, err
	}
	args := append([]string{path}, program.Args...)
	if n.injects(cluster.DiskFault) {
		args = append(role(0, "disk").Args, args...)
	}
	if n.injects(cluster.ClockFault) {
		args = append(role(0, "gate").Args, args...)
	}
	env := slices.Concat(runenv.ForNodes(), program.Env, []string{"PWD=" + n.place.Data, clusterVariable + "=" + filepath.Dir(n.place.Data)})
	command := host.Command{
		Path: args[0], Args: args, Dir: n.place.Data,
		Env:        (&exec.Cmd{Env: env}).Environ(), // keeps the last value of each variable
		Namespaces: syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS, UID: os.Geteuid(), GID: os.Getegid(),
	}
	if command.UID == 0 {
		command.UID, command.GID = nobody, nobody
	}
	return command, nil
}

// injects reports whether the trial may inject the fault, and the agent can.
func (n *node) injects(fault cluster.Fault) bool {
	return slices.Contains(n.spec.Faults, fault) && n.hello.Lacks[fault] == ""
}

func (n *node) closeDoors() {
	if n.power.Silent() {
		return // a node without power refuses nothing
	}
	for _, door := range n.doors {
		door.Close()
	}
}

// A run is one run of a node's program.
type run struct {
	node    *node
	process *host.Process
	stdin   *os.File
	status  syscall.WaitStatus // valid after Await, as is err
	err     error
	gone    chan struct{} // closed when no process of the run is left

	stopping  sync.Mutex
	awaitStop func() string // nil unless it has got its stop signal
}

func (r *run) Signal(ctx context.Context, signal syscall.Signal) error {
	if signal != syscall.SIGKILL {
		return r.node.agent.Signal(ctx, "", signal)
	}
	r.node.closeDoors()
	if r.node.agent.Signal(ctx, "", signal) != nil { // the program has just exited, or the agent has
		r.process.Kill()
	}
	select {
	case <-r.gone:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("it was sent SIGKILL but has not exited yet: %w", ctx.Err())
	}
}

func (r *run) Terminate(ctx context.Context, signal string, grace time.Duration) (func() string, error) {
	r.stopping.Lock()
	defer r.stopping.Unlock()
	var err error
	r.awaitStop, err = agents.Terminate(ctx, r.node.agent, signal, grace)
	return r.awaitStop, err
}

func (r *run) Await() {
	r.status, r.err = r.process.Wait()
	r.stopping.Lock()
	awaitStop := r.awaitStop
	r.stopping.Unlock()
	if awaitStop != nil { // It must see what the program has left behind, before End kills that.
		awaitStop()
	}
	r.node.closeDoors()
}

// End kills the processes that the program has left behind.
func (r *run) End() lifecycle.Ending {
	defer close(r.gone)
	_ = r.node.agent.Signal(context.Background(), "", syscall.SIGKILL) // fails if there are none
	r.stdin.Close()
	if r.status.Signaled() {
		return lifecycle.Exit(128+int(r.status.Signal()), r.err)
	}
	return lifecycle.Exit(r.status.ExitStatus(), r.err)
}

// Place implements agents.Node.
func (n *node) Place() cluster.Place { return n.place }
