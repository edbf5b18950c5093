// Package gocommand runs the go command for builds that several processes share.
package gocommand

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/lockfile"
)

// New returns a command in a process group of its own, so that compilers and linkers are killed
// with it when ctx ends.
func New(ctx context.Context, goCommand string, env []string, args ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, goCommand, args...)
	command.Env = env
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	command.Cancel = func() error { return syscall.Kill(-command.Process.Pid, syscall.SIGKILL) }
	return command
}

// Env returns a variable of the go command, or "".
func Env(ctx context.Context, name string) string {
	value, _ := New(ctx, "go", os.Environ(), "env", name).Output()
	return strings.TrimSpace(string(value))
}

// RemoveWork removes a directory in which the go command has built. After an interrupted build,
// killed compilers may still finish a system call there, so it tries for ten seconds.
func RemoveWork(work string) {
	for end := time.Now().Add(10 * time.Second); os.RemoveAll(work) != nil && time.Now().Before(end); {
		time.Sleep(10 * time.Millisecond)
	}
}

// LockEvery is how often Lock retries a lock that another process holds.
const LockEvery = 100 * time.Millisecond

// Lock waits for an exclusive lock on the file, which it creates if necessary. The lock is
// released when the process exits.
func Lock(ctx context.Context, path string) (unlock func(), err error) {
	for {
		file, err := lockfile.Take(path, 0o644, unix.LOCK_EX|unix.LOCK_NB)
		if err == nil {
			return func() { file.Close() }, nil
		}
		if !errors.Is(err, unix.EWOULDBLOCK) {
			return nil, err
		}
		if !concurrently.Sleep(ctx, LockEvery) {
			return nil, ctx.Err()
		}
	}
}
