package tracer

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// socket is like file, for a call that needs a socket.
func (p *process) socket(fd int) *openFile {
	f := p.file(fd)
	require(f.isSocket(), unix.ENOTSOCK)
	return f
}

func (t *thread) socketCall(a arguments) result {
	const kindBits = 0xf
	p := t.process
	flags, stream := a.int(1)&^kindBits|unix.O_RDWR, a[1]&kindBits == unix.SOCK_STREAM
	switch t.trap {
	case unix.SYS_SOCKET:
		if a.int(0) == unix.AF_NETLINK && a.int(2) != unix.NETLINK_ROUTE || a.int(2) == unix.IPPROTO_SCTP { // many kernels lack these
			p.kernel.Refuse(fmt.Sprintf("a socket of family %d and protocol %d", a.int(0), a.int(2)))
			return fail(unix.EPROTONOSUPPORT)
		}
		return t.create(t.trap, a, flags, stream)
	case unix.SYS_SOCKETPAIR:
		p.free(p.free(0) + 1)
		must(t.forward(t.trap, a))
		store(t, a[3], xslices.Map(loadArray[int32](t, a[3], 2), func(fd int32) int32 {
			return int32(p.add(&openFile{fd: int(fd), flags: flags &^ unix.O_CLOEXEC, stream: stream}, 0, flags))
		})...)
		return 0
	case unix.SYS_ACCEPT, unix.SYS_ACCEPT4:
		if t.trap == unix.SYS_ACCEPT {
			a[3] = 0
		}
		return t.accept(p.socket(a.int(0)), a)
	case unix.SYS_CONNECT:
		return t.connect(p.socket(a.int(0)), a)
	case unix.SYS_SETSOCKOPT, unix.SYS_GETSOCKOPT:
		if a.int(1) != unix.SOL_SOCKET || a.int(2) != unix.SO_RCVTIMEO && a.int(2) != unix.SO_SNDTIMEO {
			return notMine
		}
		if timeout := &p.socket(a.int(0)).timeouts[a.int(2)-unix.SO_RCVTIMEO]; t.trap == unix.SYS_SETSOCKOPT {
			*timeout = nanoseconds(timespecOf(load[unix.Timeval](t, a[3])))
		} else {
			t.storeSized(a[3], a[4], bytesOf(unix.NsecToTimeval(*timeout)))
		}
		return 0
	case unix.SYS_SENDTO:
		return t.transfer(&transfer{file: p.socket(a.int(0)), spans: []span{{a[1], a[2]}}, flags: a.int(3), peer: t.loadAddress(a[4], uint32(a[5]))}, writing, nil)
	case unix.SYS_RECVFROM:
		x, address, lengthAt := &transfer{file: p.socket(a.int(0)), spans: []span{{a[1], a[2]}}, flags: a.int(3)}, a[4], a[5]
		return t.transfer(x, reading, func(r result) result {
			t.storeSized(address, lengthAt, x.peer)
			return r
		})
	case unix.SYS_SENDMSG, unix.SYS_SENDMMSG:
		return t.messageCall(a, writing)
	case unix.SYS_RECVMSG, unix.SYS_RECVMMSG:
		return t.messageCall(a, reading)
	}
	return notMine
}

func (t *thread) accept(listener *openFile, a arguments) result {
	a[0] = uintptr(listener.fd)
	return t.awaitFile(listener, reading, 0, func() result {
		fd, r := t.process.free(0), t.copyAndExecute(unix.SYS_ACCEPT4, a)
		if r < 0 {
			return r
		}
		return t.process.add(&openFile{fd: int(r), flags: a.int(3)&unix.O_NONBLOCK | unix.O_RDWR, stream: true, timeouts: listener.timeouts}, fd, a.int(3))
	}, nil)
}

// connect reports the outcome of a connection that was in progress when it is called again, as Linux does.
func (t *thread) connect(f *openFile, a arguments) result {
	unfinished := fail(unix.EALREADY)
	if !f.connecting {
		if unfinished = t.forward(t.trap, a); unfinished != fail(unix.EINPROGRESS) {
			return unfinished
		}
		f.connecting = true
	}
	return t.awaitFile(f, writing, 0, func() result {
		if t.readiness(f).Events == 0 {
			return fail(unix.EAGAIN)
		}
		f.connecting = false
		option := t.program.scratch(8)
		copy(option, bytesOf[int32](0, 4))
		t.execute(unix.SYS_GETSOCKOPT, arguments{uintptr(f.fd), unix.SOL_SOCKET, unix.SO_ERROR, addressOf(option), addressOf(option[4:])})
		if errno := unix.Errno(binary.NativeEndian.Uint32(option)); errno != 0 || t.execute(unix.SYS_GETPEERNAME, arguments{uintptr(f.fd)}) == 0 {
			return fail(errno)
		}
		return fail(unix.ECONNABORTED) // the program has taken the error
	}, func(r result) result {
		if r == fail(unix.EAGAIN) {
			return unfinished
		}
		return r
	})
}

// maxAddress is the size of struct sockaddr_storage.
const maxAddress = 128

func (t *thread) loadAddress(address uintptr, length uint32) []byte {
	if address == 0 {
		return nil
	}
	require(length <= maxAddress, unix.EINVAL)
	return loadArray[byte](t, address, int(length))
}

// storeSized stores as much of a value as the length at lengthAt allows, and replaces that by the whole length.
func (t *thread) storeSized(address, lengthAt uintptr, value []byte) {
	if address != 0 {
		t.write(address, value[:min(len(value), int(load[uint32](t, lengthAt)))])
		store(t, lengthAt, uint32(len(value)))
	}
}

// socketIoctl describes the interfaces, which are the same as in the replies of netlink; see netdevice(7).
func (t *thread) socketIoctl(request uint32, address uintptr) result {
	type ifreq struct {
		name  [unix.IFNAMSIZ]byte
		value [24]byte
	}
	describe := func(device sockets.Interface, request uint32) (r ifreq) {
		copy(r.name[:], device.Name)
		require(copy(r.value[:], device.Describe(request)) > 0, unix.ENOTTY)
		return r
	}
	devices := t.program.kernel.Sockets().Interfaces()
	switch {
	case request == unix.SIOCOUTQ || request == unix.SIOCATMARK:
		store(t, address, int32(0))
	case request == unix.SIOCGIFCONF:
		all, buffer := xslices.Map(devices, func(d sockets.Interface) ifreq { return describe(d, unix.SIOCGIFADDR) }), load[uintptr](t, address+8)
		if buffer != 0 {
			all = all[:min(uintptr(len(all)), uintptr(load[uint32](t, address))/unsafe.Sizeof(ifreq{}))]
		}
		store(t, buffer, all...)
		store(t, address, int32(len(bytesOf(all...))))
	case request>>8 == unix.SIOCGIFCONF>>8:
		asked := load[ifreq](t, address)
		i := slices.IndexFunc(devices, func(d sockets.Interface) bool {
			if request == unix.SIOCGIFNAME {
				return bytes.HasPrefix(asked.value[:], d.Describe(request))
			}
			return d.Name == unix.ByteSliceToString(asked.name[:])
		})
		require(i >= 0, unix.ENODEV)
		store(t, address, describe(devices[i], request))
	default:
		return fail(unix.ENOTTY)
	}
	return 0
}
