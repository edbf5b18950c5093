package sockets

import (
	"bytes"
	"fmt"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// A FileSystem holds the paths of a process's Unix domain sockets. It identifies the file of a socket by
// a comparable value.
type FileSystem interface {
	// CreateSocket creates the file of a socket.
	CreateSocket(path string) (file any, err error)
	// FindSocket returns the file at a path, which may be of any type.
	FindSocket(path string) (file any, err error)
	// Owner returns the user and group of the process.
	Owner() (uid, gid uint32)
}

// AllowUnix lets the process use Unix domain sockets, which are an escape otherwise.
func (t *Table) AllowUnix(files FileSystem, pid int) {
	uid, gid := files.Owner()
	t.files, t.credentials = files, unix.Ucred{Pid: int32(pid), Uid: uid, Gid: gid}
}

// unixState is the part of an endpoint that only Unix domain sockets use.
type unixState struct {
	// name and peerName are paths, or abstract names that start with a zero byte, or empty.
	name, peerName string
	key            any        // its key in host.unix, if it is bound
	peer           *endpoint  // nil until it is connected
	credentials    unix.Ucred // of the process that has connected it, or that listens
}

func (t *Table) checkUnix(kind, protocol int) error {
	switch {
	case t.files == nil:
		return syscalls.Escape("opened a Unix domain socket")
	case kind != unix.SOCK_STREAM && kind != unix.SOCK_DGRAM && kind != unix.SOCK_SEQPACKET:
		return syscalls.Escape(fmt.Sprintf("opened a Unix domain socket of type %d", kind))
	case protocol != 0 && protocol != unix.AF_UNIX:
		return unix.EPROTONOSUPPORT
	}
	return nil
}

func (t *Table) socketpair(family, flags, protocol int, fds *[2]int32) error {
	if family != unix.AF_UNIX {
		return unix.EOPNOTSUPP
	}
	if err := t.checkUnix(kindOf(flags), protocol); err != nil {
		return err
	}
	t.pair(flags, fds)
	return nil
}

// pair stores the descriptors of two connected Unix domain sockets, which also serve as a pipe.
func (t *Table) pair(flags int, fds *[2]int32) {
	near, far := t.newSocket(unix.AF_UNIX, kindOf(flags)), t.newSocket(unix.AF_UNIX, kindOf(flags))
	near.credentials, far.credentials = t.credentials, t.credentials
	near.join(far)
	fds[0], fds[1] = int32(t.add(near, flags)), int32(t.add(far, flags))
}

// join connects two Unix domain sockets to each other.
func (s *socket) join(far *socket) {
	s.peer, s.peerName, far.peer, far.peerName = far.endpoint, far.name, s.endpoint, s.name
	if s.kind == unix.SOCK_STREAM {
		a, b := s.owner.stack.network.Pair(s.owner.host.name, s.owner.traced)
		s.attach(a)
		far.attach(b)
	}
}

func isAbstract(name string) bool { return strings.HasPrefix(name, "\x00") }

// bindUnix gives the socket a name. If the name is empty, it chooses an abstract one.
func (s *socket) bindUnix(name string) (err error) {
	h := s.owner.host
	if s.name != "" {
		return unix.EINVAL
	}
	for name == "" {
		h.ephemeral++
		if chosen := fmt.Sprintf("\x00%05x", h.ephemeral&0xfffff); h.unix[abstractName{chosen, s.kind}] == nil {
			name = chosen
		}
	}
	var key any = abstractName{name, s.kind}
	if !isAbstract(name) {
		key, err = s.owner.files.CreateSocket(name)
	}
	if err == unix.EEXIST || err == nil && h.unix[key] != nil {
		return unix.EADDRINUSE
	} else if err != nil {
		return err
	}
	s.name, s.key, h.unix[key] = name, key, s.endpoint
	return nil
}

// An abstractName is the key of a socket that has no file. Each kind of socket has its own names.
type abstractName struct {
	name string
	kind int
}

// findUnix returns the socket that s reaches at a name.
func (s *socket) findUnix(name string) (found *endpoint, err error) {
	var key any = abstractName{name, s.kind}
	if name == "" {
		return nil, unix.EINVAL
	} else if !isAbstract(name) {
		if key, err = s.owner.files.FindSocket(name); err != nil {
			return nil, err
		}
	}
	found = s.owner.boundUnix(key)
	switch {
	case found == nil:
		return nil, unix.ECONNREFUSED
	case found.kind != s.kind:
		return nil, unix.EPROTOTYPE
	}
	return found, nil
}

// connectUnix connects at once. Unlike Linux, it does not wait for room in a full backlog.
func (s *socket) connectUnix(name string) error {
	found, err := s.findUnix(name)
	switch {
	case err != nil:
		return err
	case s.kind == unix.SOCK_DGRAM:
		s.peer, s.peerName = found, found.name
		return nil
	case !found.listening || len(found.incoming) >= maxBacklog:
		return unix.ECONNREFUSED
	case s.peer != nil:
		return unix.EISCONN
	case s.listening:
		return unix.EINVAL
	}
	accepted := found.owner.newSocket(unix.AF_UNIX, s.kind)
	accepted.name = found.name
	s.credentials, accepted.credentials = s.owner.credentials, found.credentials
	s.join(accepted)
	found.incoming = append(found.incoming, accepted)
	found.wakeReaders(0)
	return nil
}

// sendUnix sends a datagram to a name or, if that is empty, to the peer.
func (s *socket) sendUnix(p []byte, name string) (err error) {
	receiver := s.peer
	if name != "" {
		receiver, err = s.findUnix(name)
	}
	switch {
	case err != nil:
		return err
	case receiver == nil:
		return unix.ENOTCONN
	case len(p) > streamBuffer:
		return unix.EMSGSIZE
	case receiver.readsShut:
		return unix.EPIPE
	case len(receiver.descriptors) == 0:
		return unix.ECONNREFUSED
	case receiver.peer != nil && receiver.peer != s.endpoint:
		return unix.EPERM
	case len(receiver.inbox) >= maxInbox:
		return syscalls.Escape(fmt.Sprintf("sent to a Unix domain socket that has %d unread datagrams", maxInbox))
	}
	receiver.enqueue(datagram{from: address{name: s.name}, payload: bytes.Clone(p), due: now()})
	return nil
}
