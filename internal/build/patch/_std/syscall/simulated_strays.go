package syscall

import _ "unsafe"

//go:linkname simRunning runtime.simRunning
func simRunning() bool

// simStrays reports whether a goroutine outside a running simulation tries to reach one of its hosts with a real
// socket. The machine's own network may use the same addresses.
func simStrays(fd int, to Sockaddr) bool {
	a, ok := to.(*SockaddrInet4)
	return ok && a != nil && fd < 1<<30 && [3]byte(a.Addr[:3]) == [3]byte{10, 77, 0} && simRunning()
}
