package agent

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/proc"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	// destroyTimeout allows several rounds of challenge ACKs, which a socket sends at most twice a second.
	destroyTimeout = 3 * time.Second
	destroyPoll    = 5 * time.Millisecond
)

// sendingStates are the TCP states in which a socket may have data or a FIN to send, as /proc/net/tcp
// prints them: ESTABLISHED, FIN_WAIT1, CLOSE_WAIT, LAST_ACK and CLOSING.
var sendingStates = []string{"01", "04", "08", "09", "0B"}

// A connection is a TCP connection over IPv4 from this node to another host.
type connection struct{ local, remote netip.AddrPort }

// destroyConnections makes every connection send a segment, so that silenceRules reset it. Unlike
// SOCK_DESTROY, this needs no optional kernel feature.
func destroyConnections() error {
	for deadline := time.Now().Add(destroyTimeout); ; time.Sleep(destroyPoll) {
		late := time.Now().After(deadline)
		open, err := connections()
		if err != nil || len(open) == 0 {
			return err
		}
		if late {
			return fmt.Errorf("%d still open after %v", len(open), destroyTimeout)
		}
		for _, c := range open {
			if err := c.provoke(); err != nil {
				return err
			}
		}
	}
}

// provoke sends the local socket a SYN from its peer's address, over loopback. The socket answers with a
// challenge ACK (RFC 5961, section 4.2).
func (c connection) provoke() error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return os.NewSyscallError("socket", err)
	}
	defer unix.Close(fd)
	if err := unix.SetsockoptInt(fd, unix.SOL_IP, unix.IP_TRANSPARENT, 1); err != nil {
		return os.NewSyscallError("setsockopt IP_TRANSPARENT", err)
	}
	if err := unix.Bind(fd, socketAddress(c.remote)); err != nil {
		return os.NewSyscallError("bind", err)
	}
	if err := unix.Connect(fd, socketAddress(c.local)); !errors.Is(err, unix.EINPROGRESS) {
		return os.NewSyscallError("connect", err)
	}
	return nil
}

func socketAddress(address netip.AddrPort) *unix.SockaddrInet4 {
	return &unix.SockaddrInet4{Addr: address.Addr().As4(), Port: int(address.Port())}
}

// connections returns those that may still send something.
func connections() ([]connection, error) {
	sockets, err := proc.Sockets()
	return xslices.FilterMap(sockets, func(s proc.Socket) (connection, bool) {
		local, remote := s.Local.Addr(), s.Remote.Addr()
		toOtherHost := local.Is4() && remote.Is4() && !remote.IsLoopback() && remote != local
		return connection{s.Local, s.Remote}, toOtherHost && slices.Contains(sendingStates, s.State)
	}), err
}
