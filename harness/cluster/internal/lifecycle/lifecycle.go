// Package lifecycle is how a node starts, is paused, resumed and killed, how its end is seen and told, and what it
// is in between. A world only says how one run of the node's program begins, obeys signals, and ends.
package lifecycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// ErrClosed is of who wants to start in a cluster after its Close.
var ErrClosed = errors.New("the cluster is closed")

// A Run is one run of a node's program.
type Run interface {
	// Signal sends SIGSTOP, SIGCONT or SIGKILL to all processes of the run, and returns nil once they have obeyed.
	// It also sends SIGQUIT as package quit does, and then does not wait.
	Signal(context.Context, syscall.Signal) error
	// Terminate sends a Program.StopSignal by the rules of package stopsignal, and does not wait. Once the run
	// has ended, await returns the Unforwarded of that stop. It is nil if there was nothing to signal.
	Terminate(ctx context.Context, signal string, grace time.Duration) (await func() string, err error)
	// Await returns when the run has ended.
	Await()
	// End is called after that, and returns when all that the run said is in its logs.
	End() Ending
}

// A Node has one run at a time. Its methods may be called concurrently.
type Node[R Run] struct {
	Name   cluster.Node
	Logs   string                                 // the directory of its logs
	Exited func(node cluster.Node, status string) // a Spec's, as Lost is; may be nil
	Lost   func(name, how string)
	Disk   Disk // guarded by Hold

	acting sync.Mutex // held by all that changes the node
	starts int
	closed bool

	mu      sync.Mutex     // guards the rest, and is never held for long
	last    *life[R]       // the present or last one; nil before the first
	telling sync.WaitGroup // calls of Exited and Lost

	unforwarded string // see stopsignal.Reporter
}

// A life is what is known of a run.
type life[R Run] struct {
	run        R
	output     logs.Output
	started    time.Time
	stopSignal string

	// Guarded by Node.mu.
	state  cluster.State
	killed bool // by us
	hit    bool // some of its processes were killed by us
	ended  bool

	stopping bool   // it was sent SIGTERM; guarded likewise
	status   string // with which it exited by itself after that, valid when gone

	gone chan struct{} // closed when all is known of the end
	end  string        // how it ended, valid when gone
}

// State is what the node is now.
func (n *Node[R]) State() cluster.State {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.last == nil {
		return cluster.Down
	}
	return n.last.state
}

// Run returns the present or last run; the zero value before the first.
func (n *Node[R]) Run() (run R) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.last != nil {
		run = n.last.run
	}
	return run
}

// Hold keeps everybody from changing the node until release is called.
func (n *Node[R]) Hold() (release func()) {
	n.acting.Lock()
	return n.acting.Unlock
}

// AtRest returns an error if the node runs. The caller holds it.
func (n *Node[R]) AtRest() error {
	if state := n.State(); state == cluster.Running || state == cluster.Paused {
		return fmt.Errorf("it is %s; kill it first", state)
	}
	return nil
}

// A Begin writes the Init.Files and the Files of a program, and begins a run of it that writes to output.
type Begin[R Run] func(program cluster.Program, output logs.Output) (R, error)

// Start has the world begin a run, once the run before has ended. If the init command is due, it runs
// first, and then sync makes the disk durable.
func (n *Node[R]) Start(ctx context.Context, program cluster.Program, begin Begin[R], sync func() error) error {
	defer n.Hold()()
	if n.closed {
		return ErrClosed
	}
	if err := cmp.Or(ctx.Err(), n.AtRest()); err != nil {
		return err
	}
	if err := n.awaitEnd(ctx); err != nil {
		return err
	}
	n.telling.Wait() // who is told looks for the end in the logs
	n.starts++
	program, err := n.Disk.Initialize(program, func(command cluster.Program) error {
		return cmp.Or(n.runInit(ctx, command, begin), sync())
	})
	if err != nil {
		return err
	}
	output, err := n.openOutput(fmt.Sprintf("start %d", n.starts), n.starts)
	if err != nil {
		return err
	}
	l := &life[R]{output: output, started: time.Now(), stopSignal: program.StopSignal, state: cluster.Running, gone: make(chan struct{})}
	if l.run, err = begin(program, output); err != nil {
		output.Close()
		return err
	}
	n.Disk.Initialized = true
	n.mu.Lock()
	n.last = l
	n.mu.Unlock()
	go n.await(l)
	return nil
}

