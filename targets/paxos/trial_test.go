package paxos

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// A standoff has n1 and n2 propose, which reach each other through n3 alone. It kills n3 when
// that has promised first n1 and then n2, and has not heard of either's state; and then lets
// n1 speak first, which n3 must refuse.
type standoff struct{}

func (*standoff) Name() string { return "standoff" }
func (*standoff) Needs() []cluster.Fault {
	return []cluster.Fault{cluster.CutFault, cluster.DelayFault, cluster.KillFault}
}
func (*standoff) Possible(context.Context, cluster.World, []cluster.Node, map[cluster.Node]string) error {
	return nil
}

func (s *standoff) Play(ctx context.Context, stage harness.Stage) error {
	ctx, cancel := context.WithTimeout(ctx, stage.Duration)
	lines := make(chan []string)
	var reading sync.WaitGroup
	reading.Go(func() {
		stage.Lines(ctx, func(_ cluster.Node, line string) {
			select {
			case lines <- strings.Fields(line): // NODE TIME STEP KEY …
			case <-ctx.Done():
			}
		})
	})
	defer reading.Wait()
	defer cancel()
	// await returns when the node has taken that step, or if it does not soon.
	await := func(node, step string) {
		late := time.After(giveUp)
		for {
			select {
			case words := <-lines:
				if len(words) > 5 && words[0] == node && words[2] == step {
					return
				}
			case <-late:
				return
			case <-ctx.Done():
				return
			}
		}
	}

	c, undisturbed := stage.Cluster, context.WithoutCancel(ctx)
	first, second, direct := cluster.Link{From: "n1", To: "n3"}, cluster.Link{From: "n2", To: "n3"}, cluster.Link{From: "n1", To: "n2"}
	slow := cluster.Condition{Delay: 20 * time.Millisecond} // time to act between two steps
	held := cluster.Condition{Delay: slow.Delay, Cut: cluster.Silent}
	set := func(condition cluster.Condition, links ...cluster.Link) error {
		return c.SetLinks(undisturbed, links, condition)
	}
	err := errors.Join(set(held, direct, direct.Opposite()), set(slow, first, first.Opposite(), second, second.Opposite()))
	for ctx.Err() == nil && err == nil {
		err = set(held, second)
		await("n1", "prepared")
		err = errors.Join(err, set(held, first), set(slow, second))
		await("n2", "prepared")
		err = errors.Join(err, set(held, second), c.Kill(undisturbed, "n3"), c.Start(undisturbed, "n3"), set(slow, first))
		await("n1", "decided")
		err = errors.Join(err, set(slow, second))
		await("n2", "decided")
	}
	return errors.Join(err, set(cluster.Condition{}, first, first.Opposite(), second, second.Opposite(), direct, direct.Opposite()))
}

// ForgetPromise loses elements of a set, and nothing is lost without it. In virtual time n3 is
// always back before the proposers give up.
func TestStandoff(t *testing.T) {
	testtier.Full(t, "simulates trials")
	t.Parallel()
	for bug, want := range map[Bug]checker.Verdict{"": checker.Valid, forgetPromise: checker.Invalid} {
		t.Run(string(bug), func(t *testing.T) {
			t.Parallel()
			trial := harness.Trial{
				Target: Target(Options{proposers: 2, bug: bug}), World: sim.World(), Workload: workloads.Set{}, Nemesis: &standoff{}, Nodes: 3, Timeout: time.Second,
				Quiet: 300 * time.Millisecond, Duration: 20 * time.Second, Recovery: 300 * time.Millisecond,
			}
			var result checker.Result
			if want == checker.Valid {
				_, result = nodetest.Run(t, trial)
			} else { // Only some standoffs involve two adds.
				_, result = nodetest.RunUntil(t, trial)
			}
			if result.Verdict != want {
				t.Errorf("%s %s, want %s: %v", result.Verdict, result.Reason, want, result.Violations)
			}
		})
	}
}
