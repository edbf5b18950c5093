package harness_test

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// A restartWorld is a memoryWorld in which a kill of n1 removes the keys of a store that are lost.
type restartWorld struct {
	memoryCluster
	store *store
	lost  func(key string) bool // may be nil
	kills int
	dying time.Duration // how long a kill takes
}

func (*restartWorld) Name() string                                  { return "memory" }
func (*restartWorld) Supports(context.Context, cluster.Fault) error { return nil }
func (*restartWorld) CodeReached() int                              { return 0 }

func (w *restartWorld) Build(_ context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	w.spec = spec
	return w, nil
}

func (w *restartWorld) Kill(_ context.Context, node cluster.Node) error {
	time.Sleep(w.dying)
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	if node == "n1" {
		w.kills++
		maps.DeleteFunc(w.store.values, func(key string, _ int64) bool { return w.lost != nil && w.lost(key) })
	}
	return nil
}

func (w *restartWorld) SaveDisks(dir string) error {
	return errors.Join(os.Mkdir(dir, 0o700), runfiles.WriteJSON(filepath.Join(dir, "values"), w.store.values))
}

func (w *restartWorld) LoadDisks(dir string) error {
	text, err := os.ReadFile(filepath.Join(dir, "values"))
	return errors.Join(err, json.Unmarshal(text, &w.store.values))
}

// killsAll injects nothing, but claims that it could kill all nodes.
type killsAll struct{ nemesis.Schedule }

func (killsAll) KillsAll(int) bool { return true }

func brief(trial *harness.Trial) {
	trial.Rate, trial.Duration, trial.Concurrency, trial.Timeouts.Recovery = 30, time.Second, 3, 5*time.Second
}

func expectOutcome(t *testing.T, recorded *history.Run, result checker.Result, want checker.Conformance, says string) {
	t.Helper()
	if summary := described(recorded, result); result.AsClaimed != want || !strings.Contains(summary, says) {
		t.Errorf("want %s and %q, got\n%s", want, says, summary)
	}
}

func TestFinalReadsAreRepeatedAfterARestart(t *testing.T) {
	all := func(string) bool { return true }
	oldest := func(key string) bool { return strings.HasPrefix(key, "k0.") }
	for name, c := range map[string]struct {
		lost      func(string) bool
		hangs     bool // n2, once it has been restarted
		change    func(*harness.Trial)
		want      checker.Conformance
		says      string
		untouched bool
	}{
		"durable":         {want: checker.AsClaimed},
		"loses old keys":  {lost: oldest, want: checker.NotAsClaimed, says: "All nodes had been killed and restarted"},
		"a node hangs":    {hangs: true, want: checker.NotAsClaimed, says: "still not serving: n2"},
		"loses all":       {lost: all, want: checker.NotAsClaimed, says: `add Claim: history.Claim{Survives: "nothing"}`},
		"in memory":       {lost: all, change: func(t *harness.Trial) { t.Target.Claim.Survives = history.SurvivesNothing }, want: checker.AsClaimed, untouched: true},
		"loss is allowed": {lost: oldest, change: func(t *harness.Trial) { t.Target.Claim.Allow = []string{"lost commit"} }, want: checker.AsClaimed, untouched: true},
		"no kills":        {lost: oldest, change: func(t *harness.Trial) { t.Nemesis = nemesis.None() }, want: checker.AsClaimed, untouched: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &restartWorld{store: &store{}, lost: c.lost}
				w.store.around = func(ctx context.Context, node, _ string, do func()) error {
					if c.hangs && node == "n2" && w.kills > 0 {
						<-ctx.Done()
						return ctx.Err()
					}
					do()
					return nil
				}
				recorded, result := run(t, w.store, func(trial *harness.Trial) {
					brief(trial)
					trial.World, trial.Nemesis = w, killsAll{}
					if c.change != nil {
						c.change(trial)
					}
				})
				expectOutcome(t, recorded, result, c.want, c.says)
				if (w.kills == 0) != c.untouched {
					t.Errorf("n1 was killed %d times", w.kills)
				}
			})
		})
	}
}

func TestAReplayRepeatsTheRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var first *history.Run
		for range 2 {
			w := &restartWorld{store: &store{}, lost: func(key string) bool { return key == "k0.1" }}
			recorded, result := run(t, w.store, func(trial *harness.Trial) {
				brief(trial)
				trial.World, trial.Nemesis = w, killsAll{}
				if first != nil {
					replay, err := trial.Replay(first.Dir)
					if err != nil {
						t.Fatal(err)
					}
					*trial = replay
				}
			})
			expectOutcome(t, recorded, result, checker.NotAsClaimed, string(anomaly.LostCommit))
			first = recorded
		}
	})
}

