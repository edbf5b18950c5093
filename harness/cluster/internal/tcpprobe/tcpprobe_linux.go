package tcpprobe

import (
	"os"
	"syscall"
)

// withholdAck delays the last segment of the socket's handshake, and makes close send a reset.
func withholdAck(fd int) error {
	err := syscall.SetsockoptInt(fd, syscall.IPPROTO_TCP, syscall.TCP_QUICKACK, 0)
	if err == nil {
		err = syscall.SetsockoptLinger(fd, syscall.SOL_SOCKET, syscall.SO_LINGER, &syscall.Linger{Onoff: 1})
	}
	return os.NewSyscallError("setsockopt", err)
}
