package harness_test

import (
	"context"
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
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// A lateSystem acknowledges updates at once, and shows each to reads at the time that visible returns.
type lateSystem struct {
	visible func(node cluster.Node, written time.Duration) time.Duration

	began   time.Time
	mu      sync.Mutex
	updates map[string][]lateUpdate
	taken   map[string]int // from each queue
}

type lateUpdate struct {
	value int64
	at    time.Duration
}

type lateClient struct {
	*lateSystem
	node cluster.Node
}

func (c lateClient) put(key string, value int64) (offset int64) {
	time.Sleep(latency)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.updates[key] = append(c.updates[key], lateUpdate{value, time.Since(c.began)})
	return int64(len(c.updates[key]) - 1)
}

// get returns the visible prefix of a key's updates.
func (c lateClient) get(key string) (values []int64) {
	time.Sleep(latency)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, u := range c.updates[key] {
		if c.visible(c.node, u.at) > time.Since(c.began) {
			break
		}
		values = append(values, u.value)
	}
	return values
}

func (lateClient) Close() error                                         { return nil }
func (c lateClient) Add(_ context.Context, v int64) error               { c.put("", v); return nil }
func (c lateClient) Elements(context.Context) ([]int64, error)          { return c.get(""), nil }
func (c lateClient) Increment(_ context.Context, v int64) error         { c.put("", v); return nil }
func (c lateClient) Value(context.Context) (int64, error)               { return int64(len(c.get(""))), nil }
func (c lateClient) Append(_ context.Context, v int64) (int64, error)   { return c.put("", v), nil }
func (c lateClient) Write(_ context.Context, k string, v int64) error   { c.put(k, v); return nil }
func (c lateClient) Enqueue(_ context.Context, q string, v int64) error { c.put(q, v); return nil }

func (c lateClient) Read(_ context.Context, key string) (int64, bool, error) {
	if values := c.get(key); len(values) > 0 {
		return values[len(values)-1], true, nil
	}
	return 0, false, nil
}

func (lateClient) CompareAndSet(context.Context, string, int64, int64) (bool, error) {
	panic("the target lacks compare-and-set")
}

func (c lateClient) Entries(_ context.Context, from int64, most int) (entries []workloads.Entry, _ error) {
	for offset, value := range c.get("") {
		if int64(offset) >= from && len(entries) < most {
			entries = append(entries, workloads.Entry{Offset: int64(offset), Value: value})
		}
	}
	return entries, nil
}

func (c lateClient) Dequeue(_ context.Context, queue string) (int64, bool, error) {
	values := c.get(queue)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.taken[queue] >= len(values) {
		return 0, false, nil
	}
	c.taken[queue]++
	return values[c.taken[queue]-1], true, nil
}

// Transact runs the list-append workload's micro-operations, one at a time.
func (c lateClient) Transact(_ context.Context, transaction []workloads.MicroOp) ([][]int64, error) {
	seen := make([][]int64, len(transaction))
	for i, m := range transaction {
		if m.Does == workloads.AppendTo {
			c.put(m.Key, m.Value)
		} else {
			seen[i] = c.get(m.Key)
		}
	}
	return seen, nil
}

// lateLoad is how long the load of runLate lasts.
const lateLoad = 3 * time.Second

func runLate(t *testing.T, workload harness.Workload, visible func(cluster.Node, time.Duration) time.Duration, change func(*harness.Trial)) (*history.Run, checker.Result) {
	t.Helper()
	return runLateWith(t, caller.Args{}, workload, visible, change)
}

func runLateWith(t *testing.T, args caller.Args, workload harness.Workload, visible func(cluster.Node, time.Duration) time.Duration,
	change func(*harness.Trial),
) (recorded *history.Run, result checker.Result) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &lateSystem{visible: visible, began: time.Now(), updates: map[string][]lateUpdate{}, taken: map[string]int{}}
		recorded, result = runIn(t.Context(), t, &store{}, func(trial *harness.Trial) {
			*caller.Of(trial) = args
			trial.Workload, trial.Rate, trial.Duration = workload, 100, time.Second
			trial.Target.Lacks = []history.Kind{history.CompareAndSet}
			trial.Target.Open = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
				return lateClient{s, node}, nil
			}
			if change != nil {
				change(trial)
			}
		})
	})
	return recorded, result
}

