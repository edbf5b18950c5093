//go:build linux || darwin

package process

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"

	"github.com/rashomon-io/rashomon/internal/base/reaper"
)

// A guardian starts the nodes and sees to it that they die with the harness,
// by two means that cover each other's gaps.
//
// On Linux, the kernel kills a node when the thread that forked it ends
// (Pdeathsig). Go ends threads as it likes, so all nodes are forked by one
// goroutine that keeps its thread for as long as the guardian lives. This acts
// at once and without a gap, but it does not reach a node's own children.
//
// On every system, a reaper waits in another session, where neither Ctrl-C nor
// a closing terminal reaches it: a shell that reads, from a pipe whose only
// writer is the harness, which process groups to kill and which not any more.
// However the harness ends, the kernel closes the pipe; the reaper then kills
// the groups and removes the data. A group is struck from the list before its
// leader is reaped, that is, while its number cannot be given to another. It is
// put on the list by its own leader, before that becomes the node: were it left
// to the harness, a harness killed right after the fork would leave a group that
// nobody knows.
//
// Who has no shell is a container with little but the harness. There is no reaper then:
// what the kernel does not end goes with the container, or with the next Build.
type guardian struct {
	forks  chan func()
	forked chan struct{} // closed when the forking goroutine has ended
	reaper *exec.Cmd     // nil without a shell
	pipe   *os.File      // to it
}

const shell = "/bin/sh"

// A node begins as this script, and its arguments are the node's command line. One that
// has a disk of its own mounts it in between, and one whose clock is wrong waits until it is traced.
const (
	leaderScript = `echo "guard $$" >&3 && `
	gateScript   = `read -r traced && `
	nodeScript   = `exec "$0" "$@" 3>&-`
)

// newGuardian returns a guardian that removes the directory data if the harness
// dies. The directory need not exist yet.
func newGuardian(data string) (*guardian, error) {
	g := &guardian{forks: make(chan func()), forked: make(chan struct{})}
	if _, err := os.Stat(shell); err == nil {
		if g.reaper, g.pipe, err = reaper.Start(data); err != nil {
			return nil, err
		}
	}
	go g.fork()
	return g, nil
}

func (g *guardian) fork() {
	defer close(g.forked)
	runtime.LockOSThread() // and never unlock: the thread ends with the goroutine
	for fork := range g.forks {
		fork()
	}
}

// start starts a command as the leader of a guarded process group. If it has a disk, that has
// to be served, or the command does not begin. If it is gated, it then waits for a line on its stdin.
func (g *guardian) start(cmd *exec.Cmd, hasDisk, gated bool) error {
	cmd.SysProcAttr = groupLeader()
	script := leaderScript
	if hasDisk {
		script += mountScript
		ownMounts(cmd.SysProcAttr)
	}
	if gated {
		script += gateScript
	}
	script += nodeScript
	if g.reaper != nil {
		cmd.ExtraFiles = []*os.File{g.pipe} // as 3
		cmd.Args = append([]string{shell, "-c", script, cmd.Path}, cmd.Args[1:]...)
		cmd.Path = shell
	}
	done := make(chan error)
	g.forks <- func() { done <- cmd.Start() }
	return <-done
}

// forget is told of a group whose leader has ended, before it is reaped.
func (g *guardian) forget(pid int) {
	if g.reaper == nil {
		return
	}
	// An error means that the reaper is gone. Then no node starts any more.
	fmt.Fprintf(g.pipe, "forget %d\n", pid)
}

// dismiss ends the guardian, once all nodes are gone.
func (g *guardian) dismiss() error {
	close(g.forks)
	<-g.forked
	if g.reaper == nil {
		return nil
	}
	_, err := fmt.Fprintln(g.pipe, "dismissed")
	err = errors.Join(err, g.pipe.Close(), g.reaper.Wait())
	if err != nil {
		return fmt.Errorf("the cleanup watchdog did not exit cleanly: %w", err)
	}
	return nil
}
