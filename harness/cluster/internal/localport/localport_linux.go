package localport

import (
	"fmt"
	"io"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// Hold holds a TCP port by a socket that is bound and never listens. Bound
// without SO_REUSEADDR, it fails if anybody has the port; given the option
// afterwards, it lets a listener that has the option too, as servers do, bind
// beside it (Linux, inet_csk_bind_conflict). The kernel gives the port to
// nobody who does not ask for it, and while only this socket has it,
// connections are refused.
func Hold(port int) (io.Closer, error) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	socket := os.NewFile(uintptr(fd), "reservation of port "+strconv.Itoa(port))
	if err := unix.Bind(fd, &unix.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		socket.Close()
		return nil, os.NewSyscallError("bind", err)
	}
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1); err != nil {
		socket.Close()
		return nil, os.NewSyscallError("setsockopt", err)
	}
	return socket, nil
}

// ephemeralPorts returns the first port that the kernel gives out by itself.
func ephemeralPorts() int {
	first := highestPort
	if text, err := os.ReadFile("/proc/sys/net/ipv4/ip_local_port_range"); err == nil {
		fmt.Sscan(string(text), &first)
	}
	return first
}