func delayed(by time.Duration) func(cluster.Node, time.Duration) time.Duration {
	return func(_ cluster.Node, written time.Duration) time.Duration { return written + by }
}

func dropsTheLastSecond(_ cluster.Node, written time.Duration) time.Duration {
	if written > lateLoad-time.Second {
		return history.Never
	}
	return written
}

func hasLoss(result checker.Result) bool {
	return result.LostCommits.Certain > 0 || slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool { return v.Anomaly == anomaly.LostCommit })
}

// ownSet is the set workload with kinds that the harness does not know.
func ownSet() harness.Workload {
	names := map[history.Kind]history.Kind{history.Add: "tag", history.ReadAll: "tags"}
	rename := func(g harness.Generator) harness.Generator {
		return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
			o, ok := g.Next(turn)
			o.Kind = names[o.Kind]
			return o, ok
		})
	}
	return renamedSet{rename: rename}
}

type renamedSet struct {
	workloads.Set
	rename func(harness.Generator) harness.Generator
}

func (renamedSet) Kinds() history.Kinds {
	return history.Kinds{"tag": {Updates: true}, "tags": {Reads: true}}
}

func (w renamedSet) Generators(workers []harness.Worker) []harness.Generator {
	all := w.Set.Generators(workers)
	for i := range all {
		all[i] = w.rename(all[i])
	}
	return all
}

func (w renamedSet) Final(worker harness.Worker) harness.Generator {
	return w.rename(w.Set.Final(worker))
}

var setKinds = map[history.Kind]history.Kind{"tag": history.Add, "tags": history.ReadAll}

func (w renamedSet) Bind(client harness.Client) (harness.Invoke, error) {
	invoke, err := w.Set.Bind(client)
	return func(ctx context.Context, o history.Operation) (history.Value, error) {
		o.Kind = setKinds[o.Kind]
		return invoke(ctx, o)
	}, err
}

func (w renamedSet) Check(ctx context.Context, run *history.Run, options checker.Options) checker.Result {
	for i, o := range run.History.Operations {
		run.History.Operations[i].Kind = setKinds[o.Kind]
	}
	return w.Set.Check(ctx, run, options)
}

func TestLateIsNotLost(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for name, workload := range map[string]func() harness.Workload{
		"register": func() harness.Workload { return workloads.Register{} },
		"set":      func() harness.Workload { return workloads.Set{} },
		"counter":  func() harness.Workload { return workloads.Counter{} },
		"log":      func() harness.Workload { return workloads.Log{} },
		"queue":    func() harness.Workload { return workloads.Queue{} },
		"txn":      func() harness.Workload { return &workloads.Transactions{} },
		"custom":   ownSet,
	} {
		t.Run(name, func(t *testing.T) {
			recorded, result := runLate(t, workload(), delayed(0), nil)
			if result.Statistics.Settling != 0 || recorded.PhaseBegins(history.Done) > lateLoad+time.Second/2 {
				t.Errorf("a prompt system was waited for:\n%s", harness.Summary(recorded, result))
			}

			recorded, result = runLate(t, workload(), delayed(2*time.Second), nil)
			summary := described(recorded, result)
			if took := result.Statistics.Settling; hasLoss(result) || took < 1500*time.Millisecond || took > 4*time.Second || !strings.Contains(summary, "The system settled") {
				t.Errorf("updates are 2 s late:\n%s", summary)
			}

			recorded, result = runLate(t, workload(), dropsTheLastSecond, nil)
			final := recorded.PhaseBegins(history.Final)
			if !hasLoss(result) || result.Statistics.Settling >= 0 || (final-lateLoad-10*time.Second).Abs() > time.Second/2 {
				t.Errorf("updates are lost, and the final phase began at %v:\n%s", final, harness.Summary(recorded, result))
			}
			for _, v := range result.Violations {
				if v.Anomaly == anomaly.LostCommit && !slices.ContainsFunc(v.Witness, func(o history.Operation) bool { return o.Invoke >= final }) {
					t.Errorf("no final read is in the witness of: %s", v.Sentence)
				}
			}
		})
	}
}

