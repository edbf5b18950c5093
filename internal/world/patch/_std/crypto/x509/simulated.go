package x509

import (
	"net"
	"unsafe"
)

//go:linkname simIdentity runtime.simIdentity
func simIdentity() unsafe.Pointer

// simSameHost reports whether candidate is the loopback alias of a simulated host; see package sockets.
func simSameHost(host, candidate net.IP) bool {
	h := host.To4()
	return h != nil && h[0] == 10 && h[1] == 77 && h[2] == 0 && simIdentity() != nil && candidate.Equal(net.IP{127, 77, 0, h[3]})
}
