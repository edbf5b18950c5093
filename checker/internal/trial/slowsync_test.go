package trial

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

func TestSlowSyncIsNoOutage(t *testing.T) {
	run := script.Parse(t, `faults at 0
		p1 n1 write x 1 [1,1.1] ok
		p2 n1 write x 2 [2,2.25] info
		p3 n1 write x 3 [2.3,2.55] info
		p4 n1 write x 4 [2.6,2.85] info`)
	run.Manifest.Version = history.Version
	run.Manifest.Virtual = true
	run.Manifest.Claim.Available = history.OnEveryNode
	for syncTime, want := range map[time.Duration]int{time.Millisecond: 1, 20 * time.Millisecond: 0} {
		run.Manifest.SyncTime = syncTime
		if found, _ := EveryNodeAnswers(run); len(found) != want {
			t.Errorf("with syncs of %v: got %v, want %d violations", syncTime, found, want)
		}
	}
}
