package targets_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// A scenario is a script together with the workload whose operations it waits for.
type scenario struct {
	workload func() harness.Workload
	script   nodetest.Script
}

func (s scenario) run(t *testing.T, world cluster.World, target string) checker.Result {
	t.Helper()
	_, result := nodetest.Run(t, s.script.Apply(harness.Trial{
		Target: parse(t, target), World: world, Workload: s.workload(), Nodes: 3, Rate: 100,
		Quiet: 500 * time.Millisecond, Recovery: time.Second, Timeout: time.Second,
	}))
	return result
}

// A splitSet is the set workload in which every other client only reads, so that reads continue on a
// node whose adds hang. Unlike an old value of a register, a missing element cannot be explained by
// a concurrent update.
type splitSet struct{ workloads.Set }

func (splitSet) Generators(workers []harness.Worker) []harness.Generator {
	generators := workloads.Set{}.Generators(workers)
	for i, reader := range (workloads.Set{ReadPercent: 100}).Generators(workers) {
		if i%2 == 1 {
			generators[i] = reader
		}
	}
	return generators
}

func oneSet() harness.Workload { return splitSet{} }

func through(node cluster.Node, kind history.Kind) func(history.Operation) bool {
	return func(o history.Operation) bool { return o.Node == node && o.Kind == kind }
}

// awaitStaleRead waits until an isolated node has answered a read after the other nodes have added
// an element.
func awaitStaleRead(ctx context.Context, s *nodetest.Stage, isolated cluster.Node) error {
	_, err := s.Await(ctx, "an add through the other nodes", func(o history.Operation) bool { return o.Node != isolated && o.Kind == history.Add })
	if err != nil {
		return err
	}
	_, err = s.Await(ctx, "a read through the isolated node", through(isolated, history.ReadAll))
	return err
}

// isolatedFollower forces a stale read where any node answers reads from its own copy.
var isolatedFollower = scenario{oneSet, nodetest.Script{
	Needs: []cluster.Fault{cluster.CutFault},
	Steps: func(ctx context.Context, s *nodetest.Stage) (err error) {
		var leader cluster.Node
		if s.Leader != nil {
			if leader, err = s.AwaitLeader(ctx); err != nil {
				return err
			}
		}
		nodes := s.Cluster.Nodes()
		follower := nodes[(slices.Index(nodes, leader)+1)%len(nodes)]
		if _, err := s.Await(ctx, "a read through the follower", through(follower, history.ReadAll)); err != nil {
			return err
		}
		if err := s.Isolate(ctx, follower); err != nil {
			return err
		}
		return awaitStaleRead(ctx, s, follower)
	},
}}

// leaseHolderInThePast forces a stale read where the leader trusts a lease by its wall clock.
var leaseHolderInThePast = scenario{oneSet, nodetest.Script{
	Needs: []cluster.Fault{cluster.CutFault, cluster.ClockFault},
	Steps: func(ctx context.Context, s *nodetest.Stage) error {
		leader, err := s.AwaitLeader(ctx)
		if err != nil {
			return err
		}
		if _, err := s.Await(ctx, "a read that takes the lease", through(leader, history.ReadAll)); err != nil {
			return err
		}
		if err := s.Isolate(ctx, leader); err != nil {
			return err
		}
		if err := s.SetClock(ctx, leader, cluster.Clock{Offset: -time.Hour}); err != nil {
			return err
		}
		return awaitStaleRead(ctx, s, leader)
	},
}}

// deposedPrimary forces a lost commit where a primary acknowledges before it replicates.
var deposedPrimary = scenario{oneSet, nodetest.Script{
	Needs: []cluster.Fault{cluster.CutFault},
	Steps: func(ctx context.Context, s *nodetest.Stage) error {
		primary, err := s.AwaitLeader(ctx)
		if err != nil {
			return err
		}
		if err := s.Isolate(ctx, primary); err != nil {
			return err
		}
		lost, err := s.Await(ctx, "an add through the isolated primary", through(primary, history.Add))
		if err != nil {
			return err
		}
		if _, err := s.AwaitLeader(ctx, primary); err != nil {
			return err
		}
		if err := s.Heal(ctx); err != nil {
			return err
		}
		_, err = s.Await(ctx, "the old primary to give up the element", func(o history.Operation) bool {
			return through(primary, history.ReadAll)(o) && !slices.Contains(o.Output.Ints(), lost.Input.At(0))
		})
		return err
	},
}}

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
var isolatedLockHolder = scenario{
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
var laggardAtTheCentre = scenario{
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
