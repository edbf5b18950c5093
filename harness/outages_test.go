package harness_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

const forGood = time.Hour

func TestPromisesAboutOutages(t *testing.T) {
	testtier.Full(t, "simulates trials")
	const bound = "unavailable for at most 5s"
	for name, c := range map[string]struct {
		trouble
		claim history.Claim
		want  checker.Conformance
		says  string
	}{
		"a shard refuses updates for good": {trouble: trouble{length: forGood, shard: 2, kind: refuses, only: "updates"}, want: checker.NotAsClaimed, says: "no node served updates of k"},
		"a shard hangs for good":           {trouble: trouble{length: forGood, shard: 2, kind: drops}, want: checker.NotAsClaimed, says: "A key did not recover"},
		"a shard recovers late":            {trouble: trouble{length: 25 * time.Second, shard: 2, kind: refuses}, want: checker.AsClaimed, says: "longest outage 2"},
		"one node refuses a shard":         {trouble: trouble{length: forGood, node: "n1", shard: 2, kind: refuses, only: "updates"}, want: checker.AsClaimed, says: "longest outage none"},
		"updates stop in the recovery":     {trouble: trouble{from: 15 * time.Second, length: forGood, kind: refuses, only: "updates"}, want: checker.NotAsClaimed, says: "no update was acknowledged"},

		"within the bound":          {trouble{length: 4 * time.Second, kind: drops}, history.Claim{Guarantees: []string{bound}}, checker.AsClaimed, "smallest bound that the run kept"},
		"beyond the bound":          {trouble{length: 6 * time.Second, kind: refuses}, history.Claim{Guarantees: []string{bound}}, checker.NotAsClaimed, bound},
		"a shard beyond the bound":  {trouble{length: 6 * time.Second, shard: 2, kind: refuses}, history.Claim{Guarantees: []string{bound}}, checker.NotAsClaimed, bound},
		"one node beyond the bound": {trouble{length: 6 * time.Second, node: "n2", kind: refuses}, history.Claim{Guarantees: []string{bound}}, checker.AsClaimed, "kept is 0.000"},
		"the bound allows no lag":   {trouble{length: time.Second, node: "n2", kind: stalls}, history.Claim{Guarantees: []string{bound}}, checker.NotAsClaimed, "stale read"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.from = max(c.from, scriptStart)
			store := scriptedStore{script: []trouble{c.trouble}}
			recorded, result := store.run(t, workloads.Register{}, func(trial *harness.Trial) {
				trial.Rate, trial.Duration, trial.Recovery, trial.Target.Claim = 200, 12*time.Second, 3*time.Second, c.claim
			})
			expectOutcome(t, recorded, result, c.want, c.says)
		})
	}
}

func TestAnOutageFailsAlthoughItEndsBeforeTheRecoveryPhase(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for name, c := range map[string]struct {
		trouble
		want checker.Conformance
	}{
		"within the timeout": {trouble{length: 55 * time.Second, kind: drops}, checker.AsClaimed},
		"all nodes":          {trouble{length: 65 * time.Second, kind: drops}, checker.NotAsClaimed},
		"one node hangs":     {trouble{length: 65 * time.Second, kind: drops, node: "n2"}, checker.NotAsClaimed},
		"one node refuses":   {trouble{length: 65 * time.Second, kind: refuses, node: "n2"}, checker.AsClaimed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.from = 20 * time.Second
			store := scriptedStore{script: []trouble{c.trouble}}
			recorded, result := store.run(t, workloads.Register{}, func(trial *harness.Trial) { trial.Rate = 50 })
			expectOutcome(t, recorded, result, c.want, "")
		})
	}
}

// A node whose queue grows until requests time out is overloaded, whereas one that stops at once is not.
func TestOverloadIsNoOutage(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for overloaded, want := range map[bool]checker.Conformance{true: checker.AsClaimed, false: checker.NotAsClaimed} {
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			var free time.Time // when n2 will have worked off its queue
			s, began := &store{}, time.Now()
			s.around = func(ctx context.Context, node cluster.Node, _ string, do func()) error {
				var wait time.Duration
				mu.Lock()
				switch since := time.Since(began) - 2*time.Second; {
				case node != "n2" || since < 0 || since > 4*time.Second:
				case overloaded: // It also serves the requests whose clients have given up.
					free = time.Now().Add(max(time.Until(free), 0) + 20*time.Millisecond)
					wait = time.Until(free)
				default:
					wait = time.Second
				}
				mu.Unlock()
				select {
				case <-ctx.Done():
					return ctx.Err()
				case <-time.After(wait):
					do()
					return nil
				}
			}
			recorded, result := run(t, s, func(trial *harness.Trial) {
				trial.Concurrency, trial.Rate, trial.Duration, trial.Target.Claim.Available = 90, 1000, 8*time.Second, history.OnEveryNode
			})
			if result.Statistics.Nodes["n2"].Availability() > 0.99 { // The clients slow down at its first timeouts.
				t.Fatalf("n2 kept up: %+v", result.Statistics.Nodes["n2"])
			}
			expectOutcome(t, recorded, result, want, "")
		})
	}
}

// idleRestart records a restart that the memory world does not need.
type idleRestart struct{ harness.Nemesis }

func (idleRestart) Play(_ context.Context, stage harness.Stage) error {
	for _, step := range []history.EventType{history.Inject, history.Heal} {
		stage.Record(history.Event{Type: step, Fault: 1, Family: family.Kill.Name, Nodes: []string{"n2"}})
	}
	return nil
}

func TestLagIsMeasuredBeforeTheHealthyPhase(t *testing.T) {
	const length = 40 * time.Second
	store := scriptedStore{script: []trouble{{from: 2 * time.Second, length: length, node: "n2", kind: stalls}}}
	_, result := store.run(t, workloads.Register{}, func(trial *harness.Trial) {
		trial.Rate, trial.Duration, trial.Nemesis = 100, 2*time.Second, idleRestart{nemesis.None()}
		trial.Target.Claim.Guarantees = []string{history.LinearizableWhenHealthy}
	})
	if lag := result.Statistics.Lag["n2"]; (lag - length).Abs() > length/20 {
		t.Errorf("got a lag of %v, want %v", lag, length)
	}
}

func TestAReplicaGetsTimeToRetry(t *testing.T) {
	for length, want := range map[time.Duration]checker.Conformance{time.Minute: checker.AsClaimed, forGood: checker.NotAsClaimed} {
		store := scriptedStore{script: []trouble{{from: 2 * time.Second, length: length, node: "n2", kind: stalls}}}
		recorded, result := store.run(t, workloads.Register{}, func(trial *harness.Trial) {
			trial.Rate, trial.Duration, trial.Nemesis = 100, 2*time.Second, idleRestart{nemesis.None()}
			trial.Target.Claim.Guarantees = []string{"converges"}
		})
		expectOutcome(t, recorded, result, want, "")
		s := result.Statistics
		if want == checker.AsClaimed && ((s.Lag["n2"]-length).Abs() > length/20 || (s.Recovery-length).Abs() > length/20) {
			t.Errorf("got a lag of %v and a recovery of %v, want %v", s.Lag["n2"], s.Recovery, length)
		}
		if want == checker.NotAsClaimed && !strings.HasPrefix(result.Unsettled, "behind") {
			t.Errorf("the data is %q, want it behind", result.Unsettled)
		}
	}
}
