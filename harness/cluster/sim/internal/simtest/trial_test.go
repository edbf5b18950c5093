// Package simtest runs the built-in targets in simulation. Nothing imports it, so users do not
// download what those targets need.
package simtest

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worlds"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/async"
	"github.com/rashomon-io/rashomon/targets/lww"
	"github.com/rashomon-io/rashomon/targets/paxos"
	"github.com/rashomon-io/rashomon/targets/raft"
	"github.com/rashomon-io/rashomon/targets/threepc"
	"github.com/rashomon-io/rashomon/targets/twopc"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestTrialPasses(t *testing.T) {
	run, result, err := harness.Run(t.Context(), harness.Trial{
		Target: paxos.Target(paxos.Options{}), World: sim.World(), Workload: workloads.Register{}, Nemesis: nemesis.Combine(nemesis.Partitions(), nemesis.Kills()),
		Duration: 5 * time.Second, Rate: 100, Seed: 1, Dir: filepath.Join(t.TempDir(), "run"),
	})
	if err != nil {
		t.Fatal(err)
	}
	if result.AsClaimed != checker.AsClaimed {
		t.Error(harness.Summary(run, result))
	}
}

// A panic of a node ends the whole process, which tells that it was a node's. What was recorded
// until then stays.
func TestPanic(t *testing.T) {
	const variable = "RASHOMON_TEST_PANIC"
	if dir := os.Getenv(variable); dir != "" {
		panickingTrial(t, dir)
		return
	}
	dir := filepath.Join(t.TempDir(), "run")
	again := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestPanic$")
	again.Env = append(os.Environ(), variable+"="+dir)
	said, err := again.CombinedOutput()
	if err == nil || !strings.Contains(string(said), "panic: out of luck") || !strings.Contains(string(said), "{"+worlds.NodeLabel+": n") {
		t.Errorf("error %v; it said:\n%s", err, said)
	}
	run, err := history.ReadRun(dir)
	if err != nil || len(run.History.Operations) < 100 || run.History.Torn == "" {
		t.Errorf("%d operations are left, torn: %q; %v", len(run.History.Operations), run.History.Torn, err)
	}
}

func panickingTrial(t *testing.T, dir string) {
	target := paxos.Target(paxos.Options{})
	program := target.Program
	target.Program = func(place cluster.Place) cluster.Program {
		p := program(place)
		run := p.Run
		p.Run = func(ctx context.Context, e cluster.Env) error {
			go func() {
				time.Sleep(2 * time.Second)
				panic("out of luck")
			}()
			return run(ctx, e)
		}
		return p
	}
	_, _, err := harness.Run(t.Context(), harness.Trial{Target: target, World: sim.World(), Workload: workloads.Register{}, Nodes: 3, Dir: dir})
	t.Log(err)
}

// The leader that slept answers from what it knew; and no system that is right is thought wrong.
func TestPauseInTrials(t *testing.T) {
	testtier.NeedsPatchedRuntime(t, sim.World().Supports(t.Context(), cluster.PauseFault))
	faults, err := nemesis.Parse("pause,pause:leader", time.Second)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		target   harness.Target
		workload harness.Workload
		want     checker.Verdict
	}{
		{raft.Target(raft.Options{}), workloads.Register{}, checker.Valid},
		{raft.Target(raft.Options{Reads: raft.Local}), workloads.Register{}, checker.Invalid},
		{paxos.Target(paxos.Options{}), workloads.Register{}, checker.Valid},
		{async.Target(), workloads.Register{}, checker.Invalid},
		{lww.Target(), workloads.Register{}, checker.Invalid},
		{twopc.Target(twopc.Options{}), workloads.AtomicCommit{}, checker.Valid},
		{threepc.Target(threepc.Options{}), workloads.AtomicCommit{}, checker.Valid},
	} {
		t.Run(c.target.String(), func(t *testing.T) {
			_, result, err := harness.Run(t.Context(), harness.Trial{
				Target: c.target, World: sim.World(), Workload: c.workload, Nemesis: faults,
				Concurrency: 40, // so that a paused leader has reads waiting that began after its successor's writes
				Rate:        150, Recovery: 3 * time.Second, Seed: 1, Dir: filepath.Join(t.TempDir(), "run"),
			})
			runtime.GC() // there is none in a trial
			if err != nil || result.Verdict != c.want || result.AsClaimed != checker.AsClaimed {
				t.Errorf("%s, as claimed: %v, %v, %v", result.Verdict, result.AsClaimed, result.Reason, err)
			}
		})
	}
}
