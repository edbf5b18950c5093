// Package hooks is the interface to the simulated processes of the patched Go runtime; see
// internal/build/patch/_std/runtime.
package hooks

import (
	"errors"
	"sync"
	"syscall"
	"time"
	"unsafe"
)

// A Handler is the operating system of a simulated process. Its methods run on the goroutine that
// caused the call, with interception suspended. The runtime has an interface with the same methods.
type Handler interface {
	// Crash is called for an unrecovered panic or a fatal error, and must kill the process.
	Crash(kind string, value any)
	// Escape is called before the process uses something that is not simulated. In a node, the
	// goroutine exits afterwards.
	Escape(what string)
	// Exit is called by os.Exit, and must kill the process.
	Exit(code int)
	// Lookup returns the address of a host, or "" if there is none.
	Lookup(host string) string
	PID() int
	// Poll does the work of the runtime's network poller for a socket. The mode is 'r', 'w' or their
	// sum. The timeout is in nanoseconds; 0 means none, and a negative one has expired.
	Poll(op int, fd uintptr, mode int, timeout int64) int
	Syscall(trap uintptr, args [6]uintptr, stackLow, stackHigh uintptr) (result, errno uintptr)
	TempDir() string
	// Wall converts virtual time to the node's wall clock. It may run on the system stack, so it
	// must not block, lock or allocate.
	Wall(now int64) int64
}

// The operations of Handler.Poll.
const (
	PollCheck = iota
	PollWait
	PollSetDeadline
	PollUnblock
)

// The results of Handler.Poll.
const (
	PollOK = iota
	PollClosing
	PollTimeout
)

// The patched runtime sets these.
//
//go:linkname newProcess
//go:linkname enter
//go:linkname adopt
//go:linkname kill
//go:linkname killClients
//go:linkname endHolderDelays
//go:linkname endInit
//go:linkname deliver
//go:linkname redirect
//go:linkname race
var (
	newProcess  func(handler Handler, node bool, socketTrap uintptr, stallOdds uint64, holderGap int64) unsafe.Pointer
	enter       func(unsafe.Pointer)
	adopt       func(unsafe.Pointer)
	kill        func(unsafe.Pointer)
	killClients func()
	deliver     func(unsafe.Pointer, syscall.Signal) bool // nil if the program does not import os/signal
	redirect    func() bool
	race        bool

	endHolderDelays func() int64
	endInit         func()
)

// ErrUnpatched means that the program was not built with the patched runtime.
var ErrUnpatched = errors.New("every node but a Program.Run can be simulated only with the patched Go runtime; use package rashomontest, or run the test with rashomon test")

// Available returns nil, or why this program cannot simulate processes.
func Available() error {
	switch {
	case newProcess == nil:
		return ErrUnpatched
	case race:
		return errors.New("a Main function cannot be simulated with the race detector; leave out -race")
	case !redirected():
		return errors.New("the simulation cannot intercept golang.org/x/sys/unix, because this machine forbids changing a program's code")
	}
	return nil
}

// redirected intercepts the system calls of golang.org/x/sys/unix that bypass package syscall.
var redirected = sync.OnceValue(func() bool { return redirect == nil || redirect() })

// A Process is a set of goroutines whose system calls go to one Handler.
type Process struct{ state unsafe.Pointer }

// NewNode returns a process without goroutines. If stallOdds is not zero, one in that many calls of a
// mutex's Lock method is delayed by up to 16 ms. If holderGap is not zero, it is the mean time between
// the delays of goroutines that hold a mutex.
func NewNode(handler Handler, stallOdds uint64, holderGap time.Duration) Process {
	return Process{newProcess(handler, true, 0, stallOdds, int64(holderGap))}
}

// EndHolderDelays returns once no goroutine is delayed while it holds a mutex, which takes at most 2 ns. Call it
// before a node is killed or paused, because other nodes may share the mutex and the data that it guards.
func EndHolderDelays() {
	if endHolderDelays != nil {
		time.Sleep(time.Duration(endHolderDelays()))
	}
}

// EndInit lets an init function run a simulation, after which it must exit. Otherwise the simulation's goroutines would
// count as background work of a package, whose timers never fire in virtual time.
func EndInit() {
	if endInit != nil {
		endInit()
	}
}

// InterceptClients passes the sockets of all goroutines in the caller's bubble that belong to no
// node to handler. The trap is the number of the socket system call.
func InterceptClients(handler Handler, trap uintptr) { enter(newProcess(handler, false, trap, 0, 0)) }

// Enter moves the calling goroutine into the process. The goroutines that it starts inherit that.
func (p Process) Enter() { enter(p.state) }

// Go calls f in a new goroutine that Kill destroys, but whose system calls are not intercepted. The
// goroutines that f starts belong to no process.
func (p Process) Go(f func()) {
	go func() {
		adopt(p.state)
		f()
	}()
}

// Deliver passes a signal to package os/signal, and reports whether the process handles or ignores it.
func (p Process) Deliver(signal syscall.Signal) bool {
	return deliver != nil && deliver(p.state, signal)
}

// Kill destroys the process's goroutines other than the caller, without running their deferred
// calls, and unlocks the mutexes that they hold.
func (p Process) Kill() { kill(p.state) }

// KillClients destroys all other goroutines of the caller's bubble, if InterceptClients was called in it.
// Unmodified client libraries often have background goroutines that never end.
func KillClients() {
	if killClients != nil {
		killClients()
	}
}
