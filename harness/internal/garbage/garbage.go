// Package garbage keeps the garbage collector from changing the history of a deterministic trial.
package garbage

import (
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
)

// A deterministic process collects garbage only when its world says so, or at its memory limit.
const (
	// largeHistory is the size in bytes of the operations and events above which checking and reporting leave too much garbage for that.
	largeHistory = 2 << 20
	// The garbage collector's target is then 200 %, and falls to garbagePercent as the history grows.
	garbagePercent = 30
)

const notRepeatable = "this run may not repeat from its seed, because it allocated too much " +
	"between two scheduled garbage collections; use a lower rate, smaller values or fewer nodes"

// unscheduledCollections returns how many garbage collections the runtime has started by itself.
func unscheduledCollections() uint32 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.NumGC - stats.NumForcedGC
}

// A Watch is the state of the garbage collector before a trial.
type Watch struct {
	scheduled   bool   // the trial is deterministic, and the collector is off
	collections uint32 // unscheduledCollections
}

// Start prepares for EndDeterminism, and returns a function that undoes it.
func Start(deterministic bool) (_ Watch, restore func()) {
	if !deterministic {
		return Watch{}, func() {}
	}
	percent := debug.SetGCPercent(-1) // there is no getter
	restore = func() { debug.SetGCPercent(percent) }
	restore()
	return Watch{scheduled: percent < 0, collections: unscheduledCollections()}, restore
}

// EndDeterminism is called when the rest of the trial cannot change the history. It records whether a
// collection may have changed it, and turns the garbage collector on if the history is large.
func (g Watch) EndDeterminism(recorder *recording.Recorder, files string, logf func(string, ...any)) {
	if !g.scheduled {
		return
	}
	if unscheduledCollections() != g.collections {
		logf("%s", notRepeatable)
		recorder.Event(history.Event{Type: history.Trouble, Reason: notRepeatable})
	}
	var size int64
	for _, name := range []string{history.HistoryFile, history.NemesisFile} {
		if info, err := os.Stat(filepath.Join(files, name)); err == nil {
			size += info.Size()
		}
	}
	if size > largeHistory {
		debug.SetGCPercent(max(garbagePercent, int(200*largeHistory/size)))
	}
}
