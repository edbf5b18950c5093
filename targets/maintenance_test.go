package targets_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/describe/scenario"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// safeRaft avoids hashicorp/raft's issue 695. The tests avoid its issue 696 by not overlapping transfers with outages.
const safeRaft = "raft:heartbeats=queued"

// wantReach checks the coverage of the families.
func wantReach(t *testing.T, result checker.Result, want counts.Reach, families ...string) {
	t.Helper()
	for _, family := range families {
		if !slices.ContainsFunc(result.Coverage, func(row counts.Coverage) bool { return row.Name == family && row.Reach == want }) {
			t.Errorf("the coverage is %+v, want %s: %s", result.Coverage, family, want)
		}
	}
}

func injections(run *history.Run) []history.Event {
	return slices.DeleteFunc(slices.Clone(run.Events), func(e history.Event) bool { return e.Type != history.Inject })
}

func TestRaftSurvivesMaintenance(t *testing.T) {
	t.Parallel()
	for name, world := range map[string]func(*testing.T) cluster.World{
		"sim":     func(*testing.T) cluster.World { return virtual },
		"process": func(t *testing.T) cluster.World { testtier.RealTime(t, "runs in real time"); return processes },
		"docker": func(t *testing.T) cluster.World {
			testtier.Nightly(t, "repeats the trials in containers")
			return inContainers(t)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if name == "sim" && ranPatched(t) {
				return
			}
			// A transfer to a node that has just been restarted may time out, so transfers have their own trial.
			for _, faults := range []string{"stop,snapshot", "transfer"} {
				_, result := tryIn(t, world(t), safeRaft, faults, workloads.Set{})
				nodetest.WantAsClaimed(t, result)
				wantReach(t, result, counts.Reached, strings.Split(faults, ",")...)
			}
		})
	}
}

func TestEtcdSurvivesMaintenance(t *testing.T) {
	testtier.RealTime(t, "runs etcd in real time")
	nodetest.Installed(t, programs["etcd"])
	t.Parallel()
	trial := newTrial(t, 0, processes, "etcd:timeouts=default", "none", workloads.Register{})
	trial.Rate, trial.Duration, trial.Timeouts.Leader = 100, 0, 10*time.Second
	// A random schedule has no time for every family on a busy machine. Each step waits for the one before.
	_, result := nodetest.Run(t, beside(t, trial, func(r *scenario.Run) {
		for _, fault := range []string{"transfer:follower", "compact:leader", "defrag:leader", "transfer:follower", "stop:one"} {
			r.Leader()
			r.Inject(fault)
			r.Heal()
		}
	}))
	nodetest.WantAsClaimed(t, result)
	wantReach(t, result, counts.Reached, "stop", "transfer", "compact", "defrag")
}

func TestRaftMaintenanceBugs(t *testing.T) {
	testtier.Full(t, "simulates long trials")
	t.Parallel()
	for bug, fault := range map[string]string{"lossy-stop": "stop:all", "lossy-transfer": "transfer"} {
		t.Run(bug, func(t *testing.T) {
			t.Parallel()
			if ranPatched(t) {
				return
			}
			trial := newTrial(t, time.Second, virtual, safeRaft+",bug="+bug, fault+",latency:all:delay=20ms:for=always", workloads.Set{})
			run, result := nodetest.Run(t, trial)
			nodetest.WantAnomaly(t, result, anomaly.LostCommit)

			var err error
			if trial.Nemesis, err = nemesis.Replay(run.Events); err != nil {
				t.Fatal(err)
			}
			_, result = nodetest.Run(t, trial)
			nodetest.WantAnomaly(t, result, anomaly.LostCommit)

			_, result = tryIn(t, virtual, safeRaft+",bug="+bug, "kill:all,kill:leader", workloads.Set{})
			nodetest.WantAsClaimed(t, result)
		})
	}
}

func TestRollingRestart(t *testing.T) {
	t.Parallel()
	if ranPatched(t) {
		return
	}
	trial := newTrial(t, 0, virtual, safeRaft, "none", workloads.Register{})
	rolling, err := nemesis.Parse("stop:rolling", 0)
	if err != nil {
		t.Fatal(err)
	}
	trial.Nemesis = nemesis.Script{{Fault: rolling.(nemesis.Schedule), At: time.Second, For: time.Second}}
	run, result := nodetest.Run(t, trial)
	nodetest.WantAsClaimed(t, result)
	var stopped []cluster.Node
	var restarted history.Event
	for _, e := range run.Events {
		if e.Type == history.Heal {
			restarted = e
		}
		if e.Type != history.Inject {
			continue
		}
		if len(stopped) > 0 && (restarted.Nodes[0] != stopped[len(stopped)-1] || !answeredBetween(run, restarted.Nodes[0], restarted.Time, e.Time)) {
			t.Errorf("%s was stopped before %s served again", e.Nodes, stopped[len(stopped)-1])
		}
		stopped = append(stopped, e.Nodes...)
	}
	slices.Sort(stopped)
	if !slices.Equal(stopped, cluster.Names(5)) {
		t.Errorf("the stopped nodes are %q, want each one once", stopped)
	}
}

func answeredBetween(run *history.Run, node cluster.Node, from, to time.Duration) bool {
	for o := range run.History.Each() {
		if o.Node == node && o.Invoke >= from && o.Complete <= to && o.Answered() {
			return true
		}
	}
	return false
}

