package targets_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// What is durable before it counts survives a power loss, and what is not is missed.
func TestPowerLoss(t *testing.T) {
	testtier.Full(t, "simulates long trials")
	for _, c := range []struct {
		target, faults string
		workload       harness.Workload
		lost           anomaly.Name // none if everything must survive
	}{
		{"raft", "powerloss:all", workloads.Set{}, ""},
		{"raft:bug=no-fsync", "powerloss:all", workloads.Set{}, anomaly.LostCommit},
		{"paxos", "powerloss", workloads.Register{}, ""},
		{"lww", "powerloss:all", workloads.Register{}, ""}, // which promises less, and that all the same
		{"2pc", `powerloss:writer@log:" prepared$",latency:all,overlap`, workloads.AtomicCommit{}, ""},
		{"2pc:bug=no-vote-sync", `powerloss:writer@log:" prepared$",latency:all,overlap`, workloads.AtomicCommit{}, anomaly.ForcedCommit},
		{"raft", "eio,enospc", workloads.Register{}, ""}, // whose nodes rightly end
	} {
		t.Run(c.target+" "+c.faults, func(t *testing.T) {
			t.Parallel()
			if ranPatched(t) {
				return
			}
			interval := nemesis.DefaultInterval
			if c.lost == anomaly.ForcedCommit { // any later sync of the node saves the vote
				interval = 300 * time.Millisecond
			}
			if trial := newTrial(t, interval, virtual, c.target, c.faults, c.workload); c.lost == "" {
				_, result := nodetest.Run(t, trial)
				nodetest.WantAsClaimed(t, result)
			} else {
				_, result := nodetest.RunUntil(t, trial, c.lost, anomaly.StaleRead) // which is how a lost element first shows
				nodetest.WantAnomaly(t, result, c.lost)
			}
		})
	}
}

// untilExit holds each fault until its victim has exited, which takes a busy machine longer than any short window.
type untilExit struct{ harness.Nemesis }

func (n untilExit) Play(ctx context.Context, stage harness.Stage) error {
	record := stage.Record
	stage.Record = func(e history.Event) {
		record(e)
		deadline := time.Now().Add(time.Minute)
		for e.Type == history.Inject && stage.Cluster.State(e.Nodes[0]) == cluster.Running && time.Now().Before(deadline) {
			time.Sleep(10 * time.Millisecond)
		}
	}
	return n.Nemesis.Play(ctx, stage)
}

// A node that ends because its disk fails, or has forgotten something, breaks no promise; and
// once the disk works, it runs again.
func TestDisksExplainExits(t *testing.T) {
	t.Parallel()
	nodetest.Installed(t, programs["etcd"])
	if err := processes.Supports(t.Context(), cluster.DiskFault); err != nil {
		t.Skip(err)
	}
	for faults, back := range map[string]bool{"eio:follower:sync-errors": true, "rollback:follower": false} {
		t.Run(faults, func(t *testing.T) {
			t.Parallel()
			// A follower that was rolled back exits when its leader refers to entries that it had
			// acknowledged. So the fault comes late, and elections are slow enough to keep that leader.
			fault, err := nemesis.Parse(faults, 0)
			if err != nil {
				t.Fatal(err)
			}
			var script harness.Nemesis = nemesis.Script{{Fault: fault.(nemesis.Schedule), At: 3 * time.Second, For: 3 * time.Second}}
			if back {
				script = untilExit{script}
			}
			run, result := nodetest.Run(t, harness.Trial{
				Target: parse(t, "etcd:timeouts=default"), World: processes, Workload: workloads.Register{}, Nodes: 3, Rate: 100,
				Nemesis: script, Quiet: time.Second, Duration: 7 * time.Second, Recovery: 2 * time.Second, Timeout: 2 * time.Second,
				Timeouts: harness.Timeouts{Leader: 10 * time.Second}, // The only fault is skipped unless the leader is known.
			})
			nodetest.WantAsClaimed(t, result)
			crash := slices.IndexFunc(run.Events, func(e history.Event) bool { return e.Type == history.Crash })
			if crash < 0 {
				t.Fatalf("no node exited: %+v", run.Events)
			}
			victim := run.Events[crash].Nodes[0]
			served := false
			for o := range run.History.Each() {
				served = served || o.Node == victim && o.Invoke > run.Healed() && o.Answered()
			}
			if back && !served {
				t.Errorf("%s has not served again", victim)
			}
		})
	}
}

// It is so of processes, too, on disks of their own.
func TestPowerLossOfProcesses(t *testing.T) {
	testtier.RealTime(t, "injects faults in real time")
	t.Parallel()
	if err := processes.Supports(t.Context(), cluster.DiskFault); err != nil {
		t.Skip(err)
	}
	lost := func(t *testing.T, target string) bool {
		name, _, _ := strings.Cut(target, ":")
		nodetest.Installed(t, programs[name])
		_, result := nodetest.Run(t, newTrial(t, 3*time.Second, processes, target, "powerloss:all:unsynced", workloads.Set{}))
		return slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool { return v.Anomaly == anomaly.LostCommit })
	}
	for _, sound := range []string{"raft", "raft-redis", "etcd"} {
		t.Run(sound, func(t *testing.T) {
			if sound != "raft" {
				testtier.Nightly(t, "is a second correct system")
			}
			t.Parallel()
			if lost(t, sound) {
				t.Error("what was synced is lost")
			}
		})
	}
	t.Run("redis:appendfsync=everysec", func(t *testing.T) {
		t.Parallel()
		if !lost(t, "redis:appendfsync=everysec") {
			t.Error("nothing is lost of what was not synced")
		}
	})
}
