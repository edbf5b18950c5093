package sim

import (
	"runtime"
	"runtime/debug"
	"testing"
)

// Only scheduled collections may run, however much memory is live.
func TestMainMemoryLimitFollowsLiveHeap(t *testing.T) {
	wantProcesses(t)
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	defer func(usual int64) { garbageLimit = usual }(garbageLimit)
	garbageLimit = 128 << 20
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	var live [][]byte
	for range 16 {
		collectGarbage()
		live = append(live, make([]byte, 16<<20))
	}
	runtime.ReadMemStats(&after)
	runtime.KeepAlive(live)
	if limit := debug.SetMemoryLimit(-1); limit < 15*16<<20+garbageLimit || limit > 1<<30 {
		t.Errorf("the memory limit is %d MiB, want 128 MiB more than the live memory", limit>>20)
	}
	if n := after.NumGC - after.NumForcedGC - (before.NumGC - before.NumForcedGC); n > 0 {
		t.Errorf("the runtime started %d collections", n)
	}
}