func TestSettlingGoesOnWhileItImproves(t *testing.T) {
	slowed := func(factor time.Duration) func(cluster.Node, time.Duration) time.Duration {
		return func(_ cluster.Node, written time.Duration) time.Duration { return factor * written }
	}
	recorded, result := runLate(t, workloads.Set{}, slowed(20), nil)
	if hasLoss(result) || result.Statistics.Settling < 50*time.Second {
		t.Errorf("a backlog of a minute:\n%s", harness.Summary(recorded, result))
	}
	recorded, result = runLate(t, workloads.Set{}, slowed(200), func(trial *harness.Trial) { trial.Target.Claim.Expect = []string{"stale read"} })
	if hasLoss(result) || result.AsClaimed != checker.Undecided || !strings.Contains(result.Why(), "still catching up") {
		t.Errorf("a backlog beyond the limit:\n%s", harness.Summary(recorded, result))
	}
}

func TestFailedSeedOfAHuntSettlesBriefly(t *testing.T) {
	const backlog = 40 * time.Second
	for name, c := range map[string]struct {
		hunted  bool
		allowed []string
		timeout time.Duration
		cut     bool
	}{
		"a failed seed":              {hunted: true, cut: true},
		"a failed run":               {},
		"a seed that has not failed": {hunted: true, allowed: []string{"stale read"}},
		"a timeout of the user's":    {hunted: true, timeout: 10 * time.Second},
	} {
		catchesUp := func(_ cluster.Node, written time.Duration) time.Duration { return backlog / lateLoad * written }
		recorded, result := runLateWith(t, caller.Args{Temporary: c.hunted}, workloads.Register{}, catchesUp, func(trial *harness.Trial) {
			trial.Target.Claim.Expect, trial.Timeouts.Settle = c.allowed, c.timeout
		})
		ended, failed := recorded.PhaseBegins(history.Done), result.AsClaimed == checker.NotAsClaimed
		if (ended < backlog*2/3) != c.cut || failed != (c.allowed == nil) || hasLoss(result) {
			t.Errorf("%s ended after %v:\n%s", name, ended, harness.Summary(recorded, result))
		}
	}
	recorded, result := runLateWith(t, caller.Args{Temporary: true}, workloads.Register{}, dropsTheLastSecond, nil)
	if !hasLoss(result) {
		t.Errorf("a failed seed did not wait long enough to show a loss:\n%s", harness.Summary(recorded, result))
	}
}

func TestTargetSetsTheSettleTimeout(t *testing.T) {
	for timeout, lost := range map[time.Duration]bool{0: true, 30 * time.Second: false} {
		recorded, result := runLate(t, workloads.Set{}, delayed(25*time.Second), func(trial *harness.Trial) { trial.Target.Defaults.Timeouts.Settle = timeout })
		if hasLoss(result) != lost {
			t.Errorf("settle timeout %v:\n%s", timeout, harness.Summary(recorded, result))
		}
	}
}

// Waiting must not turn a broken bound into a pass, and an unbounded promise may use the time.
func TestSettlingAndConvergence(t *testing.T) {
	for guarantee, want := range map[string]checker.Conformance{history.Converges: checker.AsClaimed, history.Converges + " within 500ms": checker.NotAsClaimed} {
		recorded, result := runLate(t, workloads.Set{}, n2Lags(5*time.Second), func(trial *harness.Trial) {
			trial.Target.Claim = history.Claim{Expect: []string{"stale read"}, Guarantees: []string{guarantee}}
		})
		if result.AsClaimed != want {
			t.Errorf("%s: want %s, got\n%s", guarantee, want, harness.Summary(recorded, result))
		}
	}
}

