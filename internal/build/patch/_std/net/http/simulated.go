package http

import "unsafe"

//go:linkname simIdentity runtime.simIdentity
func simIdentity() unsafe.Pointer

// simTransport is embedded in Transport.
type simTransport struct {
	simOwner  unsafe.Pointer // the first simulated process that used the transport
	simCopies map[unsafe.Pointer]*Transport
}

// simOwn returns the transport that the caller uses in place of t. Simulated processes that share
// a transport, such as DefaultTransport, must not share its connections.
func (t *Transport) simOwn() *Transport {
	process := simIdentity()
	if process == nil || process == t.simOwner {
		return t
	}
	if t.simOwner == nil && t != DefaultTransport { // that one may have real connections
		t.simOwner = process
		return t
	}
	if t.simCopies[process] == nil {
		own := t.Clone()
		own.simOwner = process
		if t.simCopies == nil {
			t.simCopies = map[unsafe.Pointer]*Transport{}
		}
		t.simCopies[process] = own
	}
	return t.simCopies[process]
}
