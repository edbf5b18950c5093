// Package proc inspects and signals processes through Linux's /proc (see proc(5)). Without /proc, it finds no process.
package proc

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// All returns the IDs of all processes.
func All() []int {
	entries, _ := os.ReadDir("/proc")
	return xslices.FilterMap(entries, func(entry os.DirEntry) (int, bool) {
		pid, err := strconv.Atoi(entry.Name())
		return pid, err == nil
	})
}

// Group returns the processes of a process group.
func Group(leader int) []int {
	return xslices.Filter(All(), func(pid int) bool {
		group, err := syscall.Getpgid(pid)
		return err == nil && group == leader
	})
}

// Read returns a file of a process or thread. It is empty if that has ended.
func Read(id int, file string) string {
	text, _ := os.ReadFile(filepath.Join("/proc", strconv.Itoa(id), file))
	return string(text)
}

// A Stat describes a process or thread.
type Stat struct {
	Name                   string
	State                  string // a letter such as R, S, D, T or Z; X if it has ended
	Parent, Group, Threads int
	Started                int // in clock ticks since the boot
}

// IsDead reports whether the process has ended or is a zombie.
func (s Stat) IsDead() bool { return s.State == "Z" || s.State == "X" }

// StatOf describes a process or thread.
func StatOf(id int) Stat { return parseStat(Read(id, "stat")) }

// parseStat parses "pid (name) state …", where the name may contain anything.
func parseStat(text string) Stat {
	pidAndName, rest, _ := strings.CutLast(text, ")")
	fields := strings.Fields(rest)
	if len(fields) < 20 {
		return Stat{State: "X"}
	}
	s := Stat{State: fields[0]}
	_, s.Name, _ = strings.Cut(pidAndName, "(")
	s.Parent, _ = strconv.Atoi(fields[1])
	s.Group, _ = strconv.Atoi(fields[2])
	s.Threads, _ = strconv.Atoi(fields[17])
	s.Started, _ = strconv.Atoi(fields[19])
	return s
}

// ThreadStates returns the Stat.State of each thread of a process, as one string.
func ThreadStates(pid int) (states string) {
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid)) // none if it has ended
	for _, thread := range threads {
		states += parseStat(Read(pid, "task/"+thread.Name()+"/stat")).State
	}
	return states
}

// Status returns a field of the status file, other than the first. It is empty if the process has ended.
func Status(id int, field string) string {
	_, rest, _ := strings.Cut(Read(id, "status"), "\n"+field+":")
	value, _, _ := strings.Cut(rest, "\n")
	return strings.TrimSpace(value)
}

// Caught returns the mask of the signals that a process handles.
func Caught(pid int) uint64 {
	mask, _ := strconv.ParseUint(Status(pid, "SigCgt"), 16, 64)
	return mask
}

// Blocked returns the mask of the signals that the first thread of a process blocks.
func Blocked(pid int) uint64 {
	mask, _ := strconv.ParseUint(Status(pid, "SigBlk"), 16, 64)
	return mask
}