func TestAgedDataIsRead(t *testing.T) {
	disks, workload := t.TempDir(), workloads.Register{ReadPercent: -1, CompareAndSetPercent: -1}
	synctest.Test(t, func(t *testing.T) {
		s := &store{}
		trial := harness.Trial{Target: s.target(), World: &restartWorld{store: s}, Workload: workload, Nodes: 2, Concurrency: 2, Dir: t.TempDir()}
		args := caller.Args{Aging: aging.Plan{Disks: disks, Ages: true, Until: 200}}
		*caller.Of(&trial) = args
		if _, _, err := harness.Run(t.Context(), trial); !errors.Is(err, aging.ErrDone) {
			t.Fatal(err)
		}
	})
	early := func(key string) bool { return strings.HasPrefix(key, "old.s2.") }
	for name, c := range map[string]struct {
		hidden func(node cluster.Node, key string) bool
		lost   func(key string) bool // by the restart
		want   checker.Conformance
		says   string
	}{
		"kept":              {want: checker.AsClaimed},
		"one node lacks it": {hidden: func(node cluster.Node, key string) bool { return node == "n2" && early(key) }, want: checker.NotAsClaimed, says: "n2 returned nothing for old.s2."},
		"a restart loses":   {lost: early, want: checker.NotAsClaimed, says: "lost commit: Data that was stored while the cluster was aged is gone"},
		"all is gone":       {hidden: func(_ cluster.Node, key string) bool { return strings.HasPrefix(key, "old.") }, want: checker.NotAsClaimed, says: `Survives: "nothing"`},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &store{}
				args := caller.Args{Aging: aging.Plan{Disks: filepath.Join(disks, "200")}, AgedBy: workload}
				recorded, result := runIn(t.Context(), t, s, func(trial *harness.Trial) {
					*caller.Of(trial) = args
					brief(trial)
					trial.World, trial.Nodes, trial.Age = &restartWorld{store: s, lost: c.lost}, 2, 200
					trial.Target.Open = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
						return hidingClient{&storeClient{s, node}, c.hidden}, nil
					}
				})
				expectOutcome(t, recorded, result, c.want, c.says)
			})
		})
	}
}

// A hidingClient does not find the keys that are hidden at its node.
type hidingClient struct {
	*storeClient
	hidden func(cluster.Node, string) bool // may be nil
}

func (c hidingClient) Read(ctx context.Context, key string) (int64, bool, error) {
	if c.hidden != nil && c.hidden(c.node, key) {
		return 0, false, nil
	}
	return c.storeClient.Read(ctx, key)
}

func TestFinalReadsGoThroughEveryNode(t *testing.T) {
	for _, workload := range []harness.Workload{workloads.Register{}, workloads.Log{}} {
		recorded, _ := runLate(t, workload, delayed(0), func(trial *harness.Trial) {
			trial.Rate, trial.Nodes, trial.Concurrency = 20, 7, 10
		})
		readers := map[string][]cluster.Node{}
		for _, o := range recorded.History.Operations {
			if o.Invoke >= recorded.PhaseBegins(history.Final) && !slices.Contains(readers[o.Key], o.Node) {
				readers[o.Key] = append(readers[o.Key], o.Node)
			}
		}
		if len(readers) == 0 || slices.ContainsFunc(slices.Collect(maps.Values(readers)), func(nodes []cluster.Node) bool { return len(nodes) < 7 }) {
			t.Errorf("%s: the keys were read through %v", workload.Name(), readers)
		}
	}
}

// virtualWorld is a memoryWorld that the harness takes for a simulation.
type virtualWorld struct{ memoryWorld }

func (virtualWorld) Live(ctx context.Context, _ uint64, dir string, do func(context.Context, string, func(func()))) error {
	do(ctx, dir, func(f func()) { f() })
	return nil
}

func TestSlowAntiEntropy(t *testing.T) {
	n2SyncsAt := func(at time.Duration) func(cluster.Node, time.Duration) time.Duration {
		return func(node cluster.Node, written time.Duration) time.Duration {
			if node == "n2" {
				return at
			}
			return written
		}
	}
	for name, c := range map[string]struct {
		world   cluster.World
		visible func(cluster.Node, time.Duration) time.Duration
		want    checker.Conformance
		says    string
		within  time.Duration
	}{
		"simulated":         {virtualWorld{}, n2SyncsAt(4 * time.Minute), checker.AsClaimed, "The system settled", 6 * time.Minute},
		"never syncs":       {virtualWorld{}, n2SyncsAt(history.Never), checker.NotAsClaimed, "raise --settle-timeout", 6 * time.Minute},
		"lost by all nodes": {virtualWorld{}, dropsTheLastSecond, checker.NotAsClaimed, "without any fault", 15 * time.Second},
		"real time":         {memoryWorld{}, n2SyncsAt(time.Minute), checker.NotAsClaimed, "reached its limit 10.0", 15 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			recorded, result := runLate(t, workloads.Set{}, c.visible, func(trial *harness.Trial) {
				trial.World, trial.Rate, trial.Target.Claim = c.world, 20, history.Claim{CAP: "AP", Guarantees: []string{history.Converges}}
			})
			expectOutcome(t, recorded, result, c.want, c.says)
			if took := recorded.PhaseBegins(history.Done); took > c.within {
				t.Errorf("the trial took %v", took)
			}
		})
	}
}

