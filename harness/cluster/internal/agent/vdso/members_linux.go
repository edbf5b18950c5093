//go:build amd64 || arm64

package vdso

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/proc"
)

// groupThreads returns the process of every thread in t.child's process group,
// in a process that is already traced, or in a descendant of either.
func (t *tracer) groupThreads() (map[int]int, error) {
	var pending []int
	children := make(map[int][]int)
	for _, pid := range proc.All() {
		stat := proc.StatOf(pid)
		children[stat.Parent] = append(children[stat.Parent], pid)
		if pid == t.child || stat.Group == t.child || t.threads[pid] != nil {
			pending = append(pending, pid)
		}
	}
	threads := make(map[int]int)
	for i := 0; i < len(pending); i++ {
		pid := pending[i]
		pending = append(pending, children[pid]...)
		delete(children, pid)
		tasks, _ := os.ReadDir(filepath.Join("/proc", strconv.Itoa(pid), "task")) // none if it has exited
		for _, task := range tasks {
			if tid, err := strconv.Atoi(task.Name()); err == nil {
				threads[tid] = pid
			}
		}
	}
	return threads, nil
}

// whyUntraceable returns the likely reason why ptrace refused a thread of a Group.
func whyUntraceable(tid int) string {
	if tracer := statusField(tid, "TracerPid"); tracer != 0 {
		return name(tracer) + " already traces it"
	}
	const causes = "it may be setuid, run as another user or be undumpable, or a security policy may forbid ptrace"
	scope, _ := os.ReadFile("/proc/sys/kernel/yama/ptrace_scope")
	switch strings.TrimSpace(string(scope)) {
	case "1":
		return "kernel.yama.ptrace_scope=1 forbids tracing a process whose parent has exited; otherwise " + causes
	case "2":
		return "kernel.yama.ptrace_scope=2 allows only root to trace"
	case "3":
		return "kernel.yama.ptrace_scope=3 disables ptrace"
	}
	return causes
}

// lostPrivileges reports whether a traced process has just executed a setuid or
// setgid program without gaining its privileges, as happens under an
// unprivileged tracer.
func lostPrivileges(pid int) bool {
	program, err := os.Stat(filepath.Join("/proc", strconv.Itoa(pid), "exe"))
	return err == nil && os.Geteuid() != 0 && program.Mode()&(os.ModeSetuid|os.ModeSetgid) != 0
}
