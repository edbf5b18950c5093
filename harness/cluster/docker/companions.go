package docker

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/internal/logs"
)

const (
	// checkPause is between two Checks, each of which starts a process.
	checkPause = 200 * time.Millisecond
	// checkTimeout bounds one Check, as Docker does unless told otherwise.
	checkTimeout = 30 * time.Second
)

// A company is the companions of a cluster, and who waits for whom. Each companion is one
// container, in the network of the nodes, beyond the reach of agents.
type company struct {
	*containers
	life    context.Context // until the first failure, or Close
	end     context.CancelCauseFunc
	running sync.WaitGroup // companions and Checks

	mu      sync.Mutex
	reached map[milestone]chan struct{} // closed when it is
}

// A milestone is what others wait for.
type milestone struct {
	name  string // of a node or companion
	stage cluster.Stage
}

func newCompany(c *containers) *company {
	all := &company{containers: c, reached: map[milestone]chan struct{}{}}
	all.life, all.end = context.WithCancelCause(context.Background())
	return all
}

// at returns what is closed when the milestone is reached.
func (c *company) at(m milestone) chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.reached[m] == nil {
		c.reached[m] = make(chan struct{})
	}
	return c.reached[m]
}

// reach lets those go on who wait for the milestone, and returns whether it is new.
func (c *company) reach(m milestone) bool {
	reached := c.at(m)
	c.mu.Lock()
	defer c.mu.Unlock()
	select {
	case <-reached:
		return false
	default:
		close(reached)
		return true
	}
}

// createCompanions creates the containers, each of which starts as soon as it may.
func (c *containers) createCompanions(ctx context.Context) error {
	for _, name := range slices.Sorted(maps.Keys(c.spec.Services.Companions)) {
		id, err := c.createCompanion(ctx, name)
		if err != nil {
			return fmt.Errorf("cannot create auxiliary service %s: %w", name, err)
		}
		c.company.running.Go(func() { c.company.accompany(name, id) })
	}
	return nil
}

func (c *containers) createCompanion(ctx context.Context, name string) (id string, err error) {
	program := c.spec.Services.Companions[name]
	image := cmp.Or(c.own, c.image)
	if program.Container.Image != "" {
		if image, err = c.engine.imageOf(ctx, program.Container, c.spec.Progress); err != nil {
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
		Image:          image,
		Entrypoint:     entrypoint,
		Cmd:            program.Args,
		Networks:       []string{c.network},
		NetworkAliases: map[string][]string{c.network: names},
		ConfigModifier: func(config *container.Config) {
			configure(config, program)
			config.Hostname = host
		},
		HostConfigModifier: func(host *container.HostConfig) {
			configureHost(host, program)
			host.NetworkMode = container.NetworkMode(c.network)
			host.ExtraHosts = c.spec.Services.Hosts[name].Knows
			host.Mounts = c.volumes(program)
		},
	})
	if err != nil {
		return "", err
	}
	return id, errors.Join(c.engine.write(ctx, id, program.Container.Files), c.engine.write(ctx, id, program.Files))
}

// accompany has a companion run, once it may, until it ends.
func (c *company) accompany(name, id string) {
	if c.await(c.life, name) != nil { // of which somebody else has told
		return
	}
	output, err := logs.OpenOutput(filepath.Join(c.spec.Logs, name), name, "start 1")
	if err != nil {
		c.lose(name, "could not open its log: "+err.Error())
		return
	}
	defer output.Close()
	ctx, cancel := uninterrupted(c.life)
	defer cancel()
	r, err := c.engine.run(ctx, id, output, nil)
	if err != nil {
		c.lose(name, "failed to start: "+err.Error())
		return
	}
	c.started(name, func() string { return id })
	defer context.AfterFunc(c.life, r.forget)()
	r.Await()
	var end string
	switch ending := r.End(); {
	case c.life.Err() != nil:
		end = "was stopped with the cluster"
	case ending.Lost != nil:
		end = ending.Lost.Error()
	default:
		end = "exited: " + ending.Status()
	}
	output.Stderr.Mark(end)
	if r.err != nil || r.status != 0 {
		c.lose(name, end)
		return
	}
	c.reach(milestone{name, cluster.Completed})
}

