package sockets

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// maxBacklog bounds the connections that wait to be accepted, as net.core.somaxconn does.
const maxBacklog = 4096

// synPauses are the seconds between the SYNs of a connection that gets no answer (tcp_syn_linear_timeouts and tcp_syn_retries).
var synPauses = []int{1, 1, 1, 1, 1, 2, 4, 8, 16, 32, 64}

// A socket is a descriptor of an endpoint. Package net polls each descriptor separately.
type socket struct {
	*endpoint
	closed bool

	reader, writer waiter
	unblocked      bool // package net is closing it
}

// An endpoint is a TCP, UDP or Unix domain socket, a netlink socket that lists interfaces, a [Queue], or
// one end of a pipe.
type endpoint struct {
	owner        *Table
	family, kind int // such as AF_INET and SOCK_STREAM
	nonblocking  bool
	options      options
	descriptors  []*socket // those that are open

	unixState
	local, remote netip.AddrPort
	failure       unix.Errno // the pending error, SO_ERROR

	stream        Stream             // nil until it is connected
	cancelConnect context.CancelFunc // not nil while it is connecting
	readsShut     bool
	broken        bool // the stream has failed, and a call has returned that error
	unread        bool // the process has read ahead, and not used all of it

	claim     *claim // nil unless it is a connection that a TCP listener has accepted
	shutFirst bool   // it has finished writing before the peer

	listening bool
	backlog   int       // of TCP; one more connection than this may wait
	incoming  []*socket // connections to accept

	inbox []datagram // in order of arrival
	// The first of them have been admitted to the receive buffer, where they take buffered bytes.
	admitted, buffered int
	lastDestination    netip.Addr // of the last datagram that was read
	nextSend           sendControl

	received    int64 // how many bytes, datagrams or connections the process has taken
	shortWrites int64
	readiness   Readiness // the last one that was computed
}

func (t *Table) newSocket(family, kind int) *socket {
	return (&endpoint{owner: t, family: family, kind: kind, options: defaultOptions}).open()
}

// open returns a new descriptor, which has no number yet.
func (e *endpoint) open() *socket {
	s := &socket{endpoint: e}
	e.descriptors = append(e.descriptors, s)
	return s
}

func (e *endpoint) wakeReaders(at Moment) {
	e.readiness.Until = 0
	for _, s := range e.descriptors {
		s.reader.wakeBy(at)
	}
}

func (e *endpoint) wakeWriters(at Moment) {
	e.readiness.Until = 0
	for _, s := range e.descriptors {
		s.writer.wakeBy(at)
	}
}

func (e *endpoint) isInternet() bool { return e.family == unix.AF_INET || e.family == unix.AF_INET6 }

func (e *endpoint) isTCP() bool { return e.isInternet() && e.kind == unix.SOCK_STREAM }

func (s *socket) listen(backlog int) error {
	if s.kind != unix.SOCK_STREAM && s.kind != unix.SOCK_SEQPACKET || s.remote.IsValid() {
		return unix.EOPNOTSUPP
	}
	if s.family == unix.AF_UNIX {
		if s.name == "" || s.stream != nil {
			return unix.EINVAL
		}
		s.listening, s.credentials = true, s.owner.credentials
		return nil
	}
	if s.local.IsValid() && s.conflicts(s.local, true) {
		return unix.EADDRINUSE
	}
	s.listening = true
	s.backlog = int(min(uint32(backlog), maxBacklog)) // A negative one means the most.
	return s.bindIfUnbound()
}

func (s *socket) accept() (*socket, error) {
	switch {
	case !s.listening:
		return nil, unix.EINVAL
	case len(s.incoming) == 0:
		return nil, unix.EAGAIN
	}
	first := s.incoming[0]
	s.received++
	s.incoming = slices.Delete(s.incoming, 0, 1)
	return first, nil
}

// destination returns the address that a socket reaches when it is given to, and the host there.
func (s *socket) destination(to netip.AddrPort) (target *host, address netip.AddrPort, source netip.Addr) {
	switch to.Addr() {
	case netip.IPv4Unspecified():
		to = netip.AddrPortFrom(loopback, to.Port())
	case netip.IPv6Unspecified():
		to = netip.AddrPortFrom(netip.IPv6Loopback(), to.Port())
	}
	target, source = s.owner.stack.route(s.owner.host, to.Addr())
	if to.Addr().IsLoopback() {
		served, _ := s.servedPort(to)
		target = cmp.Or(s.owner.host.owner(s.kind, served), target)
	}
	return target, to, source
}

// servedPort returns the address that a client's direct address stands for, and true. It returns any other as it is.
func (s *socket) servedPort(to netip.AddrPort) (_ netip.AddrPort, direct bool) {
	if port, direct := s.owner.stack.direct[to.Port()]; direct && !s.owner.node && s.owner.route == ByPort && s.kind == unix.SOCK_STREAM {
		return netip.AddrPortFrom(to.Addr(), port), true
	}
	return to, false
}

