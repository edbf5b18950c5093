package lockstep

import (
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/node/protocol"
)

// A child is the real process of a program, and the memory that it shares with the harness.
//
// Its methods use raw descriptors and blocking calls. The calling goroutine keeps its place in the
// simulation's order meanwhile, which it would lose in the runtime's poller.
type child struct {
	pid    int // 0 before start and after reap
	memory []byte
	header *protocol.Header

	resume, yield, lifeline int
	// output receives what the process writes before its runtime is attached, such as the dynamic linker's errors.
	output int
	// ours is closed by release, and theirs by start as well.
	ours, theirs []int
}

// newChild creates the shared memory and the pipes. The caller must call release, even after an error.
func newChild() (*child, error) {
	c := &child{}
	memory, err := unix.MemfdCreate("rashomon-program", unix.MFD_CLOEXEC)
	if err != nil {
		return c, os.NewSyscallError("memfd_create", err)
	}
	c.theirs = append(c.theirs, memory)
	if err := unix.Ftruncate(memory, protocol.Size); err != nil {
		return c, os.NewSyscallError("ftruncate", err)
	}
	if c.memory, err = unix.Mmap(memory, 0, protocol.Size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED); err != nil {
		return c, os.NewSyscallError("mmap", err)
	}
	c.header = (*protocol.Header)(unsafe.Pointer(&c.memory[0]))
	const reading, writing = 0, 1
	for _, pipe := range []struct { // in the order of the descriptors in package protocol
		fd  *int
		end int
	}{{&c.resume, writing}, {&c.yield, reading}, {&c.lifeline, writing}} {
		var ends [2]int
		if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
			return c, os.NewSyscallError("pipe2", err)
		}
		*pipe.fd, c.ours, c.theirs = ends[pipe.end], append(c.ours, ends[pipe.end]), append(c.theirs, ends[1-pipe.end])
	}
	if c.output, err = unix.MemfdCreate("rashomon-output", unix.MFD_CLOEXEC); err != nil {
		return c, os.NewSyscallError("memfd_create", err)
	}
	c.ours = append(c.ours, c.output)
	return c, nil
}

// checkAddressSpace returns an error if a limit on virtual memory leaves no room for another program. Each has a large
// area of shared memory, which both processes map, and of which they touch little.
func checkAddressSpace(memory int64) error {
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_AS, &limit) != nil || limit.Cur == unix.RLIM_INFINITY {
		return nil
	}
	var pages uint64
	text, _ := os.ReadFile("/proc/self/statm") // without it, the estimate is too low
	_, _ = fmt.Sscan(string(text), &pages)
	if pages*uint64(os.Getpagesize())+protocol.Size+uint64(memory) > limit.Cur {
		return fmt.Errorf("ulimit -v limits virtual memory to %d MiB, but the simulation reserves 2 GiB of addresses for each node and uses few of them; "+
			"run ulimit -v unlimited, and limit real memory with simulated-memory or a cgroup", limit.Cur>>20)
	}
	return nil
}

// start starts the process, which takes its first turn at once.
func (c *child) start(path string, args, env []string) (err error) {
	files := []uintptr{uintptr(c.output), uintptr(c.output), uintptr(c.output)}
	for _, fd := range c.theirs {
		files = append(files, uintptr(fd))
	}
	// In a group of its own, it does not get the terminal's signals.
	c.pid, err = syscall.ForkExec(path, args, &syscall.ProcAttr{Dir: "/", Env: env, Files: files, Sys: &syscall.SysProcAttr{Setpgid: true}})
	c.theirs = closeAll(c.theirs)
	if err != nil {
		return fmt.Errorf("start %s: %w", args[0], err)
	}
	return nil
}

// wake begins the process's next turn. If the process has exited, await says so.
func (c *child) wake() {
	atomic.StoreUint32(&c.header.Turn, protocol.Running)
	for transferByte(unix.SYS_WRITE, c.resume) == unix.EINTR {
	}
}

// await waits for the end of the process's turn, and returns false if it exits instead.
func (c *child) await() bool {
	if atomic.LoadUint32(&c.header.Turn) == protocol.Running { // on one core, yielding is cheaper than waiting for a byte
		_, _, _ = unix.RawSyscall(unix.SYS_SCHED_YIELD, 0, 0, 0)
	}
	if !atomic.CompareAndSwapUint32(&c.header.Turn, protocol.Running, protocol.Watched) && atomic.LoadUint32(&c.header.Turn) == protocol.Ended {
		return true
	}
	for {
		if errno := transferByte(unix.SYS_READ, c.yield); errno != unix.EINTR {
			return errno == 0
		}
	}
}

// transferByte reads or writes one byte, and returns EPIPE at the end of the pipe. It does not enter the
// Go scheduler, which would pass the processor to another thread and back at each turn.
func transferByte(trap uintptr, fd int) syscall.Errno {
	var token byte
	n, _, errno := unix.RawSyscall(trap, uintptr(fd), uintptr(unsafe.Pointer(&token)), 1)
	if errno == 0 && n == 0 {
		return unix.EPIPE
	}
	return errno
}

// reap waits for the process to exit.
func (c *child) reap() (status unix.WaitStatus) {
	for c.pid != 0 {
		if _, err := unix.Wait4(c.pid, &status, 0, nil); err != unix.EINTR {
			c.pid = 0
		}
	}
	return status
}

// earlyOutput returns the start of what the process wrote to its real standard output and error.
func (c *child) earlyOutput() string {
	text := make([]byte, 1<<10)
	n, _ := unix.Pread(c.output, text, 0)
	return strings.Join(strings.Fields(string(text[:max(n, 0)])), " ")
}

// release kills the process and frees everything.
func (c *child) release() {
	if c.pid != 0 {
		_ = unix.Kill(c.pid, unix.SIGKILL) // it is our child and has not been reaped
		c.reap()
	}
	if c.memory != nil {
		_ = unix.Munmap(c.memory) // cannot fail for a whole mapping
	}
	c.memory, c.header, c.ours, c.theirs = nil, nil, closeAll(c.ours), closeAll(c.theirs)
}

func closeAll(fds []int) []int {
	for _, fd := range fds {
		_ = unix.Close(fd) // nothing is buffered
	}
	return nil
}
