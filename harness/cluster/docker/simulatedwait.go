package docker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	osexec "os/exec"
	"path/filepath"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/testcontainers/testcontainers-go/exec"
	"github.com/testcontainers/testcontainers-go/wait"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A startWait says when a simulated node is ready.
type startWait struct {
	strategy wait.Strategy // may be nil
	exposed  []string      // the request's ExposedPorts
}

// An awaitedCluster is a simulated cluster whose nodes have wait strategies.
type awaitedCluster struct {
	cluster.Cluster
	logs    string
	waits   map[cluster.Node]startWait
	started map[cluster.Node]bool // only one goroutine of a simulation runs at a time
}

func (c awaitedCluster) Unwrap() cluster.Cluster { return c.Cluster }

// Start waits for the node's strategy after its first start. As in Docker, the trial goes on at once after a restart.
func (c awaitedCluster) Start(ctx context.Context, node cluster.Node) error {
	if err := c.Cluster.Start(ctx, node); err != nil || c.started[node] || c.waits[node].strategy == nil {
		return err
	}
	c.started[node] = true
	target := waitTarget{c.Cluster, node, filepath.Join(c.logs, node), c.waits[node].exposed}
	err := guarded(ctx, func() error { return c.waits[node].strategy.WaitUntilReady(ctx, target) })
	if err == nil || c.State(node) == cluster.Exited { // Spec.Exited reports an exit, with the node's last words.
		return nil
	}
	_, ending := target.health()
	return fmt.Errorf("%s: wait until ready: %w%s", node, err, ending)
}

// A waitTarget shows a simulated node to a wait strategy. Clients reach each of its ports without a mapping.
type waitTarget struct {
	cluster cluster.Cluster
	node    cluster.Node
	logs    string
	exposed []string
}

func (t waitTarget) Host(context.Context) (string, error) {
	host, _, err := net.SplitHostPort(t.cluster.ClientAddress(t.node, ""))
	return host, err
}

func (waitTarget) MappedPort(_ context.Context, port string) (network.Port, error) {
	return network.ParsePort(port)
}

// Ports returns the exposed ports, or else the main one.
func (t waitTarget) Ports(context.Context) (network.PortMap, error) {
	_, main, err := net.SplitHostPort(t.cluster.ClientAddress(t.node, ""))
	ports, exposed := network.PortMap{}, t.exposed
	if len(exposed) == 0 {
		exposed = []string{main}
	}
	for _, text := range exposed {
		span, invalid := network.ParsePortRange(text)
		if invalid != nil {
			return nil, invalid
		}
		for port := range span.All() {
			ports[port] = []network.PortBinding{{HostPort: port.Port()}}
		}
	}
	return ports, err
}

func (t waitTarget) State(context.Context) (*container.State, error) {
	if t.cluster.State(t.node) != cluster.Running {
		return &container.State{Status: container.StateDead}, nil
	}
	status, _ := t.health()
	return &container.State{Status: container.StateRunning, Running: true, Health: &container.Health{Status: status}}, nil
}

// A checkedCluster is a simulation whose nodes run images.
type checkedCluster interface {
	Health(node cluster.Node) (healthy bool, ending string)
}

// health returns the node's status, and the last failure of its health check as the end of an error message.
func (t waitTarget) health() (_ container.HealthStatus, ending string) {
	checked, ok := cluster.As[checkedCluster](t.cluster)
	if !ok {
		return container.NoHealthcheck, ""
	}
	healthy, ending := checked.Health(t.node)
	if healthy {
		return container.Healthy, ""
	}
	return container.Starting, ending
}

func (t waitTarget) Inspect(ctx context.Context) (*container.InspectResponse, error) {
	state, _ := t.State(ctx)
	ports, err := t.Ports(ctx)
	return &container.InspectResponse{
		Name: t.node, State: state, Config: &container.Config{}, HostConfig: &container.HostConfig{}, NetworkSettings: &container.NetworkSettings{Ports: ports},
	}, err
}

func (t waitTarget) Logs(context.Context) (io.ReadCloser, error) {
	log, err := os.ReadFile(filepath.Join(t.logs, "stderr.log"))
	return io.NopCloser(bytes.NewReader(log)), err
}

func (t waitTarget) Exec(ctx context.Context, command []string, options ...exec.ProcessOption) (status int, output io.Reader, err error) {
	const notFound = 127
	time.Sleep(100 * time.Millisecond) // as in Docker, because some strategies repeat a command without a pause
	chosen := exec.NewProcessOptions(command)
	for _, option := range options {
		option.Apply(chosen)
	}
	executor, ok := cluster.As[cluster.Executor](t.cluster)
	if c := chosen.ExecConfig; !ok || c.User != "" || c.WorkingDir != "" || len(c.Env) > 0 {
		return 0, nil, errors.New("a command in a simulated container cannot have a user, directory or environment of its own")
	}
	var all bytes.Buffer
	err = executor.Execute(ctx, t.node, command, &all, &all)
	if exit, ok := errors.AsType[exitError](err); ok {
		return exit.ExitCode(), &all, ctx.Err()
	} else if errors.Is(err, os.ErrNotExist) || errors.Is(err, osexec.ErrNotFound) {
		return notFound, &all, nil
	}
	return 0, &all, err
}

type exitError interface {
	error
	ExitCode() int
}

// CopyFileFromContainer needs cat in the image.
func (t waitTarget) CopyFileFromContainer(ctx context.Context, path string) (io.ReadCloser, error) {
	status, output, err := t.Exec(ctx, []string{"cat", "--", path})
	if status != 0 {
		err = errdefs.ErrNotFound.WithMessage(path)
	}
	return io.NopCloser(output), err
}