// connect returns EINPROGRESS if a stream socket has begun to connect.
func (s *socket) connect(to netip.AddrPort) error {
	s.owner.stack.Used = true
	target, to, source := s.destination(to)
	switch {
	case s.stream != nil || s.listening:
		return unix.EISCONN
	case s.cancelConnect != nil:
		return unix.EALREADY
	case target == nil && s.kind != unix.SOCK_DGRAM && !s.owner.stack.vacated[to.Addr()]:
		return unix.ENETUNREACH
	case s.kind == unix.SOCK_DGRAM:
		if err := s.bindIfUnbound(); err != nil {
			return err
		}
	case !s.local.IsValid():
		s.local = netip.AddrPortFrom(source, s.owner.host.choosePort(s.kind))
	}
	s.local, s.remote = netip.AddrPortFrom(source, s.local.Port()), to
	if s.kind == unix.SOCK_DGRAM {
		return nil
	}
	ctx, cancel := context.WithCancel(context.Background())
	s.cancelConnect = cancel
	go s.handshake(ctx, target)
	return unix.EINPROGRESS
}

// errQueueFull means that a listener has dropped a SYN.
var errQueueFull = errors.New("the listener's queue is full")

// sendSYN makes one attempt to connect.
func (s *socket) sendSYN(ctx context.Context, target *host) (Stream, error) {
	stack, from, to := s.owner.stack, s.owner.sender(target), s.remote
	if served, direct := s.servedPort(to); direct && target != s.owner.host {
		from, to = "", served
	}
	dropped := false
	stream, err := stack.connect(ctx, from, target, to.Port(), func(far Stream) bool {
		listener := target.receiver(unix.SOCK_STREAM, s.local, to)
		if listener == nil || stack.vacated[to.Addr()] {
			return false
		}
		if dropped = len(listener.incoming) > listener.backlog; dropped {
			return false
		}
		accepted := listener.owner.newSocket(listener.family, unix.SOCK_STREAM)
		accepted.local, accepted.remote, accepted.options = to, s.local, listener.options
		accepted.attach(far)
		accepted.claimPort()
		listener.incoming = append(listener.incoming, accepted)
		listener.wakeReaders(0)
		return true
	})
	if dropped {
		return nil, errQueueFull
	}
	return stream, err
}

// establish connects, and waits as Linux does while the listener's queue is full (listen(2)).
func (s *socket) establish(ctx context.Context, target *host) (Stream, error) {
	for _, pause := range synPauses {
		if stream, err := s.sendSYN(ctx, target); !errors.Is(err, errQueueFull) {
			return stream, err
		}
		if !concurrently.Sleep(ctx, time.Duration(pause)*time.Second) {
			break
		}
	}
	return nil, unix.ETIMEDOUT
}

func (s *socket) handshake(ctx context.Context, target *host) {
	stream, err := s.establish(ctx, target)
	s.cancelConnect()
	s.cancelConnect = nil
	switch {
	case err != nil:
		s.failure, s.remote = errnoOf(err), netip.AddrPort{}
	case len(s.descriptors) == 0:
		stream.Abort()
	default:
		s.attach(stream)
	}
	s.wakeReaders(0)
	s.wakeWriters(0)
}

func (s *socket) attach(stream Stream) {
	s.stream = stream
	stream.Notify(s.wakeReaders, s.wakeWriters)
	stream.SetTimeouts(s.options.timeouts())
}

// errnoOf returns the error number of a failure of the network.
func errnoOf(err error) unix.Errno {
	if errno, ok := errors.AsType[unix.Errno](err); ok {
		return errno
	}
	return unix.ECONNRESET
}

// takeFailure returns the pending error, or otherwise if there is none.
func (s *socket) takeFailure(otherwise unix.Errno) unix.Errno {
	if failure := s.failure; failure != 0 {
		s.failure = 0
		return failure
	}
	return otherwise
}

// receive reads into p. For a datagram, size is its whole length and from is its sender.
func (s *socket) receive(p []byte, peek bool) (size int, from address, err error) {
	switch {
	case s.kind != unix.SOCK_STREAM:
		return s.receiveDatagram(p, peek)
	case s.cancelConnect != nil:
		return 0, from, unix.EAGAIN
	case s.stream == nil:
		return 0, from, s.takeFailure(unix.ENOTCONN)
	}
	size, err = s.stream.TryRead(p, peek)
	if !peek {
		s.received += int64(size)
	}
	if err == nil || err == io.EOF || err == unix.EAGAIN && s.readsShut {
		return size, from, nil
	}
	return 0, from, s.report(errnoOf(err), nil)
}

