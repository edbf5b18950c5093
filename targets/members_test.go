package targets_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// joined returns the nodes that joined and through which operations were answered.
func joined(run *history.Run) (nodes []string) {
	for o := range run.History.Each() {
		if !slices.Contains(run.Manifest.Nodes, o.Node) && !slices.Contains(nodes, o.Node) && o.Answered() {
			nodes = append(nodes, o.Node)
		}
	}
	return nodes
}

// Clients and faults follow the members, and nothing is lost.
func TestMembersChange(t *testing.T) {
	if ranPatched(t) {
		return
	}
	for seed := range uint64(4) {
		trial := newTrial(t, nemesis.DefaultInterval, virtual, "raft", "members,kill,partition,overlap", workloads.Set{})
		trial.Seed = seed + 1
		run, result := nodetest.Run(t, trial)
		if result.AsClaimed != checker.AsClaimed {
			t.Errorf("seed %d: %s (%s %s): %v", seed+1, result.Verdict, result.Reason, result.Vacuous, result.Violations)
		}
		if len(result.Statistics.MemberChanges) == 0 || len(joined(run)) == 0 {
			t.Errorf("seed %d: members: %v; of those that joined, clients were served by %q", seed+1, result.Statistics.MemberChanges, joined(run))
		}
	}
}

// Who joins must not found a cluster of its own: two nodes lead one term then.
func TestBootstrap(t *testing.T) {
	testtier.Full(t, "simulates a trial")
	trial := newTrial(t, nemesis.DefaultInterval, sim.World(), "raft:bug=bootstrap", "members:grow", workloads.Register{})
	trial.Nodes = 1 // which cannot split its first vote, and so leads the same term as a node that founds a cluster
	_, result := nodetest.Run(t, trial)
	nodetest.WantAnomaly(t, result, anomaly.ElectionSafety)
}

// A system whose target does not say how nodes join refuses, in a line.
func TestNoMembers(t *testing.T) {
	attack, err := nemesis.Parse("members", 0)
	if err != nil {
		t.Fatal(err)
	}
	target, err := targets.Parse("lww")
	if err != nil {
		t.Fatal(err)
	}
	_, _, err = harness.Run(t.Context(), harness.Trial{Target: target, World: process.World(), Workload: workloads.Register{}, Nemesis: attack, Dir: t.TempDir()})
	if err == nil || !strings.Contains(err.Error(), "target lww does not define Join") {
		t.Errorf("%v", err)
	}
}

// Real systems as processes: all nodes are replaced, while clients go on.
func TestMembersOfProcesses(t *testing.T) {
	testtier.RealTime(t, "replaces nodes in real time")
	t.Parallel()
	attack, err := nemesis.Parse("members:renew", 10*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"raft-redis", "etcd"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if name == "etcd" {
				nodetest.Installed(t, []string{name})
			} else {
				testtier.Nightly(t, "is a second trial of this fault among processes")
			}
			target, err := targets.Parse(name)
			if err != nil {
				t.Fatal(err)
			}
			run, result := nodetest.Run(t, harness.Trial{
				Target: target, World: process.World(), Workload: workloads.Set{}, Nemesis: attack, Nodes: 3, Rate: 60, Timeout: time.Second,
				Quiet: time.Second, Duration: 10 * time.Second, Recovery: 2 * time.Second,
			})
			if len(joined(run)) == 0 {
				t.Errorf("no node joined and served: %+v", result.Statistics.MemberChanges)
			}
			nodetest.WantAsClaimed(t, result)
		})
	}
}
