package tracer

import (
	"io"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

// A Config describes one start of a program.
type Config struct {
	// Kernel is as for a simulated Program.Main. Its Args, Signal and Exited are not used.
	Kernel kernel.Config
	// Args starts with the executable, which is looked up in the PATH of Env, the whole environment.
	Args, Env []string
	// Stdin is nil for a node. Otherwise, writes to standard output and error may block too.
	Stdin io.Reader
	// Contained means that all processes belong to the node, as in a container, and not only the group of the first one.
	Contained bool
	// Groups are the supplementary groups of the first process.
	Groups []uint32
	// StopSignal is what Terminate sends.
	StopSignal syscall.Signal
	// ExtraHosts is appended to /etc/hosts.
	ExtraHosts string
	Seed       uint64
	// Delay is the virtual time before the program's first instruction.
	Delay time.Duration
	// DelayGap is the mean time between the random delays of its threads, or 0 for none.
	DelayGap time.Duration
	// LockGap is the same for the delays at locks, which cost more.
	LockGap time.Duration
	// MemoryIsSet is false if Kernel.Memory is a default, which all processes together may exceed with a warning.
	MemoryIsSet bool
	// Wall converts virtual time to the program's wall clock, which it has read that often since the last call.
	Wall func(now, reads int64) int64
	// Exited is called when the program ends by itself or escapes, and must call Kill.
	Exited func(kernel.Exit)
	// Untested is called, possibly often, with a clause about a limit of the simulation that affects the run.
	Untested func(what string)
	// Concurrent, if not nil, is called whenever the program starts a thread, or a process with which it shares memory.
	Concurrent func()
	// Inspection may be nil.
	Inspection *inspect.Session
}

// A Program is one start of a program, with all its processes.
type Program interface {
	// Kill ends it at once, and releases its sockets and files.
	Kill()
	// Terminate asks it to shut down within a grace period. Once it has ended, unforwarded returns that of the stopsignal.Stop.
	Terminate(grace time.Duration) (unforwarded func() string)
	// SignalNamed sends a signal to the processes with a name, or to all if that is empty.
	SignalNamed(name string, signal syscall.Signal) error
	// Work estimates the processor time that it has taken, in nanoseconds. Unlike a measurement, it repeats.
	Work() int64
}
