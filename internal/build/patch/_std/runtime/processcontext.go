package runtime

import "unsafe"

// simDoneChannel makes the Done channel of a context. A test may create a context outside the bubble, wait for it inside,
// and cancel it outside again, so the channel belongs to no bubble. Waiting for it lets virtual time pass.
//
//go:linkname simDoneChannel
func simDoneChannel() chan struct{} {
	done := make(chan struct{})
	c := *(**hchan)(unsafe.Pointer(&done))
	c.bubble, c.signal = nil, true
	return done
}
