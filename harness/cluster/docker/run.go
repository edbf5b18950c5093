package docker

import (
	"cmp"
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/agents"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// A run is one run of a container, of a target or a companion.
type run struct {
	engine  *engine
	id      string // the container's
	node    *node  // nil if it is a companion's
	stdio   *stdio
	output  logs.Output
	waiting context.Context    // ended by forget
	forget  context.CancelFunc // no longer awaits the exit
	exit    client.ContainerWaitResult

	ended  chan struct{} // closed when it has
	status int64         // valid when ended, as is err
	err    error         // why the status is not known
}

// run starts a container.
func (e *engine) run(ctx context.Context, id string, output logs.Output, n *node) (r *run, err error) {
	r = &run{engine: e, id: id, node: n, output: output, ended: make(chan struct{})}
	if r.stdio, err = e.attach(ctx, id, false, output.Stdout, output.Stderr); err != nil {
		return nil, err
	}
	// Asked before the start, so that no exit is missed.
	r.waiting, r.forget = context.WithCancel(context.WithoutCancel(ctx))
	r.exit = e.api.ContainerWait(r.waiting, id, client.ContainerWaitOptions{Condition: container.WaitConditionNextExit})
	if _, err := e.api.ContainerStart(ctx, id, client.ContainerStartOptions{}); err != nil {
		r.forget()
		r.Await()
		r.stdio.Close()
		return nil, err
	}
	return r, nil
}

// Signal has the agent do it, which takes milliseconds, where the engine takes some hundred
// to kill. That looks for what the agent has not reached.
func (r *run) Signal(ctx context.Context, signal syscall.Signal) error {
	if signal == syscall.SIGKILL {
		r.node.refuseClients()
	}
	err := r.node.agent.Signal(ctx, "", signal)
	if err == nil || signal != syscall.SIGKILL {
		return err
	}
	_, err = r.engine.api.ContainerKill(ctx, r.id, client.ContainerKillOptions{Signal: "SIGKILL"})
	if err != nil && !errdefs.IsConflict(err) { // a conflict: it has just ended
		return err
	}
	select {
	case <-r.ended:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("the container was killed but has not exited yet: %w", ctx.Err())
	}
}

func (r *run) Terminate(ctx context.Context, signal string, grace time.Duration) (func() string, error) {
	return agents.Terminate(ctx, r.node.agent, cmp.Or(signal, r.node.stopSignal), grace)
}

// Await returns when the engine has seen the end, or was asked in vain.
func (r *run) Await() {
	defer close(r.ended)
	r.awaitExit()
	if r.err != nil && r.waiting.Err() == nil { // the connection broke, not the container
		r.exit = r.engine.api.ContainerWait(r.waiting, r.id, client.ContainerWaitOptions{Condition: container.WaitConditionNotRunning})
		r.awaitExit()
	}
	if r.node != nil {
		r.node.refuseClients()
	}
}

func (r *run) awaitExit() {
	select {
	case result := <-r.exit.Result:
		r.status, r.err = result.StatusCode, nil
	case r.err = <-r.exit.Error:
	}
}

// End waits for the last words.
func (r *run) End() lifecycle.Ending {
	select {
	case <-r.stdio.copied:
	case <-time.After(outputTimeout):
	}
	r.stdio.Close()
	ending := lifecycle.Exit(int(r.status), r.err)
	ending.Status = r.told
	return ending
}

// told says how the container ended, if it did not start again since.
func (r *run) told() string {
	how := lifecycle.Status(int(r.status))
	ctx, cancel := context.WithTimeout(r.waiting, outputTimeout)
	defer cancel()
	// An error leaves untold only whether memory was the reason.
	inspected, err := r.engine.api.ContainerInspect(ctx, r.id, client.ContainerInspectOptions{})
	if err == nil && inspected.Container.State != nil && inspected.Container.State.OOMKilled {
		how += ", out of memory"
	}
	if r.node != nil && r.status != 0 {
		how += pid1Advice(r.output.LastLine())
	}
	return how
}
