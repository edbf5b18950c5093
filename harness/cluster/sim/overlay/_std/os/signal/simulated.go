package signal

import _ "unsafe"

//go:linkname simInNode runtime.simInNode
func simInNode() bool
