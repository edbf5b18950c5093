package targets_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/describe/scenario"
	"github.com/rashomon-io/rashomon/internal/worlds"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// Nodes are replaced one by one until all run the other version, and back; and what is wrong
// with that version shows, though none began with it.
func TestUpgrade(t *testing.T) {
	if ranPatched(t) {
		return
	}
	upgraded := func(to string) (*history.Run, checker.Result) {
		raft, err := targets.Parse("raft")
		if err != nil {
			t.Fatal(err)
		}
		other, err := targets.Parse(to)
		if err != nil {
			t.Fatal(err)
		}
		raft.Upgrade = &harness.Upgrade{From: "raft", To: to, Program: other.Program}
		attack, err := nemesis.Parse("upgrade", time.Second)
		if err != nil {
			t.Fatal(err)
		}
		return nodetest.Run(t, harness.Trial{
			Target: raft, World: virtual, Workload: workloads.Register{}, Nemesis: attack, Rate: 120, Quiet: time.Second, Duration: 18 * time.Second, Recovery: time.Second,
		})
	}

	run, result := upgraded("raft")
	if result.AsClaimed != checker.AsClaimed {
		t.Errorf("%s (%s %s): %v", result.Verdict, result.Reason, result.Vacuous, result.Violations)
	}
	var victims []string
	for _, event := range run.Events {
		if event.Type == history.Inject {
			victims = append(victims, event.Nodes...)
		}
	}
	if len(victims) < 11 {
		t.Fatalf("replaced were %q only", victims)
	}
	for round := range slices.Chunk(victims[:10], 5) {
		slices.Sort(round)
		if !slices.Equal(round, run.Manifest.Nodes) {
			t.Errorf("replaced were %q, which are not all", round)
		}
	}

	_, result = upgraded("raft:reads=any")
	nodetest.WantAnomaly(t, result, anomaly.StaleRead)
}

// An elsewhere is the disk of a version that does not look for its data where the other one left them.
type elsewhere struct{ cluster.Disk }

func (e elsewhere) name(name string) string {
	if worlds.IsEvidence(name) { // what was done stays so
		return name
	}
	return "elsewhere-" + name
}

func (e elsewhere) Open(name string, flags int) (cluster.File, error) {
	return e.Disk.Open(e.name(name), flags)
}
func (e elsewhere) Rename(from, to string) error { return e.Disk.Rename(e.name(from), e.name(to)) }
func (e elsewhere) Remove(name string) error     { return e.Disk.Remove(e.name(name)) }

// An upgrade that loses the data of each node, one after the other, loses what was acknowledged if the
// nodes cannot copy it to each other in between.
func TestUpgradeForgets(t *testing.T) {
	raft, err := targets.Parse("raft")
	if err != nil {
		t.Fatal(err)
	}
	raft.Upgrade = &harness.Upgrade{From: "raft", To: "elsewhere", Program: func(place cluster.Place) cluster.Program {
		program := raft.Program(place)
		run := program.Run
		program.Run = func(ctx context.Context, e cluster.Env) error {
			e.Disk = elsewhere{e.Disk}
			return run(ctx, e)
		}
		return program
	}}
	trial := harness.Trial{Target: raft, World: virtual, Workload: workloads.Set{}, Nodes: 3, Rate: 100, Quiet: time.Second, Recovery: 2 * time.Second}
	_, result := nodetest.Run(t, beside(t, trial, func(r *scenario.Run) {
		r.Inject("partition:n1:silent,partition:n2:to=n3:silent")
		for _, node := range r.Nodes() {
			r.Inject("upgrade:" + node + ":for=500ms")
			time.Sleep(time.Second)
		}
	}))
	nodetest.WantAnomaly(t, result, anomaly.LostCommit)
}

// A replay replaces the same nodes in the same order, also if there is no way back in the end.
func TestUpgradeAgain(t *testing.T) {
	if ranPatched(t) {
		return
	}
	target, err := targets.Parse("raft")
	if err != nil {
		t.Fatal(err)
	}
	target.Upgrade = &harness.Upgrade{From: "a", To: "b", Program: target.Program, Final: true}
	attack, err := nemesis.Parse("upgrade", time.Second)
	if err != nil {
		t.Fatal(err)
	}
	replaced := func(attack harness.Nemesis, seed uint64) (nodes []string, events []history.Event) {
		run, _, err := harness.Run(t.Context(), harness.Trial{
			Target: target, World: virtual, Workload: workloads.Register{}, Nemesis: attack, Nodes: 3, Rate: 50, Duration: 10 * time.Second, Seed: seed, Dir: t.TempDir(),
		})
		if err != nil {
			t.Fatal(err)
		}
		for _, event := range run.Events {
			if event.Type == history.Inject {
				nodes = append(nodes, event.Nodes...)
			}
		}
		return nodes, run.Events
	}
	first, events := replaced(attack, 1)
	again, err := nemesis.Replay(events)
	if err != nil {
		t.Fatal(err)
	}
	if second, _ := replaced(again, 2); len(first) != 7 || !slices.Equal(first, second) {
		t.Errorf("replaced were %q, and then %q", first, second)
	}
}
