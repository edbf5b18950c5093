package targets_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/feature/scenario"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// A forced violation has a trial whose outcome does not depend on how fast the machine is.
type forced struct {
	needs []cluster.Fault
	apply func(*testing.T, harness.Trial) harness.Trial
}

func (f forced) run(t *testing.T, world cluster.World, target string) checker.Result {
	t.Helper()
	_, result := nodetest.Run(t, f.apply(t, harness.Trial{Target: parse(t, target), World: world, Nodes: 3}))
	return result
}

// bySteps forces a violation with the steps of a scenario, whose only operations are on one register.
func bySteps(steps func(register), needs ...cluster.Fault) forced {
	return forced{append(needs, cluster.CutFault), func(t *testing.T, trial harness.Trial) harness.Trial {
		trial.Workload = workloads.Register{}
		trial, err := scenario.Apply(trial, scenario.Config{T: t, Steps: func(r *scenario.Run) { steps(register{r, new(int64)}) }})
		if err != nil {
			t.Fatal(err)
		}
		return trial
	}}
}

// A register gets a new value in each attempt, so that no write with an unknown outcome can explain an old one.
type register struct {
	*scenario.Run
	last *int64
}

func (r register) cut(node cluster.Node) { r.Inject("partition:" + node + ":silent") }

// write returns a value that the node has acknowledged.
func (r register) write(node cluster.Node) int64 {
	r.Await("a write", func() error {
		*r.last++
		return r.Write(node, "x", *r.last)
	})
	return *r.last
}

// read waits until the node returns a value that is wanted.
func (r register) read(node cluster.Node, wanted func(int64) bool) {
	r.Await("a read", func() error {
		value, _, err := r.Read(node, "x")
		if err == nil && !wanted(value) {
			return fmt.Errorf("it has %d", value)
		}
		return err
	})
}

func anyValue(int64) bool { return true }

// isolatedFollower forces a stale read where any node answers reads from its own copy.
func isolatedFollower(hasLeader bool) forced {
	return bySteps(func(r register) {
		leader := "n1"
		if hasLeader {
			leader = r.Leader()
		}
		follower := r.Nodes()[(slices.Index(r.Nodes(), leader)+1)%len(r.Nodes())]
		written := r.write(leader)
		r.read(follower, func(value int64) bool { return value == written })
		r.cut(follower)
		r.write(leader)
		r.read(follower, anyValue)
	})
}

// leaseHolderInThePast forces a stale read where the leader trusts a lease by its wall clock.
var leaseHolderInThePast = bySteps(func(r register) {
	leader := r.Leader()
	r.write(leader)
	r.read(leader, anyValue) // which takes the lease
	r.Inject("clock:" + leader + ":offset=-1h")
	r.cut(leader)
	r.write(r.Leader(leader))
	r.read(leader, anyValue)
}, cluster.ClockFault)

// deposedPrimary forces a lost commit where a primary acknowledges before it replicates.
var deposedPrimary = bySteps(func(r register) {
	primary := r.Leader()
	r.cut(primary)
	lost := r.write(primary)
	r.Leader(primary)
	r.Heal()
	r.read(primary, func(value int64) bool { return value != lost })
})

// A scripted trial has a script, and the workload whose operations that waits for.
type scripted struct {
	workload func() harness.Workload
	script   nodetest.Script
}

func (s scripted) forced() forced {
	return forced{s.script.Needs, func(_ *testing.T, trial harness.Trial) harness.Trial {
		trial.Workload, trial.Rate = s.workload(), 100
		trial.Quiet, trial.Recovery, trial.Timeout = 500*time.Millisecond, time.Second, time.Second
		return s.script.Apply(trial)
	}}
}

func through(node cluster.Node, kind history.Kind) func(history.Operation) bool {
	return func(o history.Operation) bool { return o.Node == node && o.Kind == kind }
}

// discardedUpdates has an isolated leader acknowledge updates, and then heals the cluster under another leader.
var discardedUpdates = nodetest.Script{
	Needs: []cluster.Fault{cluster.CutFault},
	Steps: func(ctx context.Context, s *nodetest.Stage) error {
		leader, err := s.AwaitLeader(ctx)
		if err != nil {
			return err
		}
		if err := s.Isolate(ctx, leader); err != nil {
			return err
		}
		isUpdate := func(o history.Operation) bool { return o.Kind == history.Add || o.Kind == history.Increment }
		if _, err := s.Await(ctx, "an update through the isolated leader", func(o history.Operation) bool { return o.Node == leader && isUpdate(o) }); err != nil {
			return err
		}
		if _, err := s.AwaitLeader(ctx, leader); err != nil {
			return err
		}
		_, err = s.Await(ctx, "an update through the other nodes", func(o history.Operation) bool { return o.Node != leader && isUpdate(o) })
		return err
	},
}

// isolatedLockHolder forces two holders of a lock that expires with a lease or session. Clients
// contend for one lock, and the first holder keeps it while it cannot reach its node. The nodes stay
// connected, so no election is needed.
var isolatedLockHolder = scripted{
	func() harness.Workload {
		return &workloads.Lock{Locks: 1, LockLife: time.Hour, Hold: 40 * time.Second, LongHold: 40 * time.Second}
	},
	nodetest.Script{
		Needs: []cluster.Fault{cluster.CutFault, cluster.ClientFault},
		Steps: func(ctx context.Context, s *nodetest.Stage) error {
			first, err := s.AwaitAny(ctx, "a holder", func(o history.Operation) bool { return o.Kind == history.Acquire })
			if err != nil {
				return err
			}
			if err := s.Cut(ctx, first.Node, cluster.Clients); err != nil {
				return err
			}
			_, err = s.AwaitAny(ctx, "a second holder", func(o history.Operation) bool { return o.Kind == history.Acquire && o.Process != first.Process })
			if err := errors.Join(err, s.Heal(ctx)); err != nil {
				return err
			}
			// A hold is known to last only until its holder's last operation.
			return s.AwaitInvocation(ctx, "the first holder's next operation", func(o history.Operation) bool { return o.Process == first.Process })
		},
	},
}

// laggardAtTheCentre lets a follower miss committed entries, and then leaves it the only node that
// reaches a majority. A correct Raft elects no leader then, so the script ends only if the follower
// wins with votes that it should not get. Clients only overwrite one register, which hides the lost
// entries from them.
var laggardAtTheCentre = scripted{
	func() harness.Workload {
		return workloads.Register{Keys: 1, KeyLife: time.Hour, ReadPercent: -1, CompareAndSetPercent: -1}
	},
	nodetest.Script{
		Needs: []cluster.Fault{cluster.CutFault},
		Steps: func(ctx context.Context, s *nodetest.Stage) error {
			leader, err := s.AwaitLeader(ctx)
			if err != nil {
				return err
			}
			followers := slices.DeleteFunc(slices.Clone(s.Cluster.Nodes()), func(n cluster.Node) bool { return n == leader })
			laggard := followers[0]
			if err := s.Cut(ctx, laggard, leader); err != nil {
				return err
			}
			if _, err := s.Await(ctx, "a commit without the laggard", through(leader, history.Write)); err != nil {
				return err
			}
			others := append(followers[1:], leader)
			for i, node := range others[:len(others)-1] {
				if err := s.Cut(ctx, node, others[i+1:]...); err != nil {
					return err
				}
			}
			_, err = s.AwaitLeader(ctx, others...)
			return err
		},
	},
}
