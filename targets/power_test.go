package targets_test

import (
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
			interval := nemesis.DefaultInterval
			if c.lost == anomaly.ForcedCommit { // any later sync of the node saves the vote
				interval = 300 * time.Millisecond
			}
			_, result := nodetest.Run(t, newTrial(t, interval, virtual, c.target, c.faults, c.workload))
			if c.lost == "" {
				nodetest.WantAsClaimed(t, result)
			} else {
				nodetest.WantAnomaly(t, result, c.lost)
			}
		})
	}
}

// A node that ends because its disk fails, or has forgotten something, breaks no promise; and
// once the disk works, it runs again.
func TestDisksExplainExits(t *testing.T) {
	t.Parallel()
	nodetest.Installed(t, programs["etcd"])
	if err := processes.Supports(t.Context(), cluster.DiskFault); err != nil {
		t.Skip(err)
	}
	for faults, back := range map[string]bool{"eio:n1:sync-errors": true, "rollback:n1": false} {
		t.Run(faults, func(t *testing.T) {
			t.Parallel()
			// If n1 leads at the first fault, it may learn what it forgot from the next leader. It is
			// a follower at the later ones.
			trial := newTrial(t, 3*time.Second, processes, "etcd", faults, workloads.Register{})
			run, result := nodetest.Run(t, trial)
			nodetest.WantAsClaimed(t, result)
			if !slices.ContainsFunc(run.Events, func(e history.Event) bool { return e.Type == history.Crash && e.Nodes[0] == "n1" }) {
				t.Error("n1 did not exit")
			}
			served := false
			for o := range run.History.Each() {
				served = served || o.Node == "n1" && o.Invoke > run.Healed() && o.Answered()
			}
			if back && !served {
				t.Error("n1 has not served again")
			}
		})
	}
}

// It is so of processes, too, on disks of their own.
func TestPowerLossOfProcesses(t *testing.T) {
	testtier.Full(t, "injects faults in real time")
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
