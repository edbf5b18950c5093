// Package quit makes Go and Java processes print their stack traces. It needs Linux's /proc, and does nothing without.
package quit

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// ErrNone is the error if no process would print its stack traces.
var ErrNone = errors.New("the node has no Go or Java process")

// Send sends SIGQUIT to those of the processes that are Go or Java programs. A Go program exits afterwards. Others are
// spared, because they would dump core or shut down.
func Send(pids []int) error {
	err := ErrNone
	for _, pid := range pids {
		if printsStacks(pid) && syscall.Kill(pid, syscall.SIGQUIT) == nil {
			err = nil
		}
	}
	return err
}

// printsStacks looks only at what any user may read. The executable and the mappings of a process are hidden from the agent of
// a container, which has fewer capabilities than its target.
func printsStacks(pid int) bool {
	const (
		sigquit  = 1 << (syscall.SIGQUIT - 1)
		realTime = 0xfffffffc_00000000 // signals 35 to 64, which Go's runtime catches
	)
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // a process that has ended has none
	_, rest, _ := strings.Cut(string(status), "\nSigCgt:\t")
	mask, _, _ := strings.Cut(rest, "\n")
	caught, _ := strconv.ParseUint(mask, 16, 64)
	return caught&sigquit != 0 && (caught&realTime == realTime || isJava(pid))
}

// isJava reports whether a process has the usual name of a JVM, or HotSpot's thread for VM operations.
func isJava(pid int) bool {
	names, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/comm", pid)) // the pattern is valid
	return slices.ContainsFunc(names, func(path string) bool {
		name, _ := os.ReadFile(path) //nolint:gosec // It is in /proc.
		return string(name) == "java\n" || string(name) == "VM Thread\n"
	})
}

// Group returns the processes of a process group.
func Group(leader int) (pids []int) {
	dirs, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, dir := range dirs {
		pid, _ := strconv.Atoi(filepath.Base(dir))
		if group, err := syscall.Getpgid(pid); pid > 0 && err == nil && group == leader {
			pids = append(pids, pid)
		}
	}
	return pids
}