// lose tells that a companion, or a node's Check, has failed, unless somebody has, or the cluster
// is closed.
func (c *company) lose(name, how string) {
	if c.life.Err() != nil {
		return
	}
	if c.spec.Lost != nil {
		c.spec.Lost(name, how)
	}
	c.end(fmt.Errorf("%s %s", name, how))
}

// started is told that a node or companion has started, perhaps again, and has it checked.
func (c *company) started(name string, id func() string) {
	check, is := c.spec.Services.Checks[name]
	if c.reach(milestone{name, cluster.Started}) && is {
		c.running.Go(func() { c.check(name, id, check) })
	}
}

// check asks whether somebody is healthy, until that is so or takes too long. On a busy machine one
// answer may take longer than that, and is still awaited.
func (c *company) check(name string, id func() string, check cluster.Check) {
	began := time.Now()
	pause := time.NewTicker(checkPause)
	defer pause.Stop()
	for {
		err := c.engine.execute(c.life, id(), check.Command)
		if err == nil {
			c.reach(milestone{name, cluster.Healthy})
			return
		}
		if time.Since(began) >= check.Patience {
			c.lose(name, fmt.Sprintf("is not healthy after %v: %v", check.Patience, err))
			return
		}
		select {
		case <-pause.C:
		case <-c.life.Done():
			return
		}
	}
}

// await returns nil once all has come about that the node or companion waits for.
func (c *company) await(ctx context.Context, name string) error {
	after := c.spec.Services.After[name]
	for _, other := range slices.Sorted(maps.Keys(after)) {
		if err := c.awaitOne(ctx, milestone{other, after[other]}); err != nil {
			return err
		}
	}
	return nil
}

// awaitAll is AwaitCompanions.
func (c *company) awaitAll(ctx context.Context) error {
	for _, name := range slices.Sorted(maps.Keys(c.spec.Services.Companions)) {
		stage := cluster.Started
		if _, is := c.spec.Services.Checks[name]; is {
			stage = cluster.Healthy
		}
		if err := c.awaitOne(ctx, milestone{name, stage}); err != nil {
			return err
		}
	}
	return nil
}

func (c *company) awaitOne(ctx context.Context, m milestone) error {
	select {
	case <-c.at(m):
		return nil
	case <-c.life.Done():
		return context.Cause(c.life)
	case <-ctx.Done():
		return fmt.Errorf("%s is not %s yet: %w", m.name, m.stage, context.Cause(ctx))
	}
}

// dismiss has nobody start any more, nor be missed.
func (c *company) dismiss() { c.end(lifecycle.ErrClosed) }

// execute carries out a command in a container. If it fails, the error has its first words.
func (e *engine) execute(ctx context.Context, id string, command []string) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	created, err := e.api.ExecCreate(ctx, id, client.ExecCreateOptions{Cmd: command, AttachStdout: true, AttachStderr: true})
	if err != nil {
		return err
	}
	attached, err := e.api.ExecAttach(ctx, created.ID, client.ExecAttachOptions{})
	if err != nil {
		return err
	}
	defer attached.Close()
	defer context.AfterFunc(ctx, attached.Close)()
	var said bytes.Buffer
	if _, err := stdcopy.StdCopy(&said, &said, attached.Reader); err != nil {
		return errors.Join(ctx.Err(), err)
	}
	ended, err := e.api.ExecInspect(ctx, created.ID, client.ExecInspectOptions{})
	if err == nil && ended.ExitCode != 0 {
		err = fmt.Errorf("%q: exit status %d: %.200s", command, ended.ExitCode, bytes.TrimSpace(said.Bytes()))
	}
	return err
}
