package targets_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/speed"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/targets/raft"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestMain(m *testing.M) {
	targets.Main()
	speed.Up()
	os.Exit(m.Run())
}

func parse(t testing.TB, name string) harness.Target {
	t.Helper()
	target, err := targets.Parse(name)
	if err != nil {
		t.Fatal(err)
	}
	return target
}

// newTrial returns a trial of about fifteen seconds, with a fault in each interval.
func newTrial(t testing.TB, interval time.Duration, world cluster.World, target, faults string, workload harness.Workload) harness.Trial {
	t.Helper()
	system := parse(t, target)
	attack, err := nemesis.Parse(faults, interval)
	if err != nil {
		t.Fatal(err)
	}
	trial := harness.Trial{
		Target: system, World: world, Workload: workload, Nemesis: attack, Nodes: 5, Rate: 200,
		Quiet: time.Second, Duration: 10 * time.Second, Recovery: 2 * time.Second, Timeout: time.Second,
	}
	if programs[system.Name] != nil { // servers that take seconds to start
		trial.Nodes = 3
	}
	return trial
}

// tryIn runs a newTrial with the default interval.
func tryIn(t testing.TB, world cluster.World, target, faults string, workload harness.Workload) (*history.Run, checker.Result) {
	t.Helper()
	return nodetest.Run(t, newTrial(t, nemesis.DefaultInterval, world, target, faults, workload))
}

// trySound is tryIn for a target on hashicorp/raft that is to pass. In real time, a busy machine can set off two of the
// library's bugs, so the trial avoids them: the race of its fast path for heartbeats, and the livelock after a
// snapshot that TestLibraryRepeatsSnapshot shows. In virtual time, the seed decides.
func trySound(t testing.TB, world cluster.World, target, faults string, workload harness.Workload) checker.Result {
	t.Helper()
	var settings map[string]string
	if world != virtual {
		settings = map[string]string{"trailing_logs": "10240"} // so that followers catch up from the log
		if target == "raft" {
			target = safeRaft
		}
	}
	trial := newTrial(t, nemesis.DefaultInterval, world, target, faults, workload)
	trial.Settings = settings
	_, result := nodetest.Run(t, trial)
	return result
}

// What differs from another trial by its workload or a bug alone is tried in virtual time, where
// it takes a second.
var processes, virtual = process.World(), sim.World()

// Who names an image gets no other, neither the usual one nor a program in PATH.
func TestImage(t *testing.T) {
	for _, name := range []string{"redis", "etcd", "zookeeper"} {
		for image, options := range map[string]string{"": "", "elsewhere/it:2": ":image=elsewhere/it:2", "redis:7": ":image=redis:7"} {
			target, err := targets.Parse(name + options)
			if err != nil {
				t.Fatal(err)
			}
			container := target.Program(cluster.Place{Node: "n1", Peers: map[cluster.Node]string{"n1": ""}, Public: map[cluster.Node]map[string]string{"n1": {}}}).Container
			if container.Only != (image != "") || image != "" && (container.Image != image || container.Equivalent != "") {
				t.Errorf("%s runs %q, only that: %t", target, container.Image, container.Only)
			}
		}
	}
}

// What is wrong with the nodes' logs shows there while clients see nothing of it.
func TestBrokenLogs(t *testing.T) {
	t.Parallel()
	for bug, broken := range map[raft.Bug]anomaly.Name{
		raft.KeepTail: anomaly.LogMatching,
		raft.Rewrite:  anomaly.LeaderAppendOnly,
		raft.Boast:    anomaly.LeaderCompleteness,
	} {
		t.Run(string(bug), func(t *testing.T) {
			t.Parallel()
			if bug == raft.KeepTail && ranPatched(t) {
				return
			}
			trial := harness.Trial{
				Target: raft.Target(raft.Options{Bug: bug}), World: virtual, Workload: overwrites,
				Quiet: 200 * time.Millisecond, Rate: 200, Duration: time.Second, Recovery: 2 * time.Second,
			}
			switch bug {
			case raft.KeepTail: // Every client writes during the cut, and no snapshot replaces the tail.
				trial.Nemesis, trial.Rate, trial.Settings = lostTail{}, 600, map[string]string{"snapshot_interval": "1h"}
			case raft.Boast:
				trial = centreLaggard(t, trial)
			}
			_, result := nodetest.Run(t, trial)
			inLogs := slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool { return v.Anomaly == broken && v.Part == checker.LogsPart })
			if !inLogs || result.Parts[0].Verdict == checker.Invalid {
				t.Errorf("%+v, want %s in the logs alone: %v", result.Parts, broken, result.Violations)
			}
		})
	}
}

