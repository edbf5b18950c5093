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

// splitSocketType returns the flags of a new socket's file, and whether it is a stream.
func splitSocketType(socketType int) (flags int, stream bool) {
	const kindBits = 0xf
	return socketType&^kindBits | unix.O_RDWR, socketType&kindBits == unix.SOCK_STREAM
}

func (t *thread) sysSocket(family, socketType, protocol int) result {
	if family == unix.AF_NETLINK && protocol != unix.NETLINK_ROUTE || protocol == unix.IPPROTO_SCTP { // many kernels lack these
		t.process.kernel.Refuse(fmt.Sprintf("a socket of family %d and protocol %d", family, protocol))
		return fail(unix.EPROTONOSUPPORT)
	}
	flags, stream := splitSocketType(socketType)
	return t.create(t.trap, t.arguments(), flags, stream)
}

func (t *thread) sysSocketpair(_, socketType, _ int, endsAt uintptr) result {
	p := t.process
	flags, stream := splitSocketType(socketType)
	p.free(p.free(0) + 1)
	must(t.forward(t.trap, t.arguments()))
	store(t, endsAt, xslices.Map(loadArray[int32](t, endsAt, 2), func(fd int32) int32 {
		return int32(p.add(&openFile{fd: int(fd), flags: flags &^ unix.O_CLOEXEC, stream: stream}, 0, flags))
	})...)
	return 0
}

// timeoutOption returns the timeout that a socket option refers to, or nil for any other option.
func (f *openFile) timeoutOption(level, option int) *int64 {
	if level != unix.SOL_SOCKET || option != unix.SO_RCVTIMEO && option != unix.SO_SNDTIMEO {
		return nil
	}
	return &f.timeouts[option-unix.SO_RCVTIMEO]
}

func (t *thread) sysSetsockopt(fd, level, option int, valueAt uintptr) result {
	if timeout := t.process.socket(fd).timeoutOption(level, option); timeout != nil {
		*timeout = nanoseconds(timespecOf(load[unix.Timeval](t, valueAt)))
		return 0
	}
	return t.forwardOnSocket(t.arguments())
}

func (t *thread) sysGetsockopt(fd, level, option int, valueAt, lengthAt uintptr) result {
	if timeout := t.process.socket(fd).timeoutOption(level, option); timeout != nil {
		t.storeSized(valueAt, lengthAt, bytesOf(unix.NsecToTimeval(*timeout)))
		return 0
	}
	return t.forwardOnSocket(t.arguments())
}

func (t *thread) sysSendto(fd int, buffer, length uintptr, flags int, peerAt uintptr, peerLength uint32) result {
	x := &transfer{file: t.process.socket(fd), spans: []span{{buffer, length}}, flags: flags, peer: t.loadAddress(peerAt, peerLength)}
	return t.transfer(x, writing, nil)
}

func (t *thread) sysRecvfrom(fd int, buffer, length uintptr, flags int, peerAt, peerLengthAt uintptr) result {
	x := &transfer{file: t.process.socket(fd), spans: []span{{buffer, length}}, flags: flags}
	return t.transfer(x, reading, func(r result) result {
		t.storeSized(peerAt, peerLengthAt, x.peer)
		return r
	})
}

func (t *thread) sysAccept(fd int, peerAt, peerLengthAt uintptr) result {
	return t.sysAccept4(fd, peerAt, peerLengthAt, 0)
}

func (t *thread) sysAccept4(listenerFD int, peerAt, peerLengthAt uintptr, flags int) result {
	listener := t.process.socket(listenerFD)
	request := arguments{uintptr(listener.fd), peerAt, peerLengthAt, uintptr(flags)}
	return t.awaitFile(listener, reading, 0, func() result {
		fd, r := t.process.free(0), t.copyAndExecute(unix.SYS_ACCEPT4, request)
		if r < 0 {
			return r
		}
		return t.process.add(&openFile{fd: int(r), flags: flags&unix.O_NONBLOCK | unix.O_RDWR, stream: listener.stream, timeouts: listener.timeouts}, fd, flags)
	}, nil)
}

// sysConnect reports the outcome of a connection that was in progress when it is called again, as Linux does.
func (t *thread) sysConnect(fd int) result {
	f := t.process.socket(fd)
	unfinished := fail(unix.EALREADY)
	if !f.connecting {
		unfinished = t.forwardOnSocket(t.arguments())
		if unfinished != fail(unix.EINPROGRESS) {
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
		if copy(r.value[:], device.Describe(request)) == 0 {
			must(t.lacks(fmt.Sprintf("the ioctl %#x on a socket", request), unix.ENOTTY))
		}
		return r
	}
	devices := t.program.kernel.Sockets().Interfaces()
	switch {
	case request == unix.SIOCOUTQ:
		t.process.kernel.Imitate("the ioctl SIOCOUTQ")
		store(t, address, int32(0))
	case request == unix.SIOCATMARK:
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
