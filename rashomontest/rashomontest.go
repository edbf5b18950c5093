package rashomontest

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/feature/hunting"
)

// Run runs one trial, and fails the test unless the system keeps its promises. Like the command "rashomon run", it
// uses five nodes and 20 seconds of partitions, kills and pauses, unless the system says otherwise. It logs the
// path of the report, also after a pass.
//
// An inconclusive trial, such as one in which no write succeeded, fails the test too.
//
// For example, with a [System] named store:
//
//	func TestPartitions(t *testing.T) {
//		system := store
//		system.Nodes, system.Faults = 3, "partition"
//		rashomontest.Run(t, system)
//	}
func Run(t testing.TB, system System) {
	t.Helper()
	if savedRun != "" {
		recheck(t, system)
		return
	}
	hunting.Check(t, hunting.RunSystem, trialOf(t, system), hunting.Options{})
}

// Hunt runs many trials, and fails the test unless the system keeps its promises in all of them. Like the command
// "rashomon hunt", it varies whatever the system leaves unset from seed to seed: the faults, the load, the number of
// nodes, and the workload among those that the client supports. It saves the runs that fail, with their reports.
//
// For more control, pass [System.Trial] to [github.com/rashomon-io/rashomon/harness/hunt.Check].
//
// For example, with a [System] named store, "go test -rashomon.seeds 500" runs 500 trials of this test:
//
//	func TestStore(t *testing.T) { rashomontest.Hunt(t, store) }
func Hunt(t testing.TB, system System) {
	t.Helper()
	if savedRun != "" {
		recheck(t, system)
		return
	}
	hunting.Check(t, hunting.HuntSystem, trialOf(t, system), hunting.Options{})
}

func trialOf(t testing.TB, system System) harness.Trial {
	t.Helper()
	trial, err := system.Trial()
	if err != nil {
		t.Fatal(err)
	}
	return trial
}
