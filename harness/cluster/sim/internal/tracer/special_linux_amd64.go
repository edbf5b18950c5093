package tracer

import (
	"cmp"
	"encoding/binary"
	"math"
	"math/bits"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
)

// A special is a file that this package implements. Its methods return EAGAIN instead of blocking.
type special interface {
	readiness(t *thread) sockets.Readiness
	read(t *thread, p []byte) result
	write(p []byte) result
	close()
}

// inert has the methods of a special file that can only be polled.
type inert struct{}

func (inert) read(*thread, []byte) result { return fail(unix.EINVAL) }
func (inert) write([]byte) result         { return fail(unix.EINVAL) }
func (inert) close()                      {}

// readCount reads the counter of an eventfd or a timerfd.
func readCount(p []byte, count uint64) result {
	if len(p) < 8 {
		return fail(unix.EINVAL)
	} else if count == 0 {
		return fail(unix.EAGAIN)
	}
	return result(copy(p, bytesOf(count)))
}

// An eventFile is an eventfd.
type eventFile struct {
	inert
	count         uint64
	semaphore     bool
	reads, writes int64
}

func (t *thread) sysEventfd(count uint32) result { return t.sysEventfd2(count, 0) }

func (t *thread) sysEventfd2(count uint32, flags int) result {
	file := &eventFile{count: uint64(count), semaphore: flags&unix.EFD_SEMAPHORE != 0}
	return t.process.addSpecial(file, flags&^unix.O_ACCMODE|unix.O_RDWR)
}

func (e *eventFile) readiness(*thread) sockets.Readiness {
	return sockets.Readiness{Events: bitsIf(e.count > 0, unix.EPOLLIN) | bitsIf(e.count < math.MaxUint64-1, unix.EPOLLOUT), Reads: e.writes, Writes: e.reads}
}

func (e *eventFile) read(_ *thread, p []byte) result {
	taken := e.count
	if e.semaphore {
		taken = min(taken, 1)
	}
	r := readCount(p, taken)
	if r > 0 {
		e.count, e.reads = e.count-taken, e.reads+1
	}
	return r
}

func (e *eventFile) write(p []byte) result {
	if len(p) < 8 || binary.NativeEndian.Uint64(p) == math.MaxUint64 {
		return fail(unix.EINVAL)
	} else if binary.NativeEndian.Uint64(p) >= math.MaxUint64-e.count {
		return fail(unix.EAGAIN)
	}
	e.count, e.writes = e.count+binary.NativeEndian.Uint64(p), e.writes+1
	return 8
}

// A signalFile is a signalfd. It has the signals of the thread that uses it.
type signalFile struct {
	inert
	set   sigSet
	taken int64
}

func (t *thread) sysSignalfd(fd int, setAt uintptr) result { return t.sysSignalfd4(fd, setAt, 0, 0) }

func (t *thread) sysSignalfd4(fd int, setAt, _ uintptr, flags int) result {
	set := load[sigSet](t, setAt)
	if fd == -1 {
		return t.process.addSpecial(&signalFile{set: set}, flags|unix.O_RDWR)
	}
	specialAt[*signalFile](t.process, fd).set = set
	return result(fd)
}

func (f *signalFile) readiness(t *thread) sockets.Readiness {
	count := bits.OnesCount64(uint64(t.pendingSet() & f.set))
	return sockets.Readiness{Events: bitsIf(count > 0, unix.EPOLLIN), Reads: f.taken + int64(count)}
}

func (f *signalFile) read(t *thread, p []byte) result {
	const size = int(unsafe.Sizeof(unix.SignalfdSiginfo{}))
	require(len(p) >= size, unix.EINVAL)
	n := 0
	for ; n+size <= len(p) && t.pendingSet()&f.set != 0; f.taken++ {
		info, _ := t.takeSignal(f.set)
		n += copy(p[n:], bytesOf(unix.SignalfdSiginfo{
			Signo: uint32(info.signal), Code: info.code, Pid: uint32(info.pid), Uid: info.uid, Status: int32(info.value), Int: int32(info.value), Ptr: info.value,
		}))
	}
	return cmp.Or(result(n), fail(unix.EAGAIN))
}
