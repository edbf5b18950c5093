package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/internal/logs"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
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
	// unsettled has the last failure of each service that is being restarted.
	unsettled map[string]string
	unhealthy map[string]error // the last failure of each Check
	restarts  map[cluster.Node]int
	begun     bool // the cluster has started, so nodes are no longer restarted or checked
}

// A milestone is what others wait for.
type milestone struct {
	name  string // of a node or companion
	stage cluster.Stage
}

func newCompany(c *containers) *company {
	all := &company{containers: c, reached: map[milestone]chan struct{}{},
		unsettled: map[string]string{}, unhealthy: map[string]error{}, restarts: map[cluster.Node]int{}}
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

func (c *company) hasReached(m milestone) bool {
	select {
	case <-c.at(m):
		return true
	default:
		return false
	}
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
func (c *containers) createCompanions(ctx context.Context) (err error) {
	// None starts before all exist, because creating a container writes files to shared volumes.
	ids := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(c.spec.Services.Companions)) {
		if ids[name], err = c.createCompanion(ctx, name); err != nil {
			return fmt.Errorf("cannot create auxiliary service %s: %w", name, err)
		}
	}
	for name, id := range ids {
		c.company.running.Go(func() { c.company.accompany(name, id) })
	}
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

// accompany runs a companion, once it may, until it completes or has used up its restarts.
func (c *company) accompany(name, id string) {
	if c.await(c.life, name) != nil { // of which somebody else has told
		return
	}
	defer c.settle(name)
	for start := 1; ; start++ {
		failure, exited := c.runCompanion(name, id, start)
		switch {
		case failure == "":
			c.reach(milestone{name, cluster.Completed})
			return
		case !exited || c.hasReached(milestone{name, cluster.Healthy}) || start > c.spec.Services.Restarts[name]:
			c.lose(name, failure+afterRestarts(start-1))
			return
		}
		c.restarting(name, failure, start)
		if !concurrently.Sleep(c.life, restartPause(start)) {
			return
		}
	}
}

// runCompanion runs a companion once. It returns how that failed, if it did, and whether the program
// ran and exited.
func (c *company) runCompanion(name, id string, start int) (failure string, exited bool) {
	output, err := logs.OpenOutput(filepath.Join(c.spec.Logs, name), name, fmt.Sprintf("start %d", start))
	if err != nil {
		return "could not open its log: " + err.Error(), false
	}
	defer output.Close()
	ctx, cancel := uninterrupted(c.life)
	defer cancel()
	r, err := c.engine.run(ctx, id, output, nil)
	if err != nil {
		return "failed to start: " + err.Error(), false
	}
	c.started(name, func() string { return id })
	defer time.AfterFunc(stableAfter, func() { c.settle(name) }).Stop()
	defer context.AfterFunc(c.life, r.forget)()
	r.Await()
	var end string
	switch ending := r.End(); {
	case c.life.Err() != nil:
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
			stage = checked
		}
		if err := c.awaitOne(ctx, milestone{name, stage}); err != nil {
			return err
		}
	}
	return c.begin(ctx)
}

func (c *company) awaitOne(ctx context.Context, m milestone) error {
	var completed chan struct{} // A job that has completed cannot become healthy, and need not.
	if m.stage == cluster.Healthy || m.stage == checked {
		completed = c.at(milestone{m.name, cluster.Completed})
	}
	select {
	case <-c.at(m):
		return nil
	case <-completed:
		return nil
	case <-c.life.Done():
		return context.Cause(c.life)
	case <-ctx.Done():
		if m.stage == checked {
			m.stage = cluster.Healthy
		}
		return fmt.Errorf("%s is not %s yet: %w%s", m.name, m.stage, context.Cause(ctx), c.lastFailure(m.name))
	}
}

// lastFailure returns the end of an error message about a service that has not come up.
func (c *company) lastFailure(name string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if failure := c.unsettled[name]; failure != "" {
		return fmt.Sprintf("; it last %s; see %s", failure, filepath.Join(c.spec.Logs, name))
	}
	if err := c.unhealthy[name]; err != nil {
		return fmt.Sprintf("; last health check: %v", err)
	}
	return ""
}

// dismiss has nobody start any more, nor be missed.
func (c *company) dismiss() { c.end(lifecycle.ErrClosed) }
