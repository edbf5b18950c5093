package sync

import _ "unsafe"

//go:linkname simLock runtime.simLock
func simLock() (site int32)

//go:linkname simLeave runtime.simLeave
func simLeave(site int32)

//go:linkname simUnlock runtime.simUnlock
func simUnlock()
