//go:build race

package sim

import (
	"runtime"
	"sync"
)

// threadLimit is shared by the simulations that run in this process.
var threadLimit struct {
	sync.Mutex
	users    int
	previous int // GOMAXPROCS before the first user
}

// protectRaceDetector sets GOMAXPROCS to 1 until every caller has called restore.
//
// In a synctest bubble, Go 1.26 fires a timer that is already due on the thread that sets or reads it, but uses one
// race detector context for all of the bubble's timers. Two threads that do so at once corrupt that context and crash
// the process. The detector finds races by the order of synchronization, so it also works on one thread.
func protectRaceDetector() (restore func()) {
	threadLimit.Lock()
	defer threadLimit.Unlock()
	if threadLimit.users == 0 {
		threadLimit.previous = runtime.GOMAXPROCS(1)
	}
	threadLimit.users++
	return func() {
		threadLimit.Lock()
		defer threadLimit.Unlock()
		threadLimit.users--
		if threadLimit.users == 0 {
			runtime.GOMAXPROCS(threadLimit.previous)
		}
	}
}
