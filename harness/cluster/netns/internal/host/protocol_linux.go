package host

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

const (
	// controlFD is the host's end of the packet socket.
	controlFD = 3
	// maxFiles bounds the descriptors in one packet.
	maxFiles = 8
)

// A request sets exactly one field.
type request struct {
	Setup  *Setup   `json:",omitempty"`
	Move   *Move    `json:",omitempty"`
	Attach *int     `json:",omitempty"` // connect this process's network namespace to the bridge
	Start  *Command `json:",omitempty"`
	Socket bool     `json:",omitempty"` // answered by one byte that carries the descriptor
}

// A reply answers a request. Start gets a second one when the process has exited.
type reply struct {
	Error  string             `json:",omitempty"`
	Errno  syscall.Errno      `json:",omitempty"`
	PID    int                `json:",omitempty"`
	Status syscall.WaitStatus `json:",omitempty"`
}

// A Setup configures a host's namespaces.
type Setup struct {
	// Address is the host's own. It must be in a /24 network.
	Address netip.Addr
	// Gateway is the address of the host that has the bridge.
	Gateway netip.Addr
	// Neighbors are all addresses in the network.
	Neighbors []netip.Addr
	// Name is the host name; empty keeps the machine's.
	Name string
	// Mounts maps files such as /etc/hosts to the files that replace them.
	Mounts map[string]string
	// FirstPID is where process numbers begin.
	FirstPID int
}

// A Move gives one host a new address. Every host must apply it.
type Move struct {
	From, To netip.Addr
	// Gateway and Neighbors are as in a Setup, after the move.
	Gateway   netip.Addr
	Neighbors []netip.Addr
}

// A Command is a program to start. It leads a new session.
type Command struct {
	Path      string
	Args, Env []string
	Dir       string
	// Namespaces are CLONE_NEW flags. With CLONE_NEWUSER, the program sees itself as UID and GID.
	Namespaces uintptr
	UID, GID   int
}

// attributes returns how the calling process starts the command.
func (c Command) attributes() *syscall.SysProcAttr {
	attributes := &syscall.SysProcAttr{Setsid: true, Cloneflags: c.Namespaces}
	if c.Namespaces&syscall.CLONE_NEWUSER != 0 {
		attributes.UidMappings = []syscall.SysProcIDMap{{ContainerID: c.UID, HostID: os.Geteuid(), Size: 1}}
		attributes.GidMappings = []syscall.SysProcIDMap{{ContainerID: c.GID, HostID: os.Getegid(), Size: 1}}
	}
	return attributes
}

func failure(err error) reply {
	if err == nil {
		return reply{}
	}
	errno, _ := errors.AsType[syscall.Errno](err)
	return reply{Error: err.Error(), Errno: errno}
}

// A remoteError is an error of the host. It wraps the system call's error, if there was one.
type remoteError struct {
	text  string
	errno syscall.Errno
}

func (e remoteError) Error() string { return e.text }
func (e remoteError) Unwrap() error { return e.errno }

// Pair returns a connected pair of Unix sockets of a kind such as SOCK_STREAM: one to use, and one to
// pass to another process.
func Pair(kind int) (*net.UnixConn, *os.File, error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, kind|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, os.NewSyscallError("socketpair", err)
	}
	ours, err := unixConn(fds[0])
	if err != nil {
		unix.Close(fds[1])
		return nil, nil, err
	}
	return ours, os.NewFile(uintptr(fds[1]), "socket"), nil
}

// unixConn takes ownership of fd.
func unixConn(fd int) (*net.UnixConn, error) {
	file := os.NewFile(uintptr(fd), "socket")
	defer file.Close()
	conn, err := net.FileConn(file)
	if err != nil {
		return nil, err
	}
	return conn.(*net.UnixConn), nil
}

func sendFDs(conn *net.UnixConn, fds ...int) error {
	_, _, err := conn.WriteMsgUnix([]byte{0}, unix.UnixRights(fds...), nil)
	return err
}

// errNoFiles means that a message arrived, but the receiver had no room for its descriptors.
var errNoFiles = errors.New("too many open files")

// receiveFDs returns at least one descriptor, or an error.
func receiveFDs(conn *net.UnixConn) ([]int, error) {
	control := make([]byte, unix.CmsgSpace(4*maxFiles))
	n, size, flags, _, err := conn.ReadMsgUnix(make([]byte, 1), control)
	if err != nil {
		return nil, err
	}
	if n == 0 {
		return nil, io.EOF
	}
	var fds []int
	if messages, err := unix.ParseSocketControlMessage(control[:size]); err == nil && len(messages) > 0 {
		fds, _ = unix.ParseUnixRights(&messages[0])
	}
	if len(fds) == 0 || flags&unix.MSG_CTRUNC != 0 {
		closeAll(fds)
		return nil, errNoFiles
	}
	return fds, nil
}

func closeAll(fds []int) {
	for _, fd := range fds {
		unix.Close(fd)
	}
}
