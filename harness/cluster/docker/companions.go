package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/containerrules"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// newStartup returns what orders the starts of the nodes and the companions. Each companion is one container in the
// network of the nodes, beyond the reach of agents.
func (c *containers) newStartup() *containerrules.Startup {
	return containerrules.NewStartup(c.spec, containerrules.World{
		StartNode: c.Start, RunCompanion: c.runCompanion, Report: c.report,
		Execute: func(ctx context.Context, name string, command []string) error {
			return c.engine.execute(ctx, c.containerOf(name), command)
		},
		ImageCheck: func(ctx context.Context, name string) (cluster.Check, error) {
			return c.engine.imageCheck(ctx, c.containerOf(name))
		},
	})
}

// containerOf returns the ID of the present container of a node or a companion.
func (c *containers) containerOf(name string) string {
	if n := c.nodes[name]; n != nil {
		return n.container()
	}
	return c.companions[name]
}

// report prints a line of progress.
func (c *containers) report(format string, args ...any) {
	c.reporting.Lock()
	defer c.reporting.Unlock()
	if c.spec.Progress != nil {
		c.spec.Progress(fmt.Sprintf(format, args...))
	}
}

// createCompanions creates the containers, each of which starts as soon as it may.
func (c *containers) createCompanions(ctx context.Context) (err error) {
	// None starts before all exist, because creating a container writes files to shared volumes.
	for _, name := range slices.Sorted(maps.Keys(c.spec.Services.Companions)) {
		if c.companions[name], err = c.createCompanion(ctx, name); err != nil {
			return fmt.Errorf("cannot create auxiliary service %s: %w", name, err)
		}
	}
	c.startup.StartCompanions()
	return nil
}

func (c *containers) createCompanion(ctx context.Context, name string) (id string, err error) {
	program := c.spec.Services.Companions[name]
	if program.Package != "" {
		return "", fmt.Errorf("the docker world cannot run the Go package %s; use an image that contains the program", program.Package)
	}
	image := cmp.Or(c.own, c.image)
	if program.Container.Image != "" {
		if image, err = c.imageOf(ctx, program.Container, c.spec.Progress); err != nil {
			return "", err
		}
	}
	var entrypoint []string // nil means the image's
	if program.Path != "" {
		entrypoint = []string{program.Path}
	}
	host, names := c.names(name)
	ctx, cancel := uninterrupted(ctx)
	defer cancel()
	id, err = c.create(ctx, "companion-"+name, testcontainers.ContainerRequest{
		Image:                    image,
		Entrypoint:               entrypoint,
		Cmd:                      program.Args,
		Networks:                 []string{c.network},
		NetworkAliases:           map[string][]string{c.network: names},
		EndpointSettingsModifier: c.assignAddress(name),
		ConfigModifier: func(config *container.Config) {
			configure(config, program)
			config.Hostname, config.Env = host, slices.Concat(config.Env, c.commandEnv(name))
		},
		HostConfigModifier: func(host *container.HostConfig) {
			configureHost(host, program)
			host.NetworkMode = container.NetworkMode(c.network)
			host.ExtraHosts = c.spec.Services.Hosts[name].Knows
			host.Mounts = c.withCommandMounts(c.volumes(program))
		},
	})
	if err != nil {
		return "", err
	}
	return id, errors.Join(c.engine.write(ctx, id, program.Container.Files), c.engine.write(ctx, id, program.Files))
}

// runCompanion implements containerrules.World's RunCompanion.
func (c *containers) runCompanion(life context.Context, name string, start int, started func()) (failure string, exited bool) {
	output, err := logs.OpenOutput(filepath.Join(c.spec.Logs, name), name, fmt.Sprintf("start %d", start))
	if err != nil {
		return "could not open its log: " + err.Error(), false
	}
	defer output.Close()
	ctx, cancel := uninterrupted(life)
	defer cancel()
	r, err := c.engine.run(ctx, c.companions[name], output, nil)
	if err != nil {
		return "failed to start: " + err.Error(), false
	}
	started()
	defer context.AfterFunc(life, r.forget)()
	r.Await()
	var end string
	switch ending := r.End(); {
	case life.Err() != nil:
		end = "was stopped with the cluster"
	case ending.Lost != nil:
		end = ending.Lost.Error()
	default:
		end, exited = "exited: "+ending.Status(), true
	}
	output.Stderr.Mark(end)
	if r.err != nil || r.status != 0 {
		return end, exited
	}
	return "", exited
}