// await sees a run to its end.
func (n *Node[R]) await(l *life[R]) {
	l.run.Await()
	n.mu.Lock()
	l.ended = true
	killed, hit, stopping := l.killed, l.hit, l.stopping
	n.mu.Unlock()
	ending, last := l.run.End(), l.output.LastLine()
	if ending.Lost == nil && strings.HasPrefix(last, NotBegun) {
		ending.Lost = errors.New("failed before its program started")
	}
	state, said, tell := cluster.Exited, "", func() {}
	switch {
	case killed || hit && ending.Killed:
		state, l.end = cluster.Down, "was killed"
	case ending.Lost != nil:
		l.end = ending.Lost.Error()
		if n.Lost != nil {
			tell = func() { n.Lost(n.Name, ending.Lost.Error()) }
		}
	default:
		l.end = fmt.Sprintf("%s %.1f s after start", ending.How, time.Since(l.started).Seconds())
		said = last
		status := ending.Status()
		if stopping {
			l.status = status
		}
		if stopping && !IsCrash(status) {
			state = cluster.Down
		} else if n.Exited != nil {
			tell = func() { n.Exited(n.Name, status) }
		}
	}
	l.output.Stderr.Mark(l.end)
	l.output.Close()
	if said != "" {
		l.end += ": " + said
	}
	l.end += "; see " + l.output.Stderr.Name()
	n.mu.Lock()
	l.state = state
	n.mu.Unlock()
	n.telling.Go(tell) // before Wait can look
	close(l.gone)
}

// awaitEnd returns when all is known of the end of the last run. The caller holds the node.
func (n *Node[R]) awaitEnd(ctx context.Context) error {
	if n.last == nil {
		return nil
	}
	select {
	case <-n.last.gone:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("it was sent SIGKILL but has not exited yet: %w", ctx.Err())
	}
}

// Kill ends the run. It does nothing if there is none.
func (n *Node[R]) Kill(ctx context.Context) error {
	defer n.Hold()()
	return n.kill(ctx)
}

// kill is Kill for a caller that holds the node.
func (n *Node[R]) kill(ctx context.Context) error {
	if n.AtRest() == nil {
		return nil
	}
	l := n.last
	if !n.doom(l) { // it has ended by itself
		return n.awaitEnd(ctx)
	}
	err := l.run.Signal(ctx, syscall.SIGKILL)
	n.mu.Lock()
	defer n.mu.Unlock()
	if err != nil && !l.ended {
		return err
	}
	l.state = cluster.Down
	return nil
}

// doom notes that we end the run, and returns false if it has ended before.
func (n *Node[R]) doom(l *life[R]) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	l.killed = l.killed || !l.ended
	return l.killed
}

// Hit is told before some of the node's processes get SIGKILL. If it ends by that signal, it has been killed.
func (n *Node[R]) Hit() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.last != nil {
		n.last.hit = true
	}
}

// Pause stops the run. It does nothing if that is so.
func (n *Node[R]) Pause(ctx context.Context) error {
	return n.turn(ctx, cluster.Running, cluster.Paused, syscall.SIGSTOP)
}

// Quit makes the run's Go and Java processes print their stack traces.
func (n *Node[R]) Quit(ctx context.Context) error {
	defer n.Hold()()
	if n.State() != cluster.Running {
		return errors.New("it is not running")
	}
	return n.last.run.Signal(ctx, syscall.SIGQUIT)
}

// Resume undoes Pause.
func (n *Node[R]) Resume(ctx context.Context) error {
	return n.turn(ctx, cluster.Paused, cluster.Running, syscall.SIGCONT)
}

func (n *Node[R]) turn(ctx context.Context, from, to cluster.State, signal syscall.Signal) error {
	defer n.Hold()()
	switch n.State() {
	case to:
		return nil
	case from:
	default:
		return n.notRunning()
	}
	l := n.last
	err := l.run.Signal(ctx, signal)
	if err != nil && to == cluster.Paused {
		_ = l.run.Signal(ctx, syscall.SIGCONT) // half a pause is none
	}
	n.mu.Lock()
	ended := l.ended
	if err == nil && l.state == from { // it may have ended meanwhile
		l.state = to
	}
	n.mu.Unlock()
	if err != nil && ended {
		return n.notRunning()
	}
	return err
}

// notRunning says why there is nothing to act on.
func (n *Node[R]) notRunning() error {
	if n.last == nil {
		return errors.New("it is not running: it was never started")
	}
	<-n.last.gone
	return fmt.Errorf("it is not running: it %s", n.last.end)
}

// Retire has the present run be the last one, which is about to be killed.
func (n *Node[R]) Retire() {
	defer n.Hold()()
	n.closed = true
	if n.last != nil {
		n.doom(n.last)
	}
}

// Wait returns when the last run is gone, and every end has been told.
func (n *Node[R]) Wait() {
	if n.last != nil {
		<-n.last.gone
	}
	n.telling.Wait()
}
