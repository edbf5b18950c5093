package tracer

import (
	"cmp"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
	"github.com/rashomon-io/rashomon/internal/node/protocol"
)

// execute passes a call to the kernel. Its descriptors are the kernel's, its pointers are to the harness's heap, and it must not block.
func (t *thread) execute(trap uintptr, a arguments) result {
	t.program.call = syscalls.Call{Trap: trap, Args: a}
	return t.resultOf(t.process.kernel.Execute(&t.program.call))
}

func (t *thread) resultOf(value uintptr, errno unix.Errno, escape syscalls.Escape) result {
	if escape != "" {
		t.refuse(string(escape))
	} else if errno != 0 {
		return fail(errno)
	}
	return result(value)
}

// lacks fails a call that Linux would execute.
func (t *thread) lacks(what string, errno unix.Errno) result {
	t.process.kernel.Refuse(what)
	return fail(errno)
}

func addressOf(p []byte) uintptr { return uintptr(unsafe.Pointer(unsafe.SliceData(p))) }

// announcement returns a function that names the thread's present function as the caller in the trace.
func (t *thread) announcement() func() {
	session := t.program.config.Inspection
	if !session.Traces() {
		return func() {}
	}
	function, file := t.caller()
	return func() { session.SetCaller(t.program.config.Kernel.Node, function, file, 0) }
}

// goAside does work that takes virtual time in a goroutine of its own. It keeps a file, which may be nil, open meanwhile.
func (m *program) goAside(f *openFile, work func()) {
	if f != nil {
		f.users++
	}
	m.kernel.Go(func() {
		work()
		if f != nil {
			m.release(f)
		}
		m.alarm.RingBy(0)
	})
}

// startAside starts a call that takes virtual time, and keeps its file and buffer alive. Either may be nil. It returns a function
// that returns the call's result, or blocked.
func (t *thread) startAside(trap uintptr, a arguments, f *openFile, buffer []byte) func() result {
	announce := t.announcement()
	outcome := func() result { return blocked }
	t.program.goAside(f, func() {
		announce()
		value, errno, escape := t.process.kernel.Execute(&syscalls.Call{Trap: trap, Args: a})
		runtime.KeepAlive(buffer)
		outcome = func() result { return t.resultOf(value, errno, escape) }
	})
	return func() result { return outcome() }
}

// executeAside is like startAside, but makes the thread wait for the result.
func (t *thread) executeAside(trap uintptr, a arguments, f *openFile, buffer []byte) result {
	return t.await(condition{deadline: never, signals: uninterruptible, try: t.startAside(trap, a, f, buffer)})
}

// forward passes a call of the program to the kernel, which must have a signature for it.
func (t *thread) forward(trap uintptr, a arguments) result {
	if trap >= protocol.Stall || !kernel.Signatures[trap].Known {
		t.refuse(string(syscalls.Unsupported(trap)))
	}
	return t.copyAndExecute(trap, a)
}

// forwardOnFile forwards the present call, whose first argument is the descriptor of a file.
func (t *thread) forwardOnFile(a arguments) result {
	f := t.process.file(a.int(0))
	if !f.isFile() {
		return t.callOnNonFile(f, t.trap, a[1])
	}
	a[0] = uintptr(f.fd)
	return t.forward(t.trap, a)
}

// forwardOnSocket forwards the present call, whose first argument is the descriptor of a socket.
func (t *thread) forwardOnSocket(a arguments) result {
	a[0] = uintptr(t.process.socket(a.int(0)).fd)
	return t.forward(t.trap, a)
}

// sysFsync also implements fdatasync and syncfs.
func (t *thread) sysFsync(fd int) result {
	f := t.process.file(fd)
	require(f.isFile(), unix.EINVAL)
	return t.executeAside(t.trap, arguments{uintptr(f.fd)}, f, nil)
}

func (t *thread) sysSync() result { return t.executeAside(unix.SYS_SYNC, arguments{}, nil, nil) }

func (t *thread) sysMsync(start, length, flags uintptr) result {
	if mapping, _ := t.process.memory.sharedAt(start); start+length > mapping.end {
		must(t.inject(unix.SYS_MSYNC, start, length, unix.MS_ASYNC)) // which only checks that the range is mapped
	}
	return t.executeAside(unix.SYS_MSYNC, arguments{start, length, flags}, nil, nil)
}