// A lostTail cuts the leader and one follower off, for less than an election takes, and
// kills the leader. So the follower has entries that are on no majority. It is connected
// again once one of the others leads.
type lostTail struct{}

func (lostTail) Name() string           { return "lost tail" }
func (lostTail) Needs() []cluster.Fault { return []cluster.Fault{cluster.CutFault, cluster.KillFault} }
func (lostTail) Possible(context.Context, cluster.World, []cluster.Node, map[cluster.Node]string) error {
	return nil
}

func (lostTail) Play(ctx context.Context, stage harness.Stage) error {
	ctx = context.WithoutCancel(ctx)
	leader, err := stage.Leader(ctx)
	if err != nil {
		return err
	}
	others := slices.DeleteFunc(slices.Clone(stage.Cluster.Nodes()), func(n cluster.Node) bool { return n == leader })
	var links []cluster.Link
	for _, far := range others[1:] {
		for _, near := range []cluster.Node{leader, others[0]} {
			link := cluster.Link{From: near, To: far}
			links = append(links, link, link.Opposite())
		}
	}
	err = stage.Cluster.SetLinks(ctx, links, cluster.Condition{Cut: cluster.Reset})
	last(ctx, 150*time.Millisecond)
	err = errors.Join(err, stage.Cluster.Kill(ctx, leader))
	// No longer than the election takes, or the follower would get a snapshot instead of entries.
	for range 1000 {
		if next, err := stage.Leader(ctx); err == nil && slices.Contains(others[1:], next) {
			break
		}
		last(ctx, 10*time.Millisecond)
	}
	return errors.Join(err, stage.Cluster.SetLinks(ctx, links, cluster.Condition{}), stage.Cluster.Start(ctx, leader))
}

// last returns after that time, or when ctx ends.
func last(ctx context.Context, long time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, long)
	defer cancel()
	<-ctx.Done()
}

// The same faults find nothing where nothing is wrong.
func TestNoFalseAlarm(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		world          cluster.World
		target, faults string
		workload       harness.Workload
	}{
		{processes, "raft", "partition,kill,pause", workloads.Register{}},
		{processes, "raft", "partition,kill:all,pause", workloads.Set{}},
		{processes, "raft", "latency,slow,partition,overlap", workloads.Register{}},
		{processes, "raft:reads=lease", "partition,kill,pause", workloads.Register{}}, // clocks alone can break it
		{processes, "raft-redis", "partition,kill,pause", workloads.Queue{}},
		{virtual, "raft", "partition,kill:all", workloads.Set{}},
		{virtual, "raft:reads=lease", "partition,kill", workloads.Register{}},
		{virtual, "raft", "partition,kill", workloads.Queue{}},
		{virtual, "raft", "partition,kill", &workloads.Lock{}},
		{virtual, "raft", "partition,kill", workloads.Counter{}},
		{virtual, "raft", "partition,kill", workloads.Bank{}},
		{virtual, "raft", "partition,kill", workloads.IDs{}},
		{virtual, "raft", "partition,kill", workloads.Log{}},
	} {
		t.Run(fmt.Sprintf("%s %s %s", c.target, c.workload.Name(), c.faults), func(t *testing.T) {
			t.Parallel()
			if c.world != processes && ranPatched(t) {
				return
			}
			if c.world == processes {
				if c.target != "raft" || c.workload.Name() != "register" {
					testtier.Nightly(t, "is a second trial of these faults among processes")
				}
				testtier.RealTime(t, "injects faults in real time")
			}
			nodetest.WantAsClaimed(t, trySound(t, c.world, c.target, c.faults, c.workload))
		})
	}
}