// An update that one node showed in the first round is lost if that node later discards it too.
func TestLossWhileSettling(t *testing.T) {
	var began time.Time
	recorded, result := runLate(t, workloads.Set{}, func(node cluster.Node, written time.Duration) time.Duration {
		if node == "n1" && time.Since(began) < lateLoad+2*time.Second {
			return written
		}
		return dropsTheLastSecond(node, written)
	}, func(*harness.Trial) { began = time.Now() })
	if !hasLoss(result) {
		t.Error(harness.Summary(recorded, result))
	}
}

func TestFinalUpdatesAreNotRepeated(t *testing.T) {
	recorded, _ := runLate(t, finalAdd{}, dropsTheLastSecond, nil)
	if recorded.PhaseBegins(history.Settling) != history.Never {
		t.Error("final operations that add an element were issued again")
	}
}

type finalAdd struct{ workloads.Set }

func (finalAdd) Final(worker harness.Worker) harness.Generator {
	return harness.Each([]history.Operation{{Kind: history.Add, Input: history.Ints(int64(-1 - worker.Index))}, {Kind: history.ReadAll}})
}

// Reads that only watch for progress would multiply the count of stale reads.
func TestOnlyTheFirstAndTheLastRoundAreRecorded(t *testing.T) {
	recorded, _ := runLate(t, workloads.Set{}, dropsTheLastSecond, nil)
	reads := slices.DeleteFunc(recorded.History.Operations, func(o history.Operation) bool { return o.Invoke < recorded.PhaseBegins(history.Settling) })
	if want := 2 * recorded.Manifest.Concurrency; len(reads) != want {
		t.Errorf("%d final reads are in the history, want %d", len(reads), want)
	}
}

// A failingLater client stops answering reads one second after the load.
type failingLater struct{ lateClient }

func (c failingLater) Elements(ctx context.Context) ([]int64, error) {
	if time.Since(c.began) > lateLoad+time.Second {
		return nil, errReset
	}
	return c.lateClient.Elements(ctx)
}

func TestFailedRoundsProveNoLoss(t *testing.T) {
	recorded, result := runLate(t, workloads.Set{}, delayed(5*time.Second), func(trial *harness.Trial) {
		open := trial.Target.Open
		trial.Target.Claim.Expect = []string{"stale read"}
		trial.Target.Open = func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
			client, err := open(ctx, c, node)
			return failingLater{client.(lateClient)}, err
		}
	})
	if hasLoss(result) || result.AsClaimed != checker.Undecided || !strings.Contains(result.Why(), "the repeated reads failed") {
		t.Error(harness.Summary(recorded, result))
	}
}

// A replica that has lost updates must not pass because one round of reads happened to miss it.
func TestOneCleanRoundIsNotEnough(t *testing.T) {
	var began time.Time
	recorded, result := runLate(t, workloads.Set{}, func(node cluster.Node, written time.Duration) time.Duration {
		since := time.Since(began) - lateLoad
		if lucky := since > time.Second/20 && since < time.Second/8; node != "n1" || lucky && (since/time.Millisecond)%100 < 5 {
			return written
		}
		return dropsTheLastSecond(node, written)
	}, func(trial *harness.Trial) { began = time.Now() })
	if result.Statistics.Settling >= 0 {
		t.Error(harness.Summary(recorded, result))
	}
}

