package docker

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/commands"
)

var _ cluster.Executor = (*containers)(nil)

// Execute implements [cluster.Executor].
func (c *containers) Execute(ctx context.Context, name cluster.Node, command []string, stdout, stderr io.Writer) error {
	n := c.nodes[name]
	if n == nil {
		return fmt.Errorf("unknown node %q", name)
	}
	status, err := c.engine.exec(ctx, n.container(), command, stdout, stderr)
	if err == nil && status != 0 {
		err = commands.Exit(status)
	}
	return err
}

// exec runs a command in a container and returns its exit status.
func (e *engine) exec(ctx context.Context, id string, command []string, stdout, stderr io.Writer) (int, error) {
	return e.execWith(ctx, id, client.ExecCreateOptions{Cmd: command}, stdout, stderr)
}

// execWith is like exec with further options. An attached standard input stays empty, and ends with ctx.
func (e *engine) execWith(ctx context.Context, id string, options client.ExecCreateOptions, stdout, stderr io.Writer) (int, error) {
	options.AttachStdout, options.AttachStderr = true, true
	created, err := e.api.ExecCreate(ctx, id, options)
	if err != nil {
		return 0, err
	}
	attached, err := e.api.ExecAttach(ctx, created.ID, client.ExecAttachOptions{})
	if err != nil {
		return 0, err
	}
	defer attached.Close()
	defer context.AfterFunc(ctx, attached.Close)()
	if _, err := stdcopy.StdCopy(stdout, stderr, attached.Reader); err != nil {
		return 0, errors.Join(ctx.Err(), err)
	}
	ended, err := e.api.ExecInspect(ctx, created.ID, client.ExecInspectOptions{})
	return ended.ExitCode, err
}
