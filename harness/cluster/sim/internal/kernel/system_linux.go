package kernel

import (
	"crypto/rand"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// The machine that a node sees is the same in every run.
const (
	memorySize    = 16 << 30
	maxOpenFiles  = 1 << 20
	kernelRelease = "6.1.0"
)

// system executes the calls that concern neither sockets nor files.
func (p *Process) system(c *syscalls.Call) (uintptr, error) {
	switch c.Trap {
	case unix.SYS_GETRANDOM:
		n, err := rand.Read(c.Bytes(0))
		return uintptr(n), err
	case unix.SYS_CLOCK_GETTIME:
		now := time.Now().UnixNano()
		if clock := c.Int(0); clock == unix.CLOCK_REALTIME || clock == unix.CLOCK_REALTIME_COARSE {
			now = p.Wall(now)
		}
		*(*unix.Timespec)(c.Pointer(1)) = unix.NsecToTimespec(now)
	case unix.SYS_GETTIMEOFDAY:
		*(*unix.Timeval)(c.Pointer(0)) = unix.NsecToTimeval(p.Wall(time.Now().UnixNano()))
	case unix.SYS_NANOSLEEP:
		time.Sleep(time.Duration((*unix.Timespec)(c.Pointer(0)).Nano()))
	case unix.SYS_UNAME:
		name := (*unix.Utsname)(c.Pointer(0))
		*name = unix.Utsname{}
		copy(name.Sysname[:], "Linux")
		copy(name.Nodename[:], p.config.Node)
		copy(name.Release[:], kernelRelease)
	case unix.SYS_SYSINFO:
		*(*unix.Sysinfo_t)(c.Pointer(0)) = unix.Sysinfo_t{Totalram: memorySize >> 10, Freeram: memorySize >> 10, Unit: 1 << 10}
	case unix.SYS_GETRUSAGE:
		*(*unix.Rusage)(c.Pointer(1)) = unix.Rusage{}
	case unix.SYS_PRLIMIT64:
		if old := (*unix.Rlimit)(c.Pointer(3)); old != nil && c.Int(1) == unix.RLIMIT_NOFILE {
			*old = unix.Rlimit{Cur: maxOpenFiles, Max: maxOpenFiles}
		} else if old != nil {
			*old = unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}
		}
	case unix.SYS_GETPID:
		return uintptr(p.config.PID), nil
	case unix.SYS_KILL:
		return 0, p.signal(c.Int(0), unix.Signal(c.Int(1)))
	case unix.SYS_PIDFD_OPEN, unix.SYS_SCHED_GETAFFINITY, unix.SYS_ADJTIMEX, unix.SYS_CAPGET:
		return 0, unix.ENOSYS // callers have a fallback
	case unix.SYS_SCHED_YIELD, unix.SYS_SCHED_SETAFFINITY, unix.SYS_GETPRIORITY, unix.SYS_SETPRIORITY, unix.SYS_GETGROUPS, unix.SYS_MLOCKALL:
	default:
		return 0, syscalls.Unsupported(c.Trap)
	}
	return 0, nil
}

// signal implements kill. A node can signal only itself, and has no signal handlers.
func (p *Process) signal(pid int, signal unix.Signal) error {
	switch {
	case pid != p.config.PID:
		return unix.ESRCH
	case signal != 0:
		p.config.Exited("signal: " + signal.String())
	}
	return nil
}
