package inspect

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// A Stop makes a replay wait for a debugger.
type Stop struct {
	Node string        `json:"node"`
	At   time.Duration `json:"at"`
	// Dir is a directory in which the replay announces the process; see [ReadStopped].
	Dir string `json:"dir"`
	// Debugger is the parent of the replay's process, whose descendants may attach.
	Debugger int `json:"debugger"`
}

// A Stopped is a process that waits for a debugger.
type Stopped struct {
	PID int
	At  time.Duration
	// Executable is that of a node with a process of its own. It is empty if all nodes share the harness's process.
	Executable string
}

const stoppedFile = "stopped"

// Debugs reports whether a debugger may hold up the replay for any length of time.
func (s *Session) Debugs() bool { return s != nil && s.plan.Stop != nil }

// StopDue reports, once, that a node should wait for the debugger now, and returns the debugger's process.
// An empty node stands for all.
func (s *Session) StopDue(node string) (debugger int, due bool) {
	if !s.Debugs() || s.stopped || node != "" && node != s.plan.Stop.Node || !s.reached(s.plan.Stop.At) {
		return 0, false
	}
	s.stopped = true
	return s.plan.Stop.Debugger, true
}

// AwaitDebugger announces a process and returns when a debugger has attached to it, when Stop.Dir has been removed, or when
// Stop.Debugger has died. It calls sleep, which must let real time pass, between its tests.
func (s *Session) AwaitDebugger(pid int, executable string, sleep func()) {
	dir, status := s.plan.Stop.Dir, fmt.Sprintf("/proc/%d/status", pid)
	if pid == os.Getpid() { // a debugger attaches to one thread after another
		status = "/proc/thread-self/status"
	}
	temporary := filepath.Join(dir, "new")
	if os.WriteFile(temporary, fmt.Appendf(nil, "%d %d %q", pid, s.now(), executable), 0o600) != nil || os.Rename(temporary, filepath.Join(dir, stoppedFile)) != nil {
		return
	}
	for ; ; sleep() {
		if os.Getppid() != s.plan.Stop.Debugger {
			_ = os.RemoveAll(dir) // nobody else will
		}
		text, err := os.ReadFile(status)
		if _, removed := os.Stat(dir); err != nil || removed != nil || !strings.Contains(string(text), "\nTracerPid:\t0\n") {
			return
		}
	}
}

// ReadStopped returns the process that waits, or false if none does yet.
func ReadStopped(dir string) (stopped Stopped, ok bool) {
	text, err := os.ReadFile(filepath.Join(dir, stoppedFile))
	if err == nil {
		_, err = fmt.Sscanf(string(text), "%d %d %q", &stopped.PID, &stopped.At, &stopped.Executable)
	}
	return stopped, err == nil
}