// report returns the error of a call on the stream. A socket reports the failure of its connection only once
// (sock_error in include/net/sock.h), and later calls return afterwards.
func (s *socket) report(errno unix.Errno, afterwards error) error {
	if errno != unix.ECONNRESET && errno != unix.ETIMEDOUT {
		return errno
	} else if s.broken {
		return afterwards
	}
	s.broken = true
	return errno
}

// send writes p. The address is for datagrams, and may be invalid.
func (s *socket) send(p []byte, to address) (int, error) {
	switch {
	case s.family == unix.AF_NETLINK:
		return len(p), s.listInterfaces(p)
	case s.family == unix.AF_UNSPEC:
		return 0, unix.EBADF
	case s.kind != unix.SOCK_STREAM && s.family == unix.AF_UNIX:
		return len(p), s.sendUnix(p, to.name)
	case s.kind == unix.SOCK_DGRAM:
		return len(p), s.sendSegments(p, to.AddrPort)
	case s.cancelConnect != nil:
		return 0, unix.EAGAIN
	case s.stream == nil:
		return 0, s.takeFailure(unix.EPIPE)
	case s.peer != nil && len(s.peer.descriptors) == 0:
		return 0, unix.EPIPE
	}
	n, err := s.stream.TryWrite(p)
	if n < len(p) {
		s.shortWrites++
	}
	switch {
	case err == nil:
		return n, nil
	case s.family == unix.AF_UNIX && err != unix.EAGAIN:
		return 0, unix.EPIPE
	case errors.Is(err, unix.EPIPE):
		s.broken = s.stream.State().Failure != nil
	}
	return 0, s.report(errnoOf(err), unix.EPIPE)
}

// stopListening is how servers wake a thread that waits in accept.
func (s *socket) stopListening() {
	for _, unaccepted := range s.incoming {
		unaccepted.close(true)
	}
	s.listening, s.incoming = false, nil
	s.wakeReaders(0)
}

// shutPackets implements shutdown for a connected socket of type SOCK_SEQPACKET.
func (e *endpoint) shutPackets(how int) {
	e.readsShut = e.readsShut || how != unix.SHUT_WR
	e.peer.readsShut = e.peer.readsShut || how != unix.SHUT_RD
	e.wakeReaders(0)
	e.peer.wakeReaders(0)
}

func (s *socket) shutdown(how int) error {
	switch {
	case s.listening:
		if how != unix.SHUT_WR {
			s.stopListening()
		}
		return nil
	case s.kind == unix.SOCK_SEQPACKET && s.peer != nil:
		s.shutPackets(how)
		return nil
	case s.kind == unix.SOCK_DGRAM:
		return syscalls.Refusal{What: "the system call shutdown on a datagram socket", Err: unix.ENOTCONN}
	case s.stream == nil || s.hasEnded():
		return unix.ENOTCONN
	}
	if how != unix.SHUT_WR {
		s.readsShut = true
		s.wakeReaders(0)
	}
	if how != unix.SHUT_RD {
		s.shutFirst = s.shutFirst || !s.stream.State().Ended
		s.stream.CloseWrite()
	}
	return nil
}

// hasEnded reports whether a TCP connection has failed, or both ends have finished writing. It then has no peer.
func (e *endpoint) hasEnded() bool {
	if !e.isTCP() || e.stream == nil {
		return false
	}
	state := e.stream.State()
	return state.Failure != nil || state.Ended && state.WritesShut
}

// close closes the descriptor, and the endpoint if it was the last. With reset, the peer then gets
// ECONNRESET instead of the end of the stream.
func (s *socket) close(reset bool) {
	s.closed = true
	s.descriptors = slices.DeleteFunc(s.descriptors, func(other *socket) bool { return other == s })
	if len(s.descriptors) == 0 {
		s.release(reset)
	}
	s.reader.wake()
	s.writer.wake()
}

func (e *endpoint) release(reset bool) {
	h := e.owner.host
	h.bound = slices.DeleteFunc(h.bound, func(other *socket) bool { return other.endpoint == e })
	if e.key != nil {
		delete(h.unix, e.key)
	}
	if e.peer != nil {
		e.peer.readiness.Until = 0
	}
	for _, unaccepted := range e.incoming {
		unaccepted.close(true)
	}
	lingerIsZero := e.isTCP() && e.options.resetsOnClose()
	resets := reset || e.unread || lingerIsZero
	e.releasePort(resets)
	switch {
	case e.kind == unix.SOCK_SEQPACKET && e.peer != nil:
		e.shutPackets(unix.SHUT_RDWR)
	case e.cancelConnect != nil:
		e.cancelConnect()
	case e.stream != nil && resets:
		e.stream.Abort()
	case e.stream != nil:
		_ = e.stream.Close() // it cannot fail
	}
	e.stream, e.incoming, e.inbox, e.admitted = nil, nil, nil, 0
}
