package kernel

import (
	"cmp"
	"crypto/rand"
	"runtime"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// The machine that a node sees is the same in every run.
const (
	cpus          = 4 // as runtime.NumCPU reports
	maxOpenFiles  = 1 << 20
	kernelRelease = "6.12.0"
	clockTick     = 10 * time.Millisecond
)

// ParentPID is the parent of a node's first process. It is not 1, which some servers take to mean that their parent has died.
const ParentPID = 2

var machines = map[string]string{"amd64": "x86_64", "arm64": "aarch64"}

// system executes the calls that concern neither sockets nor files.
func (p *Process) system(c *syscalls.Call) (uintptr, error) {
	switch c.Trap {
	case unix.SYS_GETRANDOM:
		n, err := rand.Read(c.Bytes(0))
		return uintptr(n), err
	case unix.SYS_CLOCK_GETTIME, unix.SYS_CLOCK_GETRES, unix.SYS_GETTIMEOFDAY, syscalls.Time, unix.SYS_TIMES:
		return p.readClock(c), nil
	case unix.SYS_NANOSLEEP:
		return 0, p.sleep(unix.CLOCK_MONOTONIC, 0, (*unix.Timespec)(c.Pointer(0)))
	case unix.SYS_CLOCK_NANOSLEEP:
		return 0, p.sleep(c.Int(0), c.Int(1), (*unix.Timespec)(c.Pointer(2)))
	case unix.SYS_UNAME:
		name := (*unix.Utsname)(c.Pointer(0))
		*name = unix.Utsname{}
		copy(name.Sysname[:], "Linux")
		copy(name.Nodename[:], cmp.Or(p.config.Host, p.config.Node))
		copy(name.Release[:], kernelRelease)
		copy(name.Machine[:], machines[runtime.GOARCH])
	case unix.SYS_SYSINFO:
		info := (*unix.Sysinfo_t)(c.Pointer(0))
		*info = unix.Sysinfo_t{Procs: 1, Unit: 1}
		set(&info.Uptime, int64(p.uptime()/time.Second))
		set(&info.Totalram, p.config.Memory)
		set(&info.Freeram, max(p.config.Memory-residentKiB<<10, 0))
	case unix.SYS_SCHED_GETAFFINITY:
		if c.Int(1) < 8 {
			return 0, unix.EINVAL
		}
		store(c.Pointer(2), uint64(1<<cpus-1))
		return 8, nil
	case unix.SYS_ADJTIMEX:
		return 0, p.readTimex((*unix.Timex)(c.Pointer(0)))
	case unix.SYS_CLOCK_ADJTIME:
		return 0, p.readTimex((*unix.Timex)(c.Pointer(1)))
	case unix.SYS_SCHED_GETPARAM:
		store(c.Pointer(1), int32(0))
	case unix.SYS_GETPRIORITY:
		return 20, nil // a niceness of 0
	case unix.SYS_CAPGET:
		store(c.Pointer(0), unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3})
		store(c.Pointer(1), [2]unix.CapUserData{})
	case unix.SYS_GETRESUID, unix.SYS_GETRESGID:
		id, gid := p.config.Files.Owner()
		if c.Trap == unix.SYS_GETRESGID {
			id = gid
		}
		for i := range 3 {
			store(c.Pointer(i), id)
		}
	case unix.SYS_RT_SIGPROCMASK:
		store(c.Pointer(2), uint64(0))
	case unix.SYS_TGKILL:
		return 0, p.signal(c.Int(0), unix.Signal(c.Int(2)))
	case unix.SYS_GETRUSAGE:
		*(*unix.Rusage)(c.Pointer(1)) = unix.Rusage{}
	case unix.SYS_PRLIMIT64:
		p.NoteLimit(c.Int(1), (*unix.Rlimit)(c.Pointer(2)))
		store(c.Pointer(3), limit(c.Int(1)))
	case unix.SYS_GETRLIMIT:
		store(c.Pointer(1), limit(c.Int(0)))
	case unix.SYS_GETCPU:
		store(c.Pointer(0), uint32(0))
		store(c.Pointer(1), uint32(0))
	case unix.SYS_GETPID, unix.SYS_GETTID, syscalls.Getpgrp, unix.SYS_SETSID: // it has one thread, and is alone in its session
		return uintptr(p.config.PID), nil
	case unix.SYS_GETPGID, unix.SYS_GETSID:
		if pid := c.Int(0); pid != 0 && pid != p.config.PID {
			return 0, unix.ESRCH
		}
		return uintptr(p.config.PID), nil
	case unix.SYS_GETPPID:
		return ParentPID, nil
	case unix.SYS_GETUID, unix.SYS_GETEUID:
		uid, _ := p.config.Files.Owner()
		return uintptr(uid), nil
	case unix.SYS_GETGID, unix.SYS_GETEGID:
		_, gid := p.config.Files.Owner()
		return uintptr(gid), nil
	case unix.SYS_PRCTL:
		return p.prctl(c)
	case unix.SYS_KILL:
		return 0, p.signal(c.Int(0), unix.Signal(c.Int(1)))
	case unix.SYS_RT_SIGACTION:
		return 0, sigaction(c)
	case unix.SYS_SCHED_SETAFFINITY, unix.SYS_SCHED_SETSCHEDULER, unix.SYS_SETPRIORITY, unix.SYS_IOPRIO_SET:
		p.Imitate("the system call " + syscalls.Name(c.Trap))
	case unix.SYS_SETRLIMIT:
		p.NoteLimit(c.Int(0), (*unix.Rlimit)(c.Pointer(1)))
	case unix.SYS_SCHED_YIELD, unix.SYS_SCHED_GETSCHEDULER, unix.SYS_IOPRIO_GET, unix.SYS_GETGROUPS, unix.SYS_SETPGID:
	default:
		if slices.Contains(syscalls.Absent[:], c.Trap) {
			return 0, unix.ENOSYS
		}
		return 0, syscalls.Unsupported(c.Trap)
	}
	return 0, nil
}

