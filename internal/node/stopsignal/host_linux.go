package stopsignal

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/rashomon-io/rashomon/internal/base/proc"
)

// Runs implements [Node]. A zombie with threads has lost only its first one.
func (Host) Runs(id int) bool {
	stat := proc.StatOf(id)
	return !stat.IsDead() || stat.Threads > 1
}

func describe(id int, signal syscall.Signal) Process {
	stat := proc.StatOf(id)
	handled := proc.Caught(id)
	if stat.Threads > 1 || hasSignalFile(id) { // A shell also blocks signals, while it starts a command.
		handled |= proc.Blocked(id)
	}
	return Process{ID: id, Parent: stat.Parent, Name: stat.Name, Handles: handled&(1<<(signal-1)) != 0}
}

func hasSignalFile(id int) bool {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", id)) // The pattern is valid.
	return slices.ContainsFunc(files, func(file string) bool {
		target, _ := os.Readlink(file) // It may have been closed.
		return target == "anon_inode:[signalfd]"
	})
}
