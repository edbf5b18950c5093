//go:build amd64 || arm64

package vdso

import (
	"errors"
	"fmt"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A Group is the clock of a node that the calling program starts as the leader
// of a process group. It applies to that group and to its descendants, and
// persists across restarts. The zero value shows the right time. Methods may be
// called concurrently.
//
// While the clock is wrong, a wait for the leader also returns for ptrace stops
// (CLD_TRAPPED). The caller must wait with WNOWAIT and ignore those.
type Group struct {
	mu     sync.Mutex
	wrong  *slot   // nil while the clock is right
	leader int     // 0 while the node is down
	clocks *Clocks // nil until the current leader's clock is first wrong
	missed missed
}

// Set makes the node's processes show clock, including those that start later.
//
// The error wraps [errors.ErrUnsupported] in two cases. If a running process cannot
// be patched, the clock is right afterwards. If a program that started since the
// last Set could not be patched, Set takes effect and returns the reason.
func (g *Group) Set(clock cluster.Clock) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	var wrong *slot
	if clock != (cluster.Clock{}) {
		s, err := newSlot(clock, readClock)
		if err != nil {
			return err
		}
		wrong = &s
	}
	g.wrong = wrong
	if err := g.apply(); err != nil {
		g.wrong = nil
		if wrong == nil {
			return err
		}
		if undoErr := g.apply(); undoErr != nil {
			return errors.Join(err, undoErr)
		}
		return fmt.Errorf("%w: %w", err, errors.ErrUnsupported)
	}
	return g.missed.take()
}

// Wrong reports whether the clock is wrong. If so, a new leader must not execute
// the node's program before Attach returns.
func (g *Group) Wrong() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.wrong != nil
}

// Attach gives the clock to the process group of leader, a child of this program.
// Even after an error, the caller must call Detach before it reaps the leader.
func (g *Group) Attach(leader int) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.leader = leader
	return g.apply()
}

// Detach stops tracing a node that has exited or been killed. Descendants that
// outlive it get the right time.
func (g *Group) Detach() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.clocks != nil {
		_ = g.clocks.run(func(t *tracer) error { // fails for processes that are exiting
			err := t.show(slot{})
			t.wrong = nil
			for pid := range t.processes {
				t.forget(pid)
			}
			return err
		})
		close(g.clocks.calls)
		g.clocks.running.Wait()
	}
	g.leader, g.clocks = 0, nil
}

// apply gives g.wrong to the running node, if there is one.
func (g *Group) apply() error {
	if g.leader == 0 || g.wrong == nil && g.clocks == nil {
		return nil
	}
	if g.clocks == nil {
		image, err := ownImage()
		if err != nil {
			return err
		}
		t := &tracer{image: image, child: g.leader, missed: g.missed.add}
		t.members = t.groupThreads
		g.clocks = startTracer(t)
	}
	return g.clocks.run(func(t *tracer) error {
		if g.wrong == nil {
			return t.undo()
		}
		s := *g.wrong // undo overwrites it
		t.wrong = &s
		if err := t.apply(); !t.childExited {
			return err
		}
		return nil
	})
}

// ProbeGroup returns why a Group cannot work here, or nil. It sets the clock of
// a shell to find out.
func ProbeGroup() error {
	if _, err := ownImage(); err != nil {
		return fmt.Errorf("clock faults need a vDSO that can be patched: %w", err)
	}
	probe := exec.Command("/bin/sh", "-c", "read -r line")
	probe.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	stdin, err := probe.StdinPipe()
	if err == nil {
		err = probe.Start()
	}
	if err != nil {
		return fmt.Errorf("clock faults need a shell: %w", err)
	}
	var g Group
	if err = g.Set(cluster.Clock{Offset: time.Second}); err == nil {
		err = g.Attach(probe.Process.Pid)
	}
	err = errors.Join(err, g.Set(cluster.Clock{}))
	g.Detach()
	_ = stdin.Close() // ends the shell
	_ = probe.Wait()  // with status 1
	if err != nil {
		return fmt.Errorf("clock faults need ptrace: %w", err)
	}
	return nil
}