// store writes a result, unless the caller does not want it.
func store[T any](into unsafe.Pointer, value T) {
	if into != nil {
		*(*T)(into) = value
	}
}

// set assigns to a field whose type depends on the architecture.
func set[T int32 | int64 | uint32 | uint64](field *T, value int64) { *field = T(value) }

// readTimex implements adjtimex. The clock claims to be synchronized, even during a clock fault, and cannot be set.
func (p *Process) readTimex(state *unix.Timex) error {
	if state == nil {
		return unix.EFAULT
	} else if state.Modes != 0 {
		return unix.EPERM
	}
	*state = unix.Timex{Maxerror: 1000, Esterror: 100, Precision: 1, Tick: 10000, Time: unix.NsecToTimeval(p.clock(unix.CLOCK_REALTIME))}
	return nil
}

const (
	// CoarseStep is the resolution of the coarse clocks.
	CoarseStep = 4 * time.Millisecond
	// WallCheck is how often a wait for a time of the wall clock checks whether that clock has jumped.
	WallCheck = 100 * time.Millisecond
)

// resolution returns that of a POSIX clock, in nanoseconds.
func resolution(id int) int64 {
	if id == unix.CLOCK_REALTIME_COARSE || id == unix.CLOCK_MONOTONIC_COARSE {
		return int64(CoarseStep)
	}
	return 1
}

// clock returns the time of a POSIX clock, in nanoseconds.
func (p *Process) clock(id int) int64 {
	now := time.Now().UnixNano()
	if id == unix.CLOCK_REALTIME || id == unix.CLOCK_REALTIME_COARSE {
		now = p.Wall(now)
	}
	return now - now%resolution(id)
}

// readClock executes the calls that return the time.
func (p *Process) readClock(c *syscalls.Call) uintptr {
	switch c.Trap {
	case unix.SYS_CLOCK_GETTIME:
		now := p.clock(c.Int(0))
		store(c.Pointer(1), unix.NsecToTimespec(now))
	case unix.SYS_CLOCK_GETRES:
		store(c.Pointer(1), unix.NsecToTimespec(resolution(c.Int(0))))
	case unix.SYS_GETTIMEOFDAY:
		now := p.clock(unix.CLOCK_REALTIME)
		store(c.Pointer(0), unix.NsecToTimeval(now))
	case syscalls.Time:
		seconds := p.clock(unix.CLOCK_REALTIME) / int64(time.Second)
		store(c.Pointer(0), seconds)
		return uintptr(seconds)
	case unix.SYS_TIMES:
		store(c.Pointer(0), unix.Tms{})
		return uintptr(p.clock(unix.CLOCK_MONOTONIC) / int64(clockTick))
	}
	return 0
}