// Reads from random quorums may agree for a while although the replicas differ.
func TestLateDisagreementGetsTheLongWait(t *testing.T) {
	var began time.Time
	recorded, result := runLate(t, workloads.Set{}, func(node cluster.Node, written time.Duration) time.Duration {
		since := time.Since(began) - lateLoad
		if shows := since < time.Second/20 || since > 10*time.Second; since > 30*time.Second || node == "n1" && shows {
			return written
		}
		return dropsTheLastSecond(node, written)
	}, func(trial *harness.Trial) {
		began, trial.Nemesis = time.Now(), idleRestart{nemesis.None()}
		trial.Target.Claim = history.Claim{Guarantees: []string{history.Converges}, Expect: []string{"lost commit", "stale read"}}
	})
	if result.AsClaimed != checker.AsClaimed || result.Statistics.Settling < 30*time.Second {
		t.Error(harness.Summary(recorded, result))
	}
}

func TestShortSettleTimeoutStillFindsALoss(t *testing.T) {
	recorded, result := runLate(t, workloads.Set{}, dropsTheLastSecond, func(trial *harness.Trial) { trial.Timeouts.Settle = time.Microsecond })
	if !hasLoss(result) {
		t.Error(harness.Summary(recorded, result))
	}
}

func TestReplayOfARunThatSettled(t *testing.T) {
	for _, workload := range []harness.Workload{workloads.Set{}, workloads.Queue{}} {
		first, _ := runLate(t, workload, dropsTheLastSecond, nil)
		recorded, result := runLate(t, harness.Again(workload, first), dropsTheLastSecond, func(trial *harness.Trial) { trial.Rate = -1 })
		if took := recorded.PhaseBegins(history.Done); !hasLoss(result) || took > lateLoad+11*time.Second {
			t.Errorf("the replay took %v:\n%s", took, harness.Summary(recorded, result))
		}
	}
}

// A stuckClient stops answering reads of one key soon after the load.
type stuckClient struct{ lateClient }

func (c stuckClient) Read(ctx context.Context, key string) (int64, bool, error) {
	if key == "k1.0" && time.Since(c.began) > lateLoad+time.Second {
		return 0, false, errReset
	}
	return c.lateClient.Read(ctx, key)
}

func TestOneFailingKeyDoesNotHideTheLossOfOthers(t *testing.T) {
	recorded, result := runLate(t, workloads.Register{}, dropsTheLastSecond, func(trial *harness.Trial) {
		open := trial.Target.Open
		trial.Target.Open = func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
			client, err := open(ctx, c, node)
			return stuckClient{client.(lateClient)}, err
		}
	})
	if !hasLoss(result) {
		t.Error(harness.Summary(recorded, result))
	}
}

// An unreadableClient fails to read four in five registers, through any node.
type unreadableClient struct{ lateClient }

func (c unreadableClient) Read(ctx context.Context, key string) (int64, bool, error) {
	if !strings.HasSuffix(key, ".0") {
		return 0, false, errReset
	}
	return c.lateClient.Read(ctx, key)
}

func TestFinalReadsContinueAfterAKeyThatNoNodeServes(t *testing.T) {
	recorded, _ := runLate(t, workloads.Register{KeyLife: 100 * time.Millisecond}, delayed(0), func(trial *harness.Trial) {
		trial.Timeouts.Recovery = time.Second // The load goes on to new keys while it waits for the failing ones.
		open := trial.Target.Open
		trial.Target.Open = func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
			client, err := open(ctx, c, node)
			return unreadableClient{client.(lateClient)}, err
		}
	})
	unread := map[string]bool{}
	for _, o := range recorded.History.Operations {
		if o.Kind == history.Write && strings.HasSuffix(o.Key, ".0") {
			unread[o.Key] = true
		}
	}
	written := len(unread)
	for _, o := range recorded.History.Operations {
		if o.Kind == history.Read && o.Outcome == history.OK && o.Invoke >= lateLoad {
			delete(unread, o.Key)
		}
	}
	if written == 0 || len(unread) > 0 {
		t.Errorf("%d of %d readable keys had no final read: %v", len(unread), written, unread)
	}
}
