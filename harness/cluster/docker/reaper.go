package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"
)

const (
	// reaperPatience is for how long the reaper has found nothing when it ends: the engine
	// may have been about to make something when the harness died.
	reaperPatience = 5 * time.Second
	// dismissed is what the reaper reads if the harness has left nothing.
	dismissed = "dismissed"
)

// A reaper is a process that outlives the harness. It waits in a session of its
// own, where neither Ctrl-C nor a closing terminal reaches it, for the end of a
// pipe whose only writer is the harness. However the harness ends, the kernel
// closes the pipe; the reaper then removes what is left.
type reaper struct {
	process *exec.Cmd
	pipe    io.WriteCloser
}

func startReaper(e *engine, s session) (*reaper, error) {
	path, err := os.Executable()
	if err != nil {
		return nil, err
	}
	process := exec.Command(path, "reaper", string(s))
	process.Dir = "/"
	process.Env = append(os.Environ(), "DOCKER_HOST="+e.api.DaemonHost())
	process.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	pipe, err := process.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := process.Start(); err != nil {
		pipe.Close()
		return nil, fmt.Errorf("cannot start the cleanup watchdog, which removes containers if the harness is killed: %w", err)
	}
	return &reaper{process, pipe}, nil
}

// dismiss ends the reaper, once nothing is left for it to do.
func (r *reaper) dismiss() error {
	_, err := io.WriteString(r.pipe, dismissed)
	if err := errors.Join(err, r.pipe.Close(), r.process.Wait()); err != nil {
		return fmt.Errorf("the cleanup watchdog did not exit cleanly: %w", err)
	}
	return nil
}

// reap is the process, given the session as its argument.
func reap(args []string) error {
	if len(args) != 1 {
		return errors.New("expected the session ID as the only argument")
	}
	if word, err := io.ReadAll(io.LimitReader(os.Stdin, int64(len(dismissed)))); err != nil || string(word) == dismissed {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	e, err := connect(ctx)
	for errors.Is(err, errSilent) && ctx.Err() == nil { // a busy engine answers later
		e, err = connect(ctx)
	}
	if err != nil {
		return err
	}
	defer e.close()
	return e.remove(ctx, session(args[0]), reaperPatience)
}
