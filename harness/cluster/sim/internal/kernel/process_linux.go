// Package kernel is the operating system of simulated processes. It passes their system calls to
// packages sockets and files, and ends them when they exit, panic or try to leave the simulation.
package kernel

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
	"github.com/rashomon-io/rashomon/internal/analysis/simlimits"
)

// A Config describes a process. The clients need only Stack and Escaped.
type Config struct {
	Node    cluster.Node
	Host    string // the host name, if that is not Node
	PID     int
	TempDir string
	Stack   *sockets.Stack
	Route   sockets.Route
	Files   *files.Table
	Stderr  io.Writer
	// Args is the command line, and Memory is the size of the node's machine in bytes. Without Args, there is no /proc.
	Args   []string
	Memory int64
	// StallOdds and HolderGap are passed to hooks.NewNode.
	StallOdds uint64
	HolderGap time.Duration
	// Wall implements hooks.Handler's Wall.
	Wall func(now int64) int64
	// Exited is called by the process's last goroutine, and must call Kill.
	Exited func(status string)
	// Signal, if not nil, delivers a signal that the process sends to itself. Otherwise the patched
	// runtime does.
	Signal func(syscall.Signal)
	// Escaped reports what the process tried to do, and where.
	Escaped func(what string)
	// Refusals, if not nil, records what the simulation lacks.
	Refusals *simlimits.Process
}

// A Process is one start of a node, or the clients. It implements hooks.Handler.
type Process struct {
	config     Config
	sockets    *sockets.Table
	goroutines hooks.Process

	started time.Time
	name    [16]byte // see PR_SET_NAME
}

// InterceptClients connects the goroutines of the bubble that belong to no node to the simulated network.
func InterceptClients(config Config) *Process {
	config.Node = cluster.Clients
	config.Refusals = cmp.Or(config.Refusals, new(simlimits.Process))
	p := &Process{config: config, sockets: config.Stack.NewTable(cluster.Clients)}
	hooks.InterceptClients(p, unix.SYS_SOCKET)
	return p
}

// NewProcess returns a node's process, which Run starts.
func NewProcess(config Config) *Process {
	config.Refusals = cmp.Or(config.Refusals, new(simlimits.Process))
	p := &Process{config: config, sockets: config.Stack.NewTable(config.Node), started: time.Now()}
	p.sockets.SetRoute(config.Route)
	if len(config.Args) > 0 {
		p.PublishProc(config.Args[0], config.Args)
	}
	p.goroutines = hooks.NewNode(p, config.StallOdds, config.HolderGap)
	return p
}

// Fork returns a child process, which shares the descriptors and the goroutines. Only the first process is killed.
func (p *Process) Fork(pid int) *Process {
	child := *p
	child.config.PID, child.config.Files = pid, p.config.Files.Fork()
	child.config.Files.SetPID(pid)
	return &child
}

// Files returns the process's files.
func (p *Process) Files() *files.Table { return p.config.Files }

