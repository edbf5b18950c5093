package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"syscall"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/internal/node/commands"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// assertionsDir is the value of commands.OutputVariable.
const assertionsDir = "/dev/antithesis.d"

var _ commands.Host = containers{}

// Execute implements cluster.Executor. The command ends with the node, and stops while that is paused.
func (c containers) Execute(ctx context.Context, name cluster.Node, command []string, stdout, stderr io.Writer) error {
	return c.execute(ctx, name, commands.Command{Args: command}, stdout, stderr)
}

// RunIn implements commands.Host.
func (c containers) RunIn(ctx context.Context, name string, command commands.Command, output io.Writer) error {
	return c.execute(ctx, name, command, output, output)
}

func (c containers) execute(ctx context.Context, name string, command commands.Command, stdout, stderr io.Writer) error {
	n, sys := c.nodes[name], c.system
	switch {
	case n == nil:
		return fmt.Errorf("unknown node %q", name)
	case !n.contained:
		return fmt.Errorf("%s runs no image, so it has no container to run a command in", name)
	case !n.alive():
		return fmt.Errorf("%s is not running", name)
	case len(command.Args) == 0:
		return errors.New("the command is empty")
	}
	m := n.machine
	process := m.configure(sys.nextLaunchPID(), stderr)
	process.Files = m.disk.Join(stdout, stderr)
	process.Files.SetAntithesis(logs.NewAntithesisFile(filepath.Join(c.spec.Logs, name), n.starts))
	config := sys.configureTraced(cluster.Program{}, fmt.Sprint(name, " command ", process.PID), process)
	config.Args, config.Wall, config.Stdin = command.Args, n.clock.showAfter, bytes.NewReader(nil)
	if err := m.container.enter(&config); err != nil {
		return err
	}
	if err := enterDir(process.Files, command.Dir); err != nil {
		return err
	}
	config.Env = tracedEnv(config.Env, command.Env)
	belong(n.number)
	l, err := m.commands.startTraced(config)
	belong(0)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { m.commands.end(l, kernel.Exit{Signal: syscall.SIGKILL}) })()
	return errors.Join(l.wait(), ctx.Err())
}

// Executables implements commands.Host.
func (c containers) Executables(_ context.Context, name, dir string) ([]string, error) {
	if n := c.nodes[name]; n != nil && n.contained && n.alive() {
		return n.machine.disk.Executables(dir), nil
	}
	return nil, nil
}

// CollectAssertions implements commands.Host. Simulated programs write directly to the logs.
func (containers) CollectAssertions(context.Context) error { return nil }
