package docker

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/commands"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

var _ commands.Host = (*containers)(nil)

// containerNames returns the names of all nodes and companions.
func (c *containers) containerNames() []string {
	return slices.Concat(c.spec.Nodes, slices.Sorted(maps.Keys(c.spec.Services.Companions)))
}

// startCollector starts the container that keeps what the others' SDKs write, if the cluster runs commands.
func (c *containers) startCollector(ctx context.Context) (err error) {
	if !c.spec.Services.Commands {
		return nil
	}
	ctx, cancel := uninterrupted(ctx)
	defer cancel()
	if err := c.fillGate(ctx); err != nil {
		return err
	}
	c.collector, err = c.create(ctx, "assertions", testcontainers.ContainerRequest{
		Image: c.image,
		Cmd:   append([]string{agent.CollectorRole}, c.containerNames()...),
		HostConfigModifier: func(host *container.HostConfig) {
			host.NetworkMode = "none"
			host.Mounts = []mount.Mount{c.volume("assertions", agent.AssertionsDir)}
		},
	})
	if err != nil {
		return err
	}
	if _, err := c.engine.api.ContainerStart(ctx, c.collector, client.ContainerStartOptions{}); err != nil {
		return err
	}
	return c.runRole(ctx, c.collector, io.Discard, agent.AssertionsRole, c.spec.Nodes[0])
}

// commandEnv returns the variables that [commands.Host] needs in the container of a node or a companion.
func (c *containers) commandEnv(name string) []string {
	if !c.spec.Services.Commands {
		return nil
	}
	return agent.AssertionsEnv(name)
}

// withCommandMounts adds the mounts that [commands.Host] needs there.
func (c *containers) withCommandMounts(mounts []mount.Mount) []mount.Mount {
	if !c.spec.Services.Commands {
		return mounts
	}
	gate := c.gateMount(true)
	others := slices.DeleteFunc(slices.Clone(mounts), func(m mount.Mount) bool { return m.Target == gate.Target })
	return append(others, gate, c.volume("assertions", agent.AssertionsDir))
}

// runRole runs a role of the agent's binary in a container.
func (c *containers) runRole(ctx context.Context, id string, stdout io.Writer, args ...string) error {
	var stderr bytes.Buffer
	status, err := c.engine.exec(ctx, id, append([]string{binary}, args...), stdout, &stderr)
	if err == nil && status != 0 {
		err = fmt.Errorf("%s: exit status %d: %.200s", args[0], status, bytes.TrimSpace(stderr.Bytes()))
	}
	return err
}

// RunIn implements [commands.Host].
func (c *containers) RunIn(ctx context.Context, name string, command commands.Command, output io.Writer) error {
	options := client.ExecCreateOptions{
		Cmd: slices.Concat([]string{binary, agent.DriverRole}, command.Args), Env: command.Env, WorkingDir: command.Dir, AttachStdin: true,
	}
	status, err := c.engine.execWith(ctx, c.containerOf(name), options, output, output)
	if err == nil && status != 0 {
		return commands.Exit(status)
	}
	return err
}

// Executables implements [commands.Host].
func (c *containers) Executables(ctx context.Context, name, dir string) ([]string, error) {
	var names strings.Builder
	if err := c.runRole(ctx, c.containerOf(name), &names, agent.ExecutablesRole, dir); err != nil {
		inspected, unknown := c.engine.api.ContainerInspect(ctx, c.containerOf(name), client.ContainerInspectOptions{})
		if unknown != nil || inspected.Container.State.Running {
			return nil, err
		}
	}
	return strings.FieldsFunc(names.String(), func(r rune) bool { return r == 0 }), nil
}

// CollectAssertions implements [commands.Host].
func (c *containers) CollectAssertions(ctx context.Context) error {
	return together(xslices.Map(c.containerNames(), func(name string) func() error {
		return func() error { return c.collectAssertions(ctx, name) }
	})...)
}

func (c *containers) collectAssertions(ctx context.Context, name string) error {
	dir := filepath.Join(c.spec.Logs, name)
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	file, err := os.Create(string(logs.NewAntithesisFile(dir, 1)))
	if err != nil {
		return err
	}
	if err := errors.Join(c.runRole(ctx, c.collector, file, agent.AssertionsRole, name), file.Close()); err != nil {
		return fmt.Errorf("collect the assertions of %s: %w", name, cmp.Or(ctx.Err(), err))
	}
	return nil
}
