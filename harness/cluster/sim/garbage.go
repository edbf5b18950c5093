package sim

import (
	"math"
	"runtime"
	"runtime/debug"

	"github.com/rashomon-io/rashomon/internal/build/overlay"
)

// garbageLimit is how many bytes a deterministic process may allocate between two scheduled
// collections. It is the process's initial memory limit.
var garbageLimit = debug.SetMemoryLimit(-1)

// CollectGarbage schedules a collection at once, for a caller that has done much work without letting virtual time pass.
func (s *simulation) CollectGarbage() {
	if s.bubble != nil && overlay.Repeats() {
		s.bubble.collect()
	}
}

// collectGarbage runs a scheduled collection. The runtime starts a collection of its own at the memory
// limit, at a moment that differs between runs, so the limit is kept garbageLimit above the live memory.
func collectGarbage() {
	runtime.GC()
	if !overlay.Repeats() {
		return
	}
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	live := int64(stats.HeapInuse + stats.StackInuse)
	debug.SetMemoryLimit(live + min(garbageLimit, math.MaxInt64-live))
}