// Run makes the calling goroutine the process's main goroutine. It never returns.
func (p *Process) Run(main func() error) {
	p.goroutines.Enter()
	if err := main(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// Kill ends a node's process at once, and releases its sockets and files.
func (p *Process) Kill() {
	p.goroutines.Kill()
	p.sockets.Release()
	p.config.Files.Release()
	if len(p.config.Args) > 0 {
		p.config.Files.Unpublish(p.procLink())
	}
}

// Terminate delivers a signal such as SIGTERM, which ends a process that neither handles nor ignores it.
func (p *Process) Terminate(signal unix.Signal) { _ = p.signal(p.config.PID, signal) } // which fails only for another PID

// CloseSockets closes the connections of the clients.
func (p *Process) CloseSockets() { p.sockets.Release() }

// Syscall implements hooks.Handler.
func (p *Process) Syscall(trap uintptr, args [6]uintptr, stackLow, stackHigh uintptr) (result, errno uintptr) {
	c := syscalls.Call{Trap: trap, Args: args}
	c.Stack.Low, c.Stack.High = stackLow, stackHigh
	result, number, escape := p.Execute(&c)
	if escape != "" {
		p.Escape(string(escape))
	}
	return result, uintptr(number)
}

// Execute executes a system call, and blocks if that does. If the call is not simulated, it fails with
// EPERM, and escape says what the process tried to do.
func (p *Process) Execute(c *syscalls.Call) (result uintptr, errno syscall.Errno, escape syscalls.Escape) {
	if p.config.Files != nil { // processes that share their sockets have different working directories
		p.sockets.AllowUnix(p.config.Files, p.config.PID)
	}
	p.noteProgress(c)
	result, err := p.inotify(c)
	if err == syscalls.ErrNotHandled {
		result, err = p.sockets.Do(c)
	}
	if err == syscalls.ErrNotHandled {
		result, err = p.config.Files.Do(c)
	}
	if err == syscalls.ErrNotHandled {
		result, err = p.system(c)
	}
	switch deviation := err.(type) {
	case nil:
		return result, 0, ""
	case syscalls.Imitation:
		p.Imitate(string(deviation))
		return result, 0, ""
	case syscalls.Refusal:
		errno, _ := deviation.Err.(syscall.Errno)
		p.refuseWith(errno, deviation.What)
		return ^uintptr(0), errno, ""
	}
	errno, isErrno := err.(syscall.Errno)
	escape, _ = err.(syscalls.Escape)
	if escape != "" {
		errno = unix.EPERM
	} else if !isErrno && !errors.As(err, &errno) {
		errno = unix.EIO
	}
	if name, ok := err.(files.ReadOnlyError); ok {
		p.refuseWith(errno, "to modify "+string(name)+", which is outside the data directory")
	}
	p.noteRefusal(c, errno)
	return ^uintptr(0), errno, escape
}

// inotify executes the calls of inotify(7), whose descriptors can be polled like sockets.
func (p *Process) inotify(c *syscalls.Call) (uintptr, error) {
	switch c.Trap {
	case syscalls.InotifyInit:
		c.Args[0] = 0
		fallthrough
	case unix.SYS_INOTIFY_INIT1:
		_, fd := p.sockets.NewQueue(c.Int(0))
		return fd, nil
	case unix.SYS_INOTIFY_ADD_WATCH, unix.SYS_INOTIFY_RM_WATCH:
		queue, found := p.sockets.Queue(c.Int(0))
		if !found {
			return 0, unix.EBADF
		} else if c.Trap == unix.SYS_INOTIFY_RM_WATCH {
			return 0, p.config.Files.RemoveWatch(queue, c.Int(1))
		}
		number, err := p.config.Files.AddWatch(queue, c.String(1), uint32(c.Args[2]))
		return uintptr(number), err
	}
	return 0, syscalls.ErrNotHandled
}

// Go calls f in a goroutine that ends with the process, and that may call Execute.
func (p *Process) Go(f func()) { p.goroutines.Go(f) }

// GoDetached is like Go, but Kill does not end the goroutine.
func (p *Process) GoDetached(f func()) { hooks.NewNode(p, 0, 0).Go(f) }

// Sockets returns the process's sockets.
func (p *Process) Sockets() *sockets.Table { return p.sockets }

// Poll implements hooks.Handler.
func (p *Process) Poll(op int, fd uintptr, mode int, timeout int64) int {
	return p.sockets.Poll(op, int(fd), mode, timeout)
}

// Lookup implements hooks.Handler.
func (p *Process) Lookup(host string) string { return p.config.Stack.Lookup(host) }

// PID implements hooks.Handler.
func (p *Process) PID() int { return p.config.PID }

// TempDir implements hooks.Handler.
func (p *Process) TempDir() string { return p.config.TempDir }

// Wall implements hooks.Handler.
func (p *Process) Wall(now int64) int64 { return p.config.Wall(now) }

// Exit implements hooks.Handler.
func (p *Process) Exit(code int) { p.config.Exited(fmt.Sprint("exit status ", uint8(code))) }

// Crash implements hooks.Handler.
func (p *Process) Crash(kind string, value any) {
	fmt.Fprintf(p.config.Stderr, "%s: %v\n\ngoroutine 1 [running]:\n%s", kind, value, traceback())
	p.Exit(2)
}

// Escape implements hooks.Handler.
func (p *Process) Escape(what string) {
	p.config.Escaped(what + " in " + culprit())
}