// A memorySet is a system whose clients share one set, and whose nodes only wait to be stopped.
type memorySet struct {
	mu       sync.Mutex
	elements []int64
}

func (s *memorySet) Add(_ context.Context, element int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.elements = append(s.elements, element)
	return nil
}

func (s *memorySet) Elements(context.Context) ([]int64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.elements), nil
}

func (s *memorySet) Close() error { return nil }

// dropFirst is an operation that loses an element.
func (s *memorySet) dropFirst(context.Context, cluster.Cluster, cluster.Node) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.elements = s.elements[1:]
	return nil
}

// trial returns a trial whose nodes call shutDown when their context ends.
func (s *memorySet) trial(t *testing.T, faults string, shutDown func(cluster.Env)) harness.Trial {
	trial := newTrial(t, time.Second, virtual, "lww", faults, workloads.Set{})
	trial.Nodes, trial.Rate, trial.Duration = 3, 50, 3*time.Second
	trial.Target = harness.Target{
		Name: "memory", NoFailover: true,
		Open: func(context.Context, cluster.Cluster, cluster.Node) (harness.Client, error) { return s, nil },
		Program: func(cluster.Place) cluster.Program {
			return cluster.Program{Run: func(ctx context.Context, e cluster.Env) error {
				<-ctx.Done()
				shutDown(e)
				return nil
			}}
		},
	}
	return trial
}

func exitAtOnce(cluster.Env) {}

func TestOperations(t *testing.T) {
	testtier.Full(t, "simulates trials")
	t.Parallel()
	type operation = func(context.Context, cluster.Cluster, cluster.Node) error
	for family, define := range map[string]func(operation) harness.Maintenance{
		"snapshot": func(do operation) harness.Maintenance { return harness.Maintenance{Snapshot: do} },
		"compact":  func(do operation) harness.Maintenance { return harness.Maintenance{Compact: do} },
		"defrag":   func(do operation) harness.Maintenance { return harness.Maintenance{Defrag: do} },
		"admin":    func(do operation) harness.Maintenance { return harness.Maintenance{Admin: do} },
	} {
		t.Run(family, func(t *testing.T) {
			t.Parallel()
			try := func(s *memorySet, do operation) checker.Result {
				trial := s.trial(t, "kill:one,"+family, exitAtOnce)
				trial.Target.Maintenance = define(do)
				if err := trial.Supports(t.Context(), cluster.Fault(family)); (err == nil) != (do != nil) {
					t.Errorf("Supports returned %v", err)
				}
				_, result := nodetest.Run(t, trial)
				return result
			}
			lossy := new(memorySet)
			nodetest.WantAnomaly(t, try(lossy, lossy.dropFirst), anomaly.LostCommit)

			result := try(new(memorySet), func(context.Context, cluster.Cluster, cluster.Node) error { return nil })
			nodetest.WantAsClaimed(t, result)
			wantReach(t, result, counts.Reached, family)

			result = try(new(memorySet), func(context.Context, cluster.Cluster, cluster.Node) error { return errors.New("no such endpoint") })
			if !strings.Contains(result.Vacuous, "no such endpoint") {
				t.Errorf("an operation that always fails gave %s (%s)", result.Judgement(), result.Why())
			}
			result = try(new(memorySet), nil)
			if !strings.Contains(result.Vacuous, "has no "+family+" operation") {
				t.Errorf("a missing operation gave %s (%s)", result.Judgement(), result.Why())
			}
		})
	}
}

func TestPanicDuringShutdownIsFound(t *testing.T) {
	t.Parallel()
	_, result := nodetest.Run(t, new(memorySet).trial(t, "stop", func(e cluster.Env) { fmt.Fprintln(e.Log, "panic: close of closed channel") }))
	if !nodetest.Shows(result, anomaly.LogPattern) || nodetest.Shows(result, anomaly.NodeCrashed) {
		t.Errorf("got the violations %v, want only a log pattern", result.Violations)
	}
}

func TestSlowShutdownIsKilled(t *testing.T) {
	t.Parallel()
	run, result := nodetest.Run(t, new(memorySet).trial(t, "stop:n1", func(cluster.Env) { time.Sleep(15 * time.Second) }))
	nodetest.WantAsClaimed(t, result)
	wantReach(t, result, counts.NoEffect, "stop")
	if e := injections(run)[0]; e.Took != 10*time.Second || !strings.Contains(e.Detail, "killed") {
		t.Errorf("got the event %+v, want a kill after 10 s", e)
	}
}

// Custom families with these names predate the built-in ones.
func TestCustomFamilyReplacesMaintenance(t *testing.T) {
	t.Parallel()
	s := new(memorySet)
	trial := s.trial(t, "none", exitAtOnce)
	trial.Target.Faults = []harness.Fault{{Family: history.Family{Name: "stop"}, Inject: s.dropFirst}}
	trial.Nemesis = nemesis.With(nemesis.FamiliesOf(trial.Target)...)
	run, result := nodetest.Run(t, trial)
	nodetest.WantAnomaly(t, result, anomaly.LostCommit)
	if family := injections(run)[0].Of(); family.Ends {
		t.Errorf("the custom family is described as %+v", family)
	}
}
