package os

import _ "unsafe"

//go:linkname simInNode runtime.simInNode
func simInNode() bool

//go:linkname simExit runtime.simExit
func simExit(code int)

//go:linkname simPID runtime.simPID
func simPID() int

//go:linkname simTempDir runtime.simTempDir
func simTempDir() string