// sleep implements clock_nanosleep.
func (p *Process) sleep(clock, flags int, request *unix.Timespec) error {
	switch {
	case request == nil:
		return unix.EFAULT
	case request.Sec < 0 || request.Nsec < 0 || time.Duration(request.Nsec) >= time.Second:
		return unix.EINVAL
	}
	const longest = 1 << 32 // seconds, so that nanoseconds do not overflow
	seconds, nanoseconds := request.Unix()
	wanted := min(seconds, longest)*int64(time.Second) + nanoseconds
	if flags&unix.TIMER_ABSTIME == 0 {
		time.Sleep(time.Duration(wanted))
		return nil
	}
	for now := p.clock(clock); now < wanted; now = p.clock(clock) {
		time.Sleep(min(time.Duration(wanted-now), WallCheck))
	}
	return nil
}

// limit returns a resource limit. Setting one has no effect.
func limit(resource int) unix.Rlimit {
	if resource == unix.RLIMIT_NOFILE {
		return unix.Rlimit{Cur: maxOpenFiles, Max: maxOpenFiles}
	}
	return unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}
}

// NoteLimit records a new resource limit, which may be nil, if Linux would enforce it against a server.
func (p *Process) NoteLimit(resource int, limit *unix.Rlimit) {
	names := [...]string{unix.RLIMIT_CPU: "CPU", unix.RLIMIT_FSIZE: "FSIZE", unix.RLIMIT_DATA: "DATA", unix.RLIMIT_AS: "AS"}
	if limit != nil && limit.Cur != unix.RLIM_INFINITY && uint(resource) < uint(len(names)) && names[resource] != "" {
		p.Imitate("the limit RLIMIT_" + names[resource])
	}
}

// prctl accepts the options that read state, or that change nothing that a node can observe. Others fail as on an old kernel.
func (p *Process) prctl(c *syscalls.Call) (uintptr, error) {
	switch c.Int(0) {
	case unix.PR_SET_NAME:
		p.name = [16]byte{}
		copy(p.name[:len(p.name)-1], c.String(1))
	case unix.PR_GET_NAME:
		store(c.Pointer(1), p.name)
	case unix.PR_GET_PDEATHSIG, unix.PR_GET_CHILD_SUBREAPER:
		store(c.Pointer(1), int32(0))
	case unix.PR_GET_DUMPABLE:
		return 1, nil
	case unix.PR_SET_DUMPABLE, unix.PR_SET_PDEATHSIG, unix.PR_SET_PTRACER, unix.PR_SET_VMA, unix.PR_SET_TIMERSLACK, unix.PR_GET_TIMERSLACK,
		unix.PR_SET_THP_DISABLE, unix.PR_GET_THP_DISABLE, unix.PR_SET_NO_NEW_PRIVS, unix.PR_GET_NO_NEW_PRIVS, unix.PR_SET_KEEPCAPS,
		unix.PR_GET_KEEPCAPS, unix.PR_SET_CHILD_SUBREAPER, unix.PR_GET_SECCOMP, unix.PR_GET_SECUREBITS:
	default:
		return 0, unix.EINVAL
	}
	return 0, nil
}

// fatalSignals end a Go program that does not handle them; see package os/signal.
var fatalSignals = []unix.Signal{
	unix.SIGHUP, unix.SIGINT, unix.SIGTERM, unix.SIGQUIT, unix.SIGILL, unix.SIGTRAP, unix.SIGABRT, unix.SIGSYS, unix.SIGBUS, unix.SIGFPE, unix.SIGSEGV,
}

// sigaction accepts only a request for the default action. A server such as etcd makes one after signal.Stop, in
// order to die of the signal that it has handled. The default action applies by then, so nothing changes.
func sigaction(c *syscalls.Call) error {
	if handler := (*uintptr)(c.Pointer(1)); handler == nil || *handler != 0 || c.Args[2] != 0 {
		return syscalls.Unsupported(c.Trap)
	}
	return nil
}

// signal implements kill. A node can signal only itself.
func (p *Process) signal(pid int, signal unix.Signal) error {
	switch {
	case pid != p.config.PID:
		return unix.ESRCH
	case signal < 0 || signal > 64:
		return unix.EINVAL
	case signal != 0 && p.config.Signal != nil:
		p.config.Signal(signal)
	case signal == unix.SIGKILL, signal != 0 && !p.goroutines.Deliver(signal) && slices.Contains(fatalSignals, signal):
		p.config.Exited("signal: " + signal.String())
	}
	return nil
}