func (t *thread) sysNewfstatat(dirfd int, _, statAt uintptr, flags int) result {
	if f := t.process.lookUp(dirfd); f != nil && !f.isFile() && flags&unix.AT_EMPTY_PATH != 0 {
		return t.callOnNonFile(f, unix.SYS_FSTAT, statAt)
	}
	return t.forward(t.trap, t.arguments())
}

// sysIoUringSetup fails, as it does in most containers.
func (t *thread) sysIoUringSetup() result {
	t.program.config.Untested(t.process.name + " ran without io_uring, which the simulation lacks")
	return t.forward(t.trap, t.arguments())
}

// callOnNonFile executes a call for files on a socket or a special file.
func (t *thread) callOnNonFile(f *openFile, trap, statAt uintptr) result {
	switch trap {
	case unix.SYS_FSTAT:
		store(t, statAt, t.process.stat(f).Stat_t)
		return 0
	case unix.SYS_FSTATFS:
		return t.lacks("the system call fstatfs on a socket or a pipe", unix.EINVAL)
	case unix.SYS_FCHMOD, unix.SYS_FCHOWN:
		return 0
	case unix.SYS_LSEEK, unix.SYS_FADVISE64:
		return fail(unix.ESPIPE)
	}
	return fail(unix.EINVAL)
}

// maxForwarded limits a buffer of a call that does not read or write a file's contents.
const maxForwarded = 64 << 10

// copyAndExecute executes a call with copies of the memory that its signature describes.
func (t *thread) copyAndExecute(trap uintptr, given arguments) result {
	signature, a := &kernel.Signatures[trap].Args, given
	memory := t.program.scratch(uintptr(len(a)) * maxForwarded)
	var parts [len(a)][]byte
	for i, arg := range signature {
		if arg.Class == protocol.Path && i > 0 && signature[i-1].Class == protocol.Value && a.int(i-1) != unix.AT_FDCWD {
			a[i-1] = uintptr(cmp.Or(t.process.lookUp(a.int(i-1)), &openFile{fd: -1}).fd) // what precedes a path is a descriptor
		}
		if arg.Class == protocol.Value || a[i] == 0 {
			continue
		}
		part, size := memory[i*maxForwarded:][:maxForwarded], uintptr(arg.Size)
		switch arg.Class {
		case protocol.Path:
			name := t.readString(a[i], unix.PathMax)
			part[copy(part, name)] = 0
		case protocol.InBuffer, protocol.OutBuffer:
			size = min(uintptr(uint32(a[i+1])), maxForwarded)
			a[i+1] = size
		case protocol.Address:
			size = uintptr(load[uint32](t, a[i+1]))
			require(size <= maxForwarded, unix.EINVAL)
		default:
		}
		parts[i], a[i] = part[:size], addressOf(part)
		if arg.Class != protocol.OutBuffer {
			t.read(given[i], parts[i])
		}
	}
	t.announcement()()
	r := t.executeChecked(trap, a)
	for i := 0; i < len(parts) && r >= 0; i++ {
		switch class := signature[i].Class; {
		case class == protocol.OutBuffer:
			t.write(given[i], parts[i][:min(int(r), len(parts[i]))])
		case class == protocol.Output, class == protocol.Address, class == protocol.Commanded && (a.int(1) == unix.F_GETLK || a.int(1) == unix.F_OFD_GETLK):
			t.write(given[i], parts[i])
		}
	}
	return r
}

// executeChecked is like execute, but fails the call if it lacks a pointer that the kernel uses without a check.
func (t *thread) executeChecked(trap uintptr, a arguments) result {
	switch trap {
	case unix.SYS_UNAME, unix.SYS_SYSINFO:
		require(a[0] != 0, unix.EFAULT)
	case unix.SYS_GETRUSAGE:
		require(a[1] != 0, unix.EFAULT)
	case unix.SYS_GETSOCKOPT, unix.SYS_SOCKETPAIR:
		require(a[3] != 0, unix.EFAULT)
	}
	return t.execute(trap, a)
}
