//go:build linux || darwin

package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/internal/base/proc"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/logs"
	"github.com/rashomon-io/rashomon/internal/node/stopsignal"
)

// settleTimeout bounds how long processes may take to stop or end. A thread that waits for
// the disk does so only after that.
const settleTimeout = 30 * time.Second

// A run is one run of a node's program.
type run struct {
	node  *node
	cmd   *exec.Cmd
	pid   int      // and the process group's number
	stdin *os.File // our end, to which nothing is written once the node's program runs

	mu          sync.Mutex
	reaped      bool          // its number must not be signalled any more
	unforwarded func() string // nil unless it was sent the stop signal
	gone        chan struct{} // closed when nothing is left of the group
}

// run starts the process, on the node's disk if it has one.
func (n *node) run(ctx context.Context, cmd *exec.Cmd, output logs.Output) (*run, error) {
	stdin, keep, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer stdin.Close()
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, output.Stdout.File, output.Stderr.File
	gated := n.clock.Wrong()
	if err := n.guardian.start(cmd, n.disk != nil, gated); err != nil {
		keep.Close()
		return nil, err
	}
	r := &run{node: n, cmd: cmd, pid: cmd.Process.Pid, stdin: keep, gone: make(chan struct{})}
	if n.disk != nil {
		if err := n.disk.serve(ctx, r.pid, keep); err != nil {
			r.End()
			return nil, fmt.Errorf("mount its disk: %w: %s", err, output.LastLine())
		}
	}
	if err := r.attachClock(gated); err != nil {
		r.End()
		return nil, fmt.Errorf("set its clock: %w", err)
	}
	for _, door := range n.doors {
		door.Open()
	}
	return r, nil
}

func (r *run) Signal(ctx context.Context, signal syscall.Signal) error {
	if signal == syscall.SIGKILL {
		return r.kill(ctx)
	}
	if signal == syscall.SIGQUIT {
		return proc.Quit(proc.Group(r.pid))
	}
	if err := r.send(signal); err != nil || signal != syscall.SIGSTOP {
		return err
	}
	return r.awaitStop(ctx)
}

func (r *run) Terminate(ctx context.Context, signal string, grace time.Duration) (func() string, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reaped {
		return nil, os.ErrProcessDone
	}
	group := stopsignal.Host{StopSignal: runpolicy.Signal(signal), IDs: r.members}
	stop, err := stopsignal.Send(group, grace)
	if errors.Is(err, stopsignal.ErrEnded) { // Await is about to return.
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	r.unforwarded = stop.Follow(context.WithoutCancel(ctx))
	return r.unforwarded, nil
}

// members returns the processes of the group, with its leader first.
func (r *run) members() []int {
	others := xslices.Filter(allProcesses(), func(pid int) bool {
		group, err := syscall.Getpgid(pid)
		return err == nil && group == r.pid && pid != r.pid
	})
	return append([]int{r.pid}, others...)
}

func (r *run) kill(ctx context.Context) error {
	r.node.closeDoors()         // before nobody is behind them
	_ = r.send(syscall.SIGKILL) // which fails if it has just ended
	select {
	case <-r.gone:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("process %d was sent SIGKILL but has not exited yet; kill it again to keep waiting: %w", r.pid, ctx.Err())
	}
}

// send signals the process group.
func (r *run) send(signal syscall.Signal) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reaped {
		return os.ErrProcessDone
	}
	return os.NewSyscallError("kill", syscall.Kill(-r.pid, signal))
}

// awaitStop returns when no thread of the process runs any more.
func (r *run) awaitStop(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, settleTimeout, fmt.Errorf("it was still running %v after SIGSTOP", settleTimeout))
	defer cancel()
	ticker := time.NewTicker(time.Millisecond)
	defer ticker.Stop()
	for !stopped(r.pid) {
		select {
		case <-ticker.C:
		case <-r.gone:
			return os.ErrProcessDone
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// Await returns when the process has ended.
func (r *run) Await() {
	awaitExit(r.pid)
	r.mu.Lock()
	await := r.unforwarded
	r.mu.Unlock()
	if await != nil { // It must see what the process has left behind, before End kills that.
		await()
	}
	r.node.closeDoors()
}

// End kills what the process has left behind, and reaps it. Until then, no other process or group
// can get its number: this is the last moment to use that.
func (r *run) End() lifecycle.Ending {
	r.mu.Lock()
	r.reaped = true
	syscall.Kill(-r.pid, syscall.SIGKILL)
	r.mu.Unlock()
	r.node.guardian.forget(r.pid)
	r.node.clock.Detach()
	awaitExit(r.pid) // Wait would mistake a ptrace stop for the end
	r.cmd.Wait()     // its error only repeats the ProcessState
	awaitStrays(r.pid)
	r.stdin.Close()
	close(r.gone)
	return lifecycle.Ending{How: describe(r.cmd.ProcessState), Status: func() string { return statusOf(r.cmd.ProcessState) }}
}

// awaitStrays waits for the rest of a killed group, such as the server under a
// shell, which may still hold the port. It is only asked for, not signalled: the
// number may be another group's by now.
func awaitStrays(group int) {
	ticker := time.NewTicker(time.Millisecond)
	defer ticker.Stop()
	for end := time.Now().Add(settleTimeout); groupRuns(group) && time.Now().Before(end); {
		<-ticker.C
	}
}

// statusOf is how a process ended, in the words of package os.
func statusOf(state *os.ProcessState) string {
	if state == nil {
		return "status unknown"
	}
	return state.String()
}

// describe says how a process ended.
func describe(state *os.ProcessState) string {
	if state == nil {
		return "exited with an unknown status"
	}
	if status, ok := state.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return fmt.Sprintf("was terminated by signal %d (%s)", status.Signal(), status.Signal())
	}
	return fmt.Sprintf("exited with status %d", state.ExitCode())
}
