package kernel

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
	"github.com/rashomon-io/rashomon/internal/node/protocol"
)

type arguments = [6]protocol.Arg

var (
	value   = protocol.Arg{}
	name    = protocol.Arg{Class: protocol.Path}
	in      = protocol.Arg{Class: protocol.InBuffer}
	out     = protocol.Arg{Class: protocol.OutBuffer}
	address = protocol.Arg{Class: protocol.Address}
	length  = output[uint32]()
)

func input[T any]() protocol.Arg {
	return protocol.Arg{Class: protocol.Input, Size: uint16(unsafe.Sizeof(*new(T)))}
}

func output[T any]() protocol.Arg {
	return protocol.Arg{Class: protocol.Output, Size: input[T]().Size}
}

// signatures describes the pointers through which the simulated kernel reads or writes. Only these calls,
// and those of architectureSignatures, reach it. The program itself turns the calls that take vectors or
// messages into ones with a single buffer.
var signatures = map[uintptr]arguments{
	protocol.Lookup: {name, out}, protocol.Break: {}, protocol.Stall: {},

	unix.SYS_READ: {value, out}, unix.SYS_PREAD64: {value, out}, unix.SYS_GETDENTS64: {value, out},
	unix.SYS_WRITE: {value, in}, unix.SYS_PWRITE64: {value, in},
	unix.SYS_PREADV2: {value, out}, unix.SYS_PWRITEV2: {value, in},
	unix.SYS_LSEEK: {}, unix.SYS_CLOSE: {}, unix.SYS_DUP: {}, unix.SYS_DUP3: {}, unix.SYS_IOCTL: {}, unix.SYS_FLOCK: {},
	unix.SYS_FSYNC: {}, unix.SYS_FDATASYNC: {}, unix.SYS_SYNC: {}, unix.SYS_SYNCFS: {}, unix.SYS_SYNC_FILE_RANGE: {},
	unix.SYS_FADVISE64: {}, unix.SYS_READAHEAD: {}, unix.SYS_FALLOCATE: {}, unix.SYS_FTRUNCATE: {},
	unix.SYS_FCHMOD: {}, unix.SYS_FCHOWN: {}, unix.SYS_FCHDIR: {}, unix.SYS_UMASK: {},
	unix.SYS_FCNTL:   {2: {Class: protocol.Commanded, Size: input[unix.Flock_t]().Size}},
	unix.SYS_FSTAT:   {value, output[unix.Stat_t]()},
	unix.SYS_FSTATFS: {value, output[unix.Statfs_t]()},

	unix.SYS_OPENAT: {value, name}, unix.SYS_MKDIRAT: {value, name}, unix.SYS_MKNODAT: {value, name}, unix.SYS_UNLINKAT: {value, name},
	unix.SYS_FACCESSAT: {value, name}, unix.SYS_FACCESSAT2: {value, name}, unix.SYS_FCHOWNAT: {value, name},
	unix.SYS_FCHMODAT: {value, name}, syscalls.Fchmodat2: {value, name}, unix.SYS_TRUNCATE: {name}, unix.SYS_CHDIR: {name},
	unix.SYS_RENAMEAT: {value, name, value, name}, unix.SYS_RENAMEAT2: {value, name, value, name}, unix.SYS_LINKAT: {value, name, value, name},
	unix.SYS_SYMLINKAT:  {name, value, name},
	unix.SYS_READLINKAT: {value, name, out},
	unix.SYS_GETCWD:     {out},
	unix.SYS_NEWFSTATAT: {value, name, output[unix.Stat_t]()},
	unix.SYS_STATFS:     {name, output[unix.Statfs_t]()},
	unix.SYS_UTIMENSAT:  {value, name, input[[2]unix.Timespec]()},

	unix.SYS_RT_SIGACTION: {value, input[uintptr]()},

	unix.SYS_MMAP: {}, unix.SYS_MUNMAP: {}, unix.SYS_MPROTECT: {}, unix.SYS_MREMAP: {}, unix.SYS_MSYNC: {},
	unix.SYS_MLOCK: {}, unix.SYS_MLOCK2: {}, unix.SYS_MUNLOCK: {}, unix.SYS_MLOCKALL: {}, unix.SYS_MUNLOCKALL: {},

	unix.SYS_SOCKET: {}, unix.SYS_LISTEN: {}, unix.SYS_SHUTDOWN: {}, unix.SYS_BIND: {value, in}, unix.SYS_CONNECT: {value, in},
	unix.SYS_ACCEPT: {value, address, length}, unix.SYS_ACCEPT4: {value, address, length},
	unix.SYS_GETSOCKNAME: {value, address, length}, unix.SYS_GETPEERNAME: {value, address, length},
	unix.SYS_SENDTO:     {value, in, value, value, in},
	unix.SYS_RECVFROM:   {value, out, value, value, address, length},
	unix.SYS_SETSOCKOPT: {3: in},
	unix.SYS_GETSOCKOPT: {3: address, 4: length},
	unix.SYS_SOCKETPAIR: {3: output[[2]int32]()},
	unix.SYS_PIPE2:      {output[[2]int32]()},

	unix.SYS_CLOCK_GETTIME: {value, output[unix.Timespec]()}, unix.SYS_CLOCK_GETRES: {value, output[unix.Timespec]()},
	unix.SYS_GETTIMEOFDAY:    {output[unix.Timeval]()},
	unix.SYS_NANOSLEEP:       {input[unix.Timespec]()},
	unix.SYS_CLOCK_NANOSLEEP: {2: input[unix.Timespec]()},
	unix.SYS_UNAME:           {output[unix.Utsname]()},
	unix.SYS_SYSINFO:         {output[unix.Sysinfo_t]()},
	unix.SYS_GETRUSAGE:       {value, output[unix.Rusage]()},
	unix.SYS_TIMES:           {output[unix.Tms]()},
	unix.SYS_PRLIMIT64:       {2: input[unix.Rlimit](), 3: output[unix.Rlimit]()},
	unix.SYS_GETRLIMIT:       {value, output[unix.Rlimit]()},
	unix.SYS_SETRLIMIT:       {value, input[unix.Rlimit]()},
	unix.SYS_GETCPU:          {length, length},
	unix.SYS_GETPID:          {}, unix.SYS_GETPPID: {}, unix.SYS_GETTID: {}, unix.SYS_GETPGID: {}, unix.SYS_GETSID: {}, unix.SYS_SETSID: {}, unix.SYS_KILL: {},
	unix.SYS_GETUID: {}, unix.SYS_GETEUID: {}, unix.SYS_GETGID: {}, unix.SYS_GETEGID: {}, unix.SYS_GETGROUPS: {},
	unix.SYS_SCHED_YIELD: {}, unix.SYS_SCHED_SETAFFINITY: {}, unix.SYS_GETPRIORITY: {}, unix.SYS_SETPRIORITY: {}, unix.SYS_SETPGID: {},
	unix.SYS_SCHED_GETSCHEDULER: {}, unix.SYS_SCHED_SETSCHEDULER: {}, unix.SYS_IOPRIO_GET: {}, unix.SYS_IOPRIO_SET: {}, unix.SYS_TGKILL: {},
	unix.SYS_PRCTL:             {value, {Class: protocol.Commanded, Size: 16}},
	unix.SYS_SCHED_GETAFFINITY: {2: output[uint64]()}, unix.SYS_SCHED_GETPARAM: {value, length}, unix.SYS_RT_SIGPROCMASK: {2: output[uint64]()},
	unix.SYS_GETRESUID: {length, length, length}, unix.SYS_GETRESGID: {length, length, length},
	unix.SYS_CAPGET:   {output[unix.CapUserHeader](), output[[2]unix.CapUserData]()},
	unix.SYS_ADJTIMEX: {output[unix.Timex]()}, unix.SYS_CLOCK_ADJTIME: {value, output[unix.Timex]()},
	unix.SYS_INOTIFY_INIT1: {}, unix.SYS_INOTIFY_ADD_WATCH: {value, name}, unix.SYS_INOTIFY_RM_WATCH: {},

	// The kernel fails these without looking at their arguments, like syscalls.Absent, and callers fall back to others.
	unix.SYS_SENDFILE: {}, unix.SYS_SPLICE: {}, unix.SYS_COPY_FILE_RANGE: {},
	unix.SYS_GETXATTR: {}, unix.SYS_LGETXATTR: {}, unix.SYS_FGETXATTR: {}, unix.SYS_SETXATTR: {}, unix.SYS_LSETXATTR: {}, unix.SYS_FSETXATTR: {},
	unix.SYS_LISTXATTR: {}, unix.SYS_LLISTXATTR: {}, unix.SYS_FLISTXATTR: {}, unix.SYS_REMOVEXATTR: {}, unix.SYS_LREMOVEXATTR: {}, unix.SYS_FREMOVEXATTR: {},
}

// Signatures has the signature of each call, by its number.
var Signatures = func() (table [protocol.MaxTrap]protocol.Signature) {
	for _, calls := range []map[uintptr]arguments{signatures, architectureSignatures} {
		for trap, args := range calls {
			table[trap] = protocol.Signature{Known: true, Args: args}
		}
	}
	for _, trap := range syscalls.Absent {
		table[trap].Known = true
	}
	return table
}()
