package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"time"

	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// hookTimeout limits the hooks that run when a node is stopped or removed.
const hookTimeout = 30 * time.Second

// A customNode is a node whose container the user's code creates with testcontainers. The node is started
// through that library, so that hooks, wait strategies and log consumers run at every start. The library in
// turn reaches the engine through a nodeClient.
type customNode struct {
	*node
	described description

	starting sync.Mutex // serializes start

	mu       sync.Mutex
	own      *testcontainers.DockerContainer // nil until it is created
	returned testcontainers.Container        // by the user's function; a module's wraps own
	hooks    []testcontainers.ContainerLifecycleHooks
	version  string   // the Container.Image of the Program for which own was created
	last     *startup // nil before the first
}

// A startup is one call of testcontainers that starts the node and waits until it is ready.
type startup struct {
	restart bool
	cancel  context.CancelFunc // also ends the log consumers
	running chan struct{}      // receives a value when the process exists
	done    chan struct{}      // closed when the call has returned
	err     error              // valid when done
}

// start starts the node. The first start returns when the node is ready. Later ones return when its
// process exists, because a fault may keep it from becoming ready.
func (n *customNode) start(ctx context.Context) error {
	s, err := n.beginStartup(ctx)
	if err != nil {
		return err
	}
	limit, cancel := uninterrupted(ctx)
	defer cancel()
	select {
	case <-s.running:
	case <-s.done:
		if len(s.running) == 0 {
			return s.err
		}
	case <-limit.Done():
		s.cancel()
		return fmt.Errorf("its container has not started within %v; a lifecycle hook may be blocked", engineTimeout)
	}
	if s.restart {
		return nil
	}
	err = n.awaitReady(ctx, s)
	if err == nil {
		n.forwards.Refresh(ctx, n.name)
		return nil
	}
	if n.hasExited(ctx) { // Spec.Exited reports an exit, with the node's last words.
		return nil
	}
	return fmt.Errorf("%w; see %s", err, n.life.Logs)
}

// awaitReady returns the result of a startup. It gives up if the node exits by itself.
func (n *customNode) awaitReady(ctx context.Context, s *startup) error {
	for n.life.State() != cluster.Exited {
		select {
		case <-s.done:
			return s.err
		case <-ctx.Done():
			return fmt.Errorf("its wait strategy and hooks have not finished: %w", context.Cause(ctx))
		case <-time.After(50 * time.Millisecond):
		}
	}
	return nil
}

func (n *customNode) beginStartup(ctx context.Context) (*startup, error) {
	n.starting.Lock()
	defer n.starting.Unlock()
	program, err := n.spec.ProgramAt(n.place)
	if err = cmp.Or(ctx.Err(), err, n.life.AtRest(), checkCustomProgram(program)); err != nil {
		return nil, err
	}
	restart := n.interrupt()
	n.mu.Lock()
	own, version := n.own, n.version
	n.mu.Unlock()
	if own != nil && (version != program.Container.Image || n.wiped.Load()) {
		n.terminate()
		own = nil
	}
	s := &startup{restart: restart, running: make(chan struct{}, 1), done: make(chan struct{})}
	ctx, s.cancel = context.WithCancel(context.WithoutCancel(ctx))
	n.mu.Lock()
	n.last, n.version = s, program.Container.Image
	n.mu.Unlock()
	go func() {
		defer close(s.done)
		if own == nil {
			s.err = n.create(ctx, program)
		} else {
			s.err = guarded(ctx, func() error { return own.Start(ctx) })
		}
		if s.err != nil && restart && ctx.Err() == nil && !n.hasExited(ctx) {
			n.note("after its restart", s.err)
		}
	}()
	return s, nil
}

// checkCustomProgram refuses the fields of a Program that the user's request replaces.
func checkCustomProgram(program cluster.Program) error {
	program.Files, program.DataDirs, program.SimulatedMemory, program.SimulatedDisk = nil, nil, 0, 0
	program.Restart, program.StopSignal, program.StopGracePeriod = "", "", 0
	program.Container.Image, program.Container.Equivalent, program.Container.Only = "", "", false
	if !reflect.ValueOf(program).IsZero() {
		return errors.New("testcontainers describes the node, so its Program may set only Files, DataDirs and Container.Image")
	}
	return nil
}

// interrupt ends the last startup and its log consumers, and reports whether there was one.
func (n *customNode) interrupt() bool {
	s := n.lastStartup()
	if s != nil {
		s.cancel()
		<-s.done
	}
	return s != nil
}

func (n *customNode) lastStartup() *startup {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.last
}

// hasExited asks the engine, which a wait strategy may have heard from before the node has.
func (n *customNode) hasExited(ctx context.Context) bool {
	n.mu.Lock()
	own := n.own
	n.mu.Unlock()
	if own == nil {
		return false
	}
	state, err := own.State(ctx)
	return err == nil && !state.Running
}

// stop is Stop between the node's PreStops and PostStops hooks.
func (n *customNode) stop(ctx context.Context, timeout time.Duration) (status string, err error) {
	if s := n.lastStartup(); s != nil {
		select {
		case <-s.done: // Its log consumers go on, and see the shutdown.
		default:
			n.interrupt()
		}
	}
	n.runHooks(ctx, "before its stop", testcontainers.ContainerLifecycleHooks.Stopping)
	status, err = n.nodes.Stop(ctx, n.name, timeout)
	n.runHooks(ctx, "after its stop", testcontainers.ContainerLifecycleHooks.Stopped)
	return status, err
}

func (n *customNode) runHooks(ctx context.Context, when string, of func(testcontainers.ContainerLifecycleHooks, context.Context) func(testcontainers.Container) error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), hookTimeout)
	defer cancel()
	n.mu.Lock()
	own, all := n.own, n.hooks
	n.mu.Unlock()
	for _, hooks := range all {
		n.note(when, guarded(ctx, func() error { return of(hooks, ctx)(own) }))
	}
}

// terminate removes the node's container with its hooks, and whatever a module has added to it.
func (n *customNode) terminate() {
	n.mu.Lock()
	own, whole := n.own, n.returned
	n.own, n.returned = nil, nil
	n.mu.Unlock()
	if own == nil {
		return
	} else if whole == nil {
		whole = own
	}
	ctx, cancel := context.WithTimeout(context.Background(), hookTimeout)
	defer cancel()
	n.note("at its removal", guarded(ctx, func() error { return whole.Terminate(ctx, testcontainers.StopTimeout(0)) }))
}

// note reports the error, if any, of a hook that a fault may have disturbed. It does not end the trial.
func (n *customNode) note(when string, err error) {
	if err == nil {
		return
	}
	n.report("a hook of %s failed %s: %v", n.name, when, err)
	if log, failed := logs.Open(n.life.Logs, "hooks.log", n.name, "a hook failed "+when); failed == nil {
		_, _ = fmt.Fprintln(log, err) // It has been reported above.
		_ = log.Close()
	}
}
