package paxos

import (
	"context"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

// A storm is a nemesis: messages between nodes take up to 40 ms, and nodes crash.
type storm func(context.Context, harness.Stage) error

func (storm) Name() string           { return "storm" }
func (storm) Needs() []cluster.Fault { return []cluster.Fault{cluster.KillFault, cluster.DelayFault} }
func (storm) Possible(context.Context, cluster.World, []cluster.Node, map[cluster.Node]string) error {
	return nil
}

func (crashes storm) Play(ctx context.Context, stage harness.Stage) error {
	ctx, cancel := context.WithTimeout(ctx, stage.Duration)
	defer cancel()
	if err := between(stage.Cluster, stage.Cluster.Nodes(), cluster.Condition{Delay: 20 * time.Millisecond, Jitter: 20 * time.Millisecond}); err != nil {
		return err
	}
	return crashes(ctx, stage)
}

// between changes the links between the nodes.
func between(c cluster.Cluster, nodes []cluster.Node, condition cluster.Condition) error {
	var links []cluster.Link
	for _, from := range nodes {
		for _, to := range nodes {
			if from != to {
				links = append(links, cluster.Link{From: from, To: to})
			}
		}
	}
	return c.SetLinks(context.Background(), links, condition)
}

// rage has clients share a few registers for ten seconds of virtual time, while a storm lasts.
func rage(t *testing.T, options Options, nodes int, crashes storm) checker.Result {
	seed := rand.Uint64N(1_000_000)
	_, result, err := harness.Run(t.Context(), harness.Trial{
		Target: Target(options), World: sim.World(), Nemesis: crashes, Nodes: nodes, Concurrency: 15, Rate: 300, Timeout: 2 * time.Second,
		Workload: workloads.Register{KeyLife: time.Minute, ReadPercent: 20, CompareAndSetPercent: 60},
		Quiet:    100 * time.Millisecond, Duration: 10 * time.Second, Recovery: time.Second, Seed: seed, Dir: filepath.Join(t.TempDir(), "run"),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s, seed %d: %s %s %s, %d operations", options, seed, result.Verdict, result.Reason, result.Vacuous, result.Statistics.Operations)
	return result
}

// anywhere has nodes crash, some at a time, and start again soon.
func anywhere(ctx context.Context, stage harness.Stage) error {
	upTo := func(longest time.Duration) { time.Sleep(time.Duration(stage.Rand.Int64N(int64(longest)))) }
	for nodes := stage.Cluster.Nodes(); ctx.Err() == nil; {
		upTo(time.Second)
		stage.Rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
		victims := nodes[:1+stage.Rand.IntN(len(nodes))]
		if err := crash(stage, victims, func() { upTo(100 * time.Millisecond) }); err != nil {
			return err
		}
	}
	return nil
}

// crash kills nodes, and starts them after a while.
func crash(stage harness.Stage, nodes []cluster.Node, while func()) error {
	stage.Record(history.Event{Type: history.Inject, Family: family.Kill.Name, Nodes: nodes})
	for _, node := range nodes {
		if err := stage.Cluster.Kill(context.Background(), node); err != nil {
			return err
		}
	}
	while()
	for _, node := range nodes {
		if err := stage.Cluster.Start(context.Background(), node); err != nil {
			return err
		}
	}
	return nil
}

func TestStorm(t *testing.T) {
	testtier.RealTime(t, "injects faults in real time")
	for _, options := range []Options{{}, {backoff: none}, {Leader: true}, {proposers: 2}, {Leader: true, proposers: 3}} {
		t.Run(options.String(), func(t *testing.T) {
			if options.proposers > 0 || options.backoff == none {
				testtier.Nightly(t, "repeats the trial with other options")
			}
			t.Parallel()
			if result := rage(t, options, 5, anywhere); result.Verdict != checker.Valid || result.Vacuous != "" {
				t.Errorf("%s %s %v", result.Verdict, result.Vacuous, result.Violations)
			}
		})
	}
}

// ambush cuts two proposers off from each other, so that they depend on what n3 has promised.
// When they are both between the phases of a key, n3 crashes, and starts again at once.
func ambush(ctx context.Context, stage harness.Stage) error {
	if err := between(stage.Cluster, []cluster.Node{"n1", "n2"}, cluster.Condition{Cut: cluster.Silent}); err != nil {
		return err
	}
	prepared := map[string]string{} // node by key
	var failure error
	stage.Lines(ctx, func(node cluster.Node, line string) {
		words := strings.Fields(line) // n1 TIME prepared KEY at BALLOT
		if len(words) < 4 || !slices.Contains([]string{"prepared", "decided"}, words[2]) {
			return
		}
		step, key := words[2], words[3]
		if step != "prepared" {
			delete(prepared, key)
			return
		}
		if other := prepared[key]; other != "" && other != node && failure == nil {
			failure = crash(stage, []cluster.Node{"n3"}, func() {})
		}
		prepared[key] = node
	})
	return failure
}

func TestForgottenPromise(t *testing.T) {
	testtier.RealTime(t, "injects faults in real time")
	t.Parallel()
	if result := rage(t, Options{proposers: 2}, 3, ambush); result.Verdict != checker.Valid {
		t.Error(result.Violations)
	}
	const storms = 30
	for range storms {
		if result := rage(t, Options{proposers: 2, bug: forgetPromise}, 3, ambush); result.Verdict == checker.Invalid {
			t.Log(result.Violations[0].Sentence)
			return
		}
	}
	t.Errorf("not caught in %d storms", storms)
}

func TestOwnValue(t *testing.T) {
	t.Parallel()
	calm := func(ctx context.Context, _ harness.Stage) error { <-ctx.Done(); return nil }
	if result := rage(t, Options{bug: ownValue}, 3, calm); result.Verdict != checker.Invalid {
		t.Errorf("%s %s", result.Verdict, result.Reason)
	}
}
