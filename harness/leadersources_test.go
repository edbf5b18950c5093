package harness_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
)

// A loggingClient writes a line to the log of each new primary, as the node itself would.
type loggingClient struct {
	primaryClient
	log func()
}

func (c loggingClient) Read(ctx context.Context, key string) (int64, bool, error) {
	c.log()
	return c.primaryClient.Read(ctx, key)
}

// Split brain after a slow failover is found however the target names its leader.
func TestEverySourceOfLeadersPacesTheSchedule(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for name, source := range map[string]func(*primarySystem, *harness.Trial){
		"leaderships": func(s *primarySystem, trial *harness.Trial) {
			trial.Target.Leaderships = func(context.Context, cluster.Cluster) (claims []harness.Leadership, _ error) {
				s.update(func() { claims = []harness.Leadership{{Node: s.primary, Shard: "data"}} })
				return claims, nil
			}
		},
		"probe": func(s *primarySystem, trial *harness.Trial) {
			trial.Target.Probe.Read = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (state harness.NodeState, _ error) {
				s.update(func() { state.Leader = s.primary == node })
				return state, nil
			}
		},
		"log": func(s *primarySystem, trial *harness.Trial) {
			logged, term := "", 0
			log := func() {
				if s.primary != logged {
					logged, term = s.primary, term+1
					appendLine(t, filepath.Join(trial.Dir, history.LogsDir, logged, "stderr.log"), fmt.Sprint("won term ", term))
				}
			}
			trial.Target.Elected = regexp.MustCompile(`won term (\d+)`)
			trial.Target.Open = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
				return loggingClient{primaryClient{s, node}, func() { s.update(log) }}, nil
			}
		},
	} {
		system := &primarySystem{detection: 4 * time.Second, unsafe: true}
		recorded, result := runPrimary(t, system, func(trial *harness.Trial) {
			trial.Target.Leader, trial.Nemesis = nil, nemesis.Partitions("leader")
			source(system, trial)
		})
		if failovers := eventsOf(recorded, history.Failover); result.LostCommits.Certain == 0 || len(failovers) == 0 || failovers[0].Leader != "n2" {
			t.Errorf("%s: failovers %v\n%s", name, failovers, harness.Summary(recorded, result))
		}
	}
}

// The system reports no terms, and a deposed primary says that it leads until its successor is gone too.
func TestLeaderFaultsSpareADeposedLeader(t *testing.T) {
	s := &primarySystem{detection: 300 * time.Millisecond}
	recorded, _ := runPrimary(t, s, func(trial *harness.Trial) {
		var deposed, last cluster.Node
		trial.Target.Leader, trial.Nemesis = nil, nemesis.Partitions("leader")
		trial.Target.Leaderships = func(context.Context, cluster.Cluster) (claims []harness.Leadership, _ error) {
			s.update(func() {
				if s.primary != last {
					deposed, last = last, s.primary
				}
				if !s.away.IsZero() {
					deposed = ""
				}
				claims = []harness.Leadership{{Node: deposed}, {Node: s.primary}}
			})
			return claims, nil
		}
	})
	faults := eventsOf(recorded, history.Inject)
	if len(faults) < 4 {
		t.Fatalf("only %d faults", len(faults))
	}
	for i, fault := range faults {
		if want := []cluster.Node{"n1", "n2"}[i%2]; fault.Leader != want {
			t.Errorf("fault %d was aimed at %s, but %s led", fault.Fault, fault.Leader, want)
		}
	}
}

func appendLine(t *testing.T, path, line string) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Error(err)
	}
	before, _ := os.ReadFile(path) // it may not exist yet
	if err := os.WriteFile(path, append(before, line+"\n"...), 0o644); err != nil {
		t.Error(err)
	}
}

func TestProbeWithoutALeaderIsNoSource(t *testing.T) {
	recorded, _ := runPrimary(t, &primarySystem{detection: time.Second}, func(trial *harness.Trial) {
		trial.Target.Leader = nil
		trial.Target.Probe.Read = func(context.Context, cluster.Cluster, cluster.Node) (harness.NodeState, error) {
			return harness.NodeState{Term: 1}, nil
		}
	})
	if skips, injections := eventsOf(recorded, history.Skip), eventsOf(recorded, history.Inject); len(skips) > 0 || !injections[0].NoLeader {
		t.Errorf("skipped %v, and first injected %+v", skips, injections[0])
	}
}

