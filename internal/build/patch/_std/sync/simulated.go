package sync

import "unsafe"

//go:linkname simBeginLock runtime.simBeginLock
func simBeginLock() bool

//go:linkname simEndLock runtime.simEndLock
func simEndLock(lock interface{ Unlock() }, acquired bool)

//go:linkname simUnlock runtime.simUnlock
func simUnlock(address unsafe.Pointer)

func simUnlockMutex(m *Mutex) { simUnlock(unsafe.Pointer(m)) }
