package fromfile

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
)

// The examples whose nodes advertise their own addresses keep their claims while n3 is cut off.
func TestExamplesWithOwnAddresses(t *testing.T) {
	testtier.Nightly(t, "runs more real servers")
	t.Parallel()
	for file, programs := range map[string][]string{
		"redis-cluster.yaml": {"redis-server", "redis-cli"},
		"dqlite.yaml":        {"dqlite-demo", "dqlite", "curl"},
		"serf.yaml":          {"serf"},
	} {
		t.Run(file, func(t *testing.T) {
			nodetest.Installed(t, programs)
			t.Parallel()
			trial, err := spec.Catalog{Target: Target}.Resolve(t.Context(), spec.Trial{
				Target: "../../examples/files/" + file, Nemesis: "partition:n3:silent:for=always", Interval: 500 * time.Millisecond, Seed: 1,
				Rate: 20, Timeout: 2 * time.Second, Quiet: time.Second, Duration: 3 * time.Second, Recovery: time.Second,
			})
			if err != nil {
				t.Fatal(err)
			}
			run, result := nodetest.Run(t, trial)
			nodetest.WantAsClaimed(t, result)
			if file == "serf.yaml" {
				wantNoGossipAcrossCut(t, run, "n3")
			}
		})
	}
}

// wantNoGossipAcrossCut checks that elements spread within a side of the run's partition, but not
// across it.
func wantNoGossipAcrossCut(t *testing.T, run *history.Run, alone cluster.Node) {
	t.Helper()
	event := func(kind history.EventType) history.Event {
		i := slices.IndexFunc(run.Events, func(e history.Event) bool { return e.Type == kind })
		if i < 0 {
			t.Fatalf("the run has no %s event", kind)
		}
		return run.Events[i]
	}
	inject, heal := event(history.Inject), event(history.Heal)
	adds := map[int64]history.Operation{}
	for _, o := range run.History.Operations {
		if o.Kind == history.Add {
			adds[o.Input.Ints()[0]] = o
		}
	}
	spread := false
	for _, read := range run.History.Operations {
		if read.Kind != history.ReadAll || read.Outcome != history.OK {
			continue
		}
		for _, element := range read.Output.Ints() {
			add := adds[element]
			spread = spread || add.Node != read.Node
			if add.Invoke > inject.Time && read.Complete < heal.Time-heal.Took && (add.Node == alone) != (read.Node == alone) {
				t.Errorf("element %d got from %s to %s during the partition", element, add.Node, read.Node)
			}
		}
	}
	if !spread {
		t.Error("no element has reached another node")
	}
}
