package tracer

import (
	"bytes"
	"cmp"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A messageHeader is a struct msghdr in the program's memory.
type messageHeader struct {
	name                   uintptr
	nameLength, _          uint32
	spans, count           uintptr
	control, controlLength uintptr
	flags, _               uint32
}

// passedFiles are on their way through a Unix domain socket, with the data from a position up to an end.
type passedFiles struct {
	sockets.Position
	end   int64
	files []*openFile
}

func (t *thread) sysSendmsg(fd int, headerAt uintptr, flags int) result {
	x, finish := t.loadMessage(t.process.socket(fd), writing, headerAt, flags)
	return t.transfer(x, writing, finish)
}

func (t *thread) sysRecvmsg(fd int, headerAt uintptr, flags int) result {
	x, finish := t.loadMessage(t.process.socket(fd), reading, headerAt, flags)
	return t.transfer(x, reading, finish)
}

func (t *thread) sysSendmmsg(fd int, headersAt uintptr, count uint32, flags int) result {
	return t.transferMessages(t.process.socket(fd), writing, headersAt, count, flags)
}

func (t *thread) sysRecvmmsg(fd int, headersAt uintptr, count uint32, flags int, timeoutAt uintptr) result {
	if timeoutAt != 0 {
		t.process.kernel.Imitate("the timeout of recvmmsg")
	}
	return t.transferMessages(t.process.socket(fd), reading, headersAt, count, flags)
}

func (t *thread) transferMessages(f *openFile, way direction, headersAt uintptr, count uint32, flags int) result {
	var done result
	return t.awaitFile(f, way, flags, func() result {
		for ; done < result(count); done++ {
			address := headersAt + uintptr(done)*(unix.SizeofMsghdr+8) // struct mmsghdr adds the length
			x, finish := t.loadMessage(f, way, address, flags)
			r := t.attempt(x, way)
			if r < 0 && x.done == 0 {
				if done > 0 && flags&unix.MSG_WAITFORONE != 0 {
					break
				}
				return r
			}
			store(t, address+unix.SizeofMsghdr, uint32(finish(x.done)))
			if r < 0 { // only a part fitted
				done++
				break
			}
		}
		return done
	}, func(r result) result { return cmp.Or(done, r) })
}

// loadMessage returns the transfer that a header describes, and the function that updates the header afterwards.
func (t *thread) loadMessage(f *openFile, way direction, address uintptr, flags int) (*transfer, func(result) result) {
	h := load[messageHeader](t, address)
	x := &transfer{file: f, spans: t.loadSpans(h.spans, h.count), flags: flags}
	if way == writing {
		x.peer = t.loadAddress(h.name, h.nameLength)
		x.control, x.passed = t.loadControl(h)
		return x, func(r result) result { return r }
	}
	x.takesFiles = true
	return x, func(r result) result {
		defer t.program.releaseAll(x.passed)
		room := max(int(h.controlLength)-unix.SizeofCmsghdr, 0) / 4
		h.flags = bitsIf(x.truncated, unix.MSG_TRUNC) | bitsIf(len(x.passed) > room, unix.MSG_CTRUNC) | uint32(flags&unix.MSG_CMSG_CLOEXEC)
		control := t.program.kernel.Sockets().Control(f.fd)
		if len(control) > int(h.controlLength) {
			control = nil
			h.flags |= unix.MSG_CTRUNC
		}
		if accepted := x.passed[:min(room, len(x.passed))]; len(accepted) > 0 {
			control = unix.UnixRights(xslices.Map(accepted, func(f *openFile) int {
				return int(t.process.add(f, 0, int(bitsIf(flags&unix.MSG_CMSG_CLOEXEC != 0, unix.O_CLOEXEC))))
			})...)
		}
		h.controlLength = min(h.controlLength, uintptr(len(control)))
		t.write(h.control, control[:h.controlLength])
		store(t, address, h)
		t.storeSized(h.name, address+unsafe.Offsetof(h.nameLength), x.peer)
		return r
	}
}

// loadControl returns the control messages of a header, and the files of its SCM_RIGHTS.
func (t *thread) loadControl(h messageHeader) (messages []unix.SocketControlMessage, files []*openFile) {
	require(h.controlLength <= maxForwarded, unix.ENOBUFS)
	messages, err := unix.ParseSocketControlMessage(loadArray[byte](t, h.control, int(h.controlLength)))
	require(err == nil, unix.EINVAL)
	for _, message := range messages {
		message.Data = message.Data[:len(message.Data)&^3]
		fds, _ := unix.ParseUnixRights(&message) // it fails for other messages
		files = append(files, xslices.Map(fds, t.process.file)...)
	}
	return messages, files
}

func (t *thread) sendToSocket(x *transfer, p []byte) result {
	m, f := t.program, x.file
	if x.flags&unix.MSG_OOB != 0 {
		t.refuse("sent urgent data with MSG_OOB")
	}
	_, start, connected := m.kernel.Sockets().Positions(f.fd)
	if len(x.passed) > 0 && !connected {
		t.refuse("passed descriptors over a socket that is not connected")
	}
	if !f.stream {
		check(m.kernel.Sockets().SetControl(f.fd, x.control))
	}
	if !f.stream && x.flags&unix.MSG_MORE != 0 {
		t.process.kernel.Imitate("MSG_MORE for a datagram")
	}
	length := copy(m.address[:], x.peer)
	t.announcement()()
	r := t.execute(unix.SYS_SENDTO, arguments{uintptr(f.fd), addressOf(p), uintptr(len(p)), uintptr(x.flags & unix.MSG_FASTOPEN), addressOf(m.address[:]), uintptr(length)})
	if r >= 0 && len(x.passed) > 0 {
		for _, passed := range x.passed {
			passed.users++
		}
		_, end, _ := m.kernel.Sockets().Positions(f.fd)
		m.inFlight, x.passed = append(m.inFlight, passedFiles{start, end.Offset, x.passed}), nil
	}
	return r
}

func (t *thread) receiveFromSocket(x *transfer, p []byte) result {
	m, f := t.program, x.file
	require(x.flags&unix.MSG_OOB == 0, unix.EINVAL)
	require(x.flags&unix.MSG_ERRQUEUE == 0, unix.EAGAIN)
	at, _, _ := m.kernel.Sockets().Positions(f.fd)
	for _, passed := range m.inFlight { // a read ends with the first data that has descriptors
		if f.stream && passed.Receiver == at.Receiver {
			p = p[:min(int64(len(p)), max(passed.end-at.Offset, 1))]
		}
	}
	m.addressLength = maxAddress
	r := t.execute(unix.SYS_RECVFROM, arguments{
		uintptr(f.fd), addressOf(p), uintptr(len(p)), uintptr(x.flags&unix.MSG_PEEK | unix.MSG_TRUNC), addressOf(m.address[:]), uintptr(unsafe.Pointer(&m.addressLength)),
	})
	if r >= 0 && !f.stream {
		x.peer, x.truncated = bytes.Clone(m.address[:m.addressLength]), int(r) > len(p)
	}
	if passed := m.takePassed(f, false); x.takesFiles {
		x.passed = append(x.passed, passed...)
	} else {
		m.releaseAll(passed)
	}
	if x.flags&unix.MSG_TRUNC == 0 {
		return min(r, result(len(p)))
	}
	return r
}

// takePassed returns the files that were sent to a socket: all of them, or those whose data it has begun to read.
func (m *program) takePassed(f *openFile, all bool) (files []*openFile) {
	m.inFlight = slices.DeleteFunc(m.inFlight, func(passed passedFiles) bool {
		at, _, _ := m.kernel.Sockets().Positions(f.fd)
		taken := passed.Receiver == at.Receiver && (all || passed.Offset < at.Offset)
		if taken {
			files = append(files, passed.files...)
		}
		return taken
	})
	return files
}
