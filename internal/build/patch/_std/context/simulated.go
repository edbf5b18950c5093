package context

import _ "unsafe"

//go:linkname simDoneChannel runtime.simDoneChannel
func simDoneChannel() chan struct{}