func TestResultSaysWhatFailoverWasNotTested(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*harness.Trial)
		caveat string
		phase  time.Duration
		fails  bool
	}{
		"fixed duration": {func(trial *harness.Trial) { trial.Duration = 10 * time.Second }, "with the fixed timing, no fault on the leader lasted until a failover", 10 * time.Second, false},
		"limit reached":  {func(trial *harness.Trial) { trial.Timeouts.Failover = 5 * time.Second }, "removed the leader without causing a failover", 30 * time.Second, true},
		"declared":       {func(trial *harness.Trial) { trial.Target.NoFailover = true }, "", 20 * time.Second, false},
		"no knowledge":   {func(trial *harness.Trial) { trial.Target.Leader = nil }, "", 65 * time.Second, true},
	} {
		recorded, result := runPrimary(t, &primarySystem{}, c.change)
		ofFailover := func(caveat counts.Untested) bool { return strings.Contains(caveat.Text, "failover") }
		caveats := counts.NotTested(xslices.Filter(result.NotTested, ofFailover)).String()
		if (result.AsClaimed != checker.AsClaimed) != c.fails || !strings.Contains(caveats, c.caveat) || (caveats == "") != (c.caveat == "") || (faultsPhase(recorded)-c.phase).Abs() > 3*time.Second {
			t.Errorf("%s: the faults took %v, with caveats %q\n%s", name, faultsPhase(recorded), caveats, harness.Summary(recorded, result))
		}
	}
}

func TestWaitsAddFewOperations(t *testing.T) {
	testtier.Full(t, "writes a long log or history")
	count := func(noFailover bool) int {
		_, result := runPrimary(t, &primarySystem{unsafe: true}, func(trial *harness.Trial) {
			trial.Nemesis, trial.Concurrency, trial.Rate = nemesis.Partitions("leader"), 12, 600
			trial.Target.NoFailover, trial.Timeouts.Failover = noFailover, 5*time.Minute
		})
		return result.Statistics.Operations
	}
	if planned, waiting := count(true), count(false); waiting > planned*5/2 {
		t.Errorf("a wait of 5 minutes took the run from %d operations to %d", planned, waiting)
	}
}

// A redirectingClient sends every request to the primary, and says so.
type redirectingClient struct{ primaryClient }

func (c redirectingClient) Write(ctx context.Context, key string, value int64) error {
	c.system.update(func() { harness.ServedBy(ctx, c.system.primary) })
	return c.primaryClient.Write(ctx, key, value)
}

func TestServedByIsRecorded(t *testing.T) {
	system := &primarySystem{unsafe: true}
	recorded, result := runPrimary(t, system, func(trial *harness.Trial) {
		trial.Nemesis, trial.Target.NoFailover = nemesis.Partitions("leader"), true
		trial.Target.Open = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
			return redirectingClient{primaryClient{system, node}}, nil
		}
	})
	for _, o := range recorded.History.Operations {
		if want := o.Kind == history.Write && o.Node != "n1"; (o.ServedBy == "n1") != want || !want && o.ServedBy != "" {
			t.Fatalf("recorded %+v", o)
		}
	}
	// One client in three is on the isolated primary, and the others' writes are redirected there.
	if s := result.Statistics; s.Minority.Operations < s.Majority.Operations {
		t.Errorf("%d operations on the minority side and %d on the majority side", s.Minority.Operations, s.Majority.Operations)
	}
}

// However the faults overlap, a correct system with a slow failover gets a verdict.
func TestOverlappingFaultsReachAFailover(t *testing.T) {
	testtier.Full(t, "simulates slow failovers")
	for seed := range uint64(25) {
		recorded, result := runPrimary(t, &primarySystem{detection: 6 * time.Second}, func(trial *harness.Trial) {
			schedule := nemesis.Combine(nemesis.Kills(), nemesis.Partitions())
			schedule.Overlap = true
			trial.Nodes, trial.Nemesis, trial.Seed = 5, schedule, seed+1
		})
		if result.AsClaimed != checker.AsClaimed {
			t.Errorf("seed %d: %s", seed+1, harness.Summary(recorded, result))
		}
	}
}
