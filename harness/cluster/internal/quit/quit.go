// Package quit makes Go and Java processes print their stack traces. It needs Linux's /proc, and does nothing without.
package quit

import (
	"bytes"
	"debug/buildinfo"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
)

// ErrNone is the error if no process would print its stack traces.
var ErrNone = errors.New("the node has no Go or Java process")

// Send sends SIGQUIT to those of the processes that are Go or Java programs. A Go program exits afterwards. Others are
// spared, because they would only dump core.
func Send(pids []int) error {
	err := ErrNone
	for _, pid := range pids {
		if printsStacks(pid) && syscall.Kill(pid, syscall.SIGQUIT) == nil {
			err = nil
		}
	}
	return err
}

func printsStacks(pid int) bool {
	if _, err := buildinfo.ReadFile(fmt.Sprintf("/proc/%d/exe", pid)); err == nil {
		return true
	}
	mappings, _ := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid)) // a process that has ended has none
	return bytes.Contains(mappings, []byte("/libjvm.so"))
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
