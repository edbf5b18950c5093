package vdso

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// groupThreads returns the process of every thread in t.child's process group,
// in a process that is already traced, or in a descendant of either.
func (t *tracer) groupThreads() (map[int]int, error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil, err
	}
	var pending []int
	children := make(map[int][]int)
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		parent, group := parentAndGroup(pid)
		children[parent] = append(children[parent], pid)
		if pid == t.child || group == t.child || t.threads[pid] != nil {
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

// parentAndGroup returns a process's parent and process group, or zeros if it has exited.
func parentAndGroup(pid int) (parent, group int) {
	stat := procFile(pid, "stat")
	fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	if len(fields) < 3 {
		return 0, 0
	}
	parent, _ = strconv.Atoi(fields[1])
	group, _ = strconv.Atoi(fields[2])
	return parent, group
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
