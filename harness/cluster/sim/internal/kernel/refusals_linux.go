package kernel

import (
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
	"github.com/rashomon-io/rashomon/internal/analysis/simlimits"
)

// noteRefusal records a call that has failed, if it might have succeeded on a real machine.
func (p *Process) noteRefusal(c *syscalls.Call, errno syscall.Errno) {
	switch opens := c.Trap == unix.SYS_OPENAT; {
	case c.Trap == unix.SYS_PIPE2: // Go asks for a pipe only in order to splice
	case errno == unix.ENOSYS, errno == unix.ENOTSUP, errno == unix.EINVAL && c.Trap == unix.SYS_PRCTL:
		call := syscalls.Name(c.Trap)
		p.refuseWith(errno, "the system call "+call, call)
	case errno == unix.ENETUNREACH:
		p.refuseWith(errno, "a packet for a host outside the cluster")
	case opens && (errno == unix.ENOENT || errno == unix.EROFS):
		if name := c.String(1); strings.HasPrefix(name, "/sys/") || strings.HasPrefix(name, "/proc/") && !strings.HasPrefix(name, Root) {
			p.config.Refusals.Refuse(simlimits.Missing, "to open "+name, name)
		}
	}
}

func (p *Process) refuseWith(errno syscall.Errno, what string, clues ...string) {
	p.config.Refusals.Refuse(simlimits.Refused, what, append(clues, errno.Error(), unix.ErrnoName(errno))...)
}

// Refuse records a request that fails only in the simulation. What completes "the simulation refused", as in "the system call bpf".
func (p *Process) Refuse(what string) {
	p.refuseWith(unix.ENOSYS, what, "not supported", "unsupported", "not available", "not permitted", "invalid argument", "inappropriate ioctl")
}

// Imitate records a request that succeeds without its effect, as in "the socket option SO_MARK".
func (p *Process) Imitate(what string) { p.config.Refusals.Imitate(what) }

// noteProgress records whether a process goes on working after a refusal, or only complains about it.
func (p *Process) noteProgress(c *syscalls.Call) {
	const longestMessage = 8 << 10
	refusals := p.config.Refusals
	if !refusals.Watches() {
		return
	}
	switch c.Trap {
	case unix.SYS_CLOSE, unix.SYS_GETPID, unix.SYS_GETTID, unix.SYS_TGKILL, unix.SYS_RT_SIGPROCMASK:
		return
	case unix.SYS_WRITE:
		fd, text := c.Int(0), c.Bytes(1)
		if fd < syscalls.FirstSocket {
			refusals.Wrote(string(text[:min(len(text), longestMessage)]))
		}
		if fd == unix.Stdout || fd == unix.Stderr {
			return
		}
	}
	refusals.Continued()
}
