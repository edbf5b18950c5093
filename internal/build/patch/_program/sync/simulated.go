package sync

import _ "unsafe"

//go:linkname simEnterLock runtime.simEnterLock
func simEnterLock() (site int32)

//go:linkname simLeave runtime.simLeave
func simLeave(site int32)