func TestUpdatesThatAllNodesShowLate(t *testing.T) {
	for late, want := range map[time.Duration]checker.Conformance{time.Minute: checker.AsClaimed, time.Hour: checker.NotAsClaimed} {
		recorded, result := runLate(t, workloads.Set{}, delayed(late), func(trial *harness.Trial) {
			trial.World, trial.Rate, trial.Target.Claim.Expect = virtualWorld{}, 20, []string{"stale read"}
		})
		if result.AsClaimed != want || recorded.PhaseBegins(history.Done) > 2*time.Minute {
			t.Error(harness.Summary(recorded, result))
		}
	}
}

func TestANodeThatStopsServing(t *testing.T) {
	notLeader := errors.New("not the leader")
	for name, c := range map[string]struct {
		serves func(node cluster.Node, late bool) bool
		err    error // nil if requests hang
		want   checker.Conformance
		says   string
	}{
		"deadlocks":       {func(n cluster.Node, late bool) bool { return n != "n2" || !late }, nil, checker.NotAsClaimed, "n2 did not recover"},
		"closes its port": {func(n cluster.Node, late bool) bool { return n != "n2" || !late }, harness.Definite(errors.New("connection refused")), checker.NotAsClaimed, "n2 did not recover"},
		"refuses":         {func(n cluster.Node, late bool) bool { return n != "n2" || !late }, harness.Definite(notLeader), checker.Undecided, "n2 served no requests"},
		"never served":    {func(n cluster.Node, _ bool) bool { return n != "n2" }, nil, checker.Undecided, "n2 served no requests"},
		"former leader":   {func(n cluster.Node, late bool) bool { return n == "n1" && !late || n == "n2" && late }, notLeader, checker.Undecided, "leader-only"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, began := &store{}, time.Now()
				s.around = func(ctx context.Context, node, _ string, do func()) error {
					if c.serves(node, time.Since(began) > 1500*time.Millisecond) {
						do()
						return nil
					} else if c.err == nil {
						<-ctx.Done()
						return ctx.Err()
					}
					return c.err
				}
				recorded, result := run(t, s, brief)
				expectOutcome(t, recorded, result, c.want, c.says)
			})
		})
	}
}

// A oneConnection client never connects again after its node was killed.
type oneConnection struct {
	*storeClient
	world *restartWorld
	kills int
}

func (c oneConnection) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	if c.world.kills != c.kills {
		return 0, false, harness.Definite(errors.New("connection closed"))
	}
	return c.storeClient.Read(ctx, key)
}

func TestClientsAreReplacedAfterTheRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &restartWorld{store: &store{}}
		recorded, result := run(t, w.store, func(trial *harness.Trial) {
			brief(trial)
			trial.World, trial.Nemesis = w, killsAll{}
			trial.Target.Open = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
				return oneConnection{&storeClient{w.store, node}, w, w.kills}, nil
			}
		})
		expectOutcome(t, recorded, result, checker.AsClaimed, "")
		if w.kills == 0 {
			t.Error("the nodes were not restarted")
		}
	})
}

func TestARequestThatIsDroppedAfterTheRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &restartWorld{store: &store{}, dying: time.Millisecond}
		serves := sync.OnceValue(func() time.Time { return time.Now().Add(time.Second) })
		w.store.around = func(ctx context.Context, _, _ string, do func()) error {
			if w.kills > 0 && time.Now().Before(serves()) {
				<-ctx.Done()
				return ctx.Err()
			}
			do()
			return nil
		}
		recorded, result := run(t, w.store, func(trial *harness.Trial) {
			brief(trial)
			trial.World, trial.Nemesis, trial.Timeout, trial.Timeouts.Recovery = w, killsAll{}, 5*time.Minute, 0
		})
		expectOutcome(t, recorded, result, checker.AsClaimed, "")
		if w.kills == 0 {
			t.Error("the nodes were not restarted")
		}
	})
}
