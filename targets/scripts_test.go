package targets_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/describe/scenario"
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

// awaitFailover waits until all other nodes follow a new leader. Before that, Sentinel can still abort the failover, and
// return to the old primary with all its writes.
func (r register) awaitFailover(old cluster.Node) {
	r.Await("a write that all but the old leader have", func() error {
		*r.last++
		if err := r.Write(r.Leader(old), "y", *r.last); err != nil {
			return err
		}
		for _, node := range r.Nodes() {
			if node == old {
				continue
			}
			if _, found, err := r.Read(node, "y"); !found {
				return cmp.Or(err, fmt.Errorf("%s has none", node))
			}
		}
		return nil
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
	r.write(r.Leader())
	// A lease ends with its term, and a busy machine can cause an election at any time before the cut.
	var leader cluster.Node
	r.Await("a node that holds the lease after its cut", func() error {
		leader = r.Leader()
		if _, _, err := r.Read(leader, "x"); err != nil { // which takes the lease
			return err
		}
		r.Inject("clock:" + leader + ":offset=-1h")
		r.cut(leader)
		_, _, err := r.Read(leader, "x")
		if err != nil {
			r.Heal()
		}
		return err
	})
	r.write(r.Leader(leader))
	r.read(leader, anyValue)
}, cluster.ClockFault)

// deposedPrimary forces a lost commit where a primary acknowledges before it replicates.
var deposedPrimary = bySteps(func(r register) {
	primary := r.Leader()
	r.cut(primary)
	lost := r.write(primary)
	r.awaitFailover(primary)
	r.Heal()
	r.read(primary, func(value int64) bool { return value != lost })
})

// beside returns the trial with steps as its nemesis, while its workload runs.
func beside(t *testing.T, trial harness.Trial, steps func(*scenario.Run)) harness.Trial {
	t.Helper()
	trial, err := scenario.Apply(trial, scenario.Config{T: t, Steps: steps, Beside: true})
	if err != nil {
		t.Fatal(err)
	}
	return trial
}

// A watchedWorkload lets steps wait for its operations.
type watchedWorkload struct {
	harness.Workload
	mu         sync.Mutex
	operations []history.Operation // in the order of their invocation; Outcome is OK once one has succeeded
}

func (w *watchedWorkload) Bind(client harness.Client) (harness.Invoke, error) {
	invoke, err := w.Workload.Bind(client)
	return func(ctx context.Context, o history.Operation) (history.Value, error) {
		w.mu.Lock()
		index := len(w.operations)
		w.operations = append(w.operations, o)
		w.operations[index].Outcome = history.Info
		w.mu.Unlock()
		output, err := invoke(ctx, o)
		if err == nil && ctx.Err() == nil {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.operations[index].Outcome = history.OK
		}
		return output, err
	}, err
}

func (w *watchedWorkload) invoked() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.operations)
}

// await returns the first matching operation after the skipped ones.
func (w *watchedWorkload) await(r *scenario.Run, what string, skipped int, match func(history.Operation) bool) (found history.Operation) {
	r.Await(what, func() error {
		w.mu.Lock()
		defer w.mu.Unlock()
		i := slices.IndexFunc(w.operations[skipped:], match)
		if i < 0 {
			return errors.New("there was none")
		}
		found = w.operations[skipped+i]
		return nil
	})
	return found
}

// discardUpdates has an isolated leader acknowledge updates, and then heals the cluster under another leader.
func discardUpdates(t *testing.T, trial harness.Trial) harness.Trial {
	load := &watchedWorkload{Workload: trial.Workload}
	trial.Workload = load
	updated := func(o history.Operation) bool {
		return o.Outcome == history.OK && (o.Kind == history.Add || o.Kind == history.Increment)
	}
	return beside(t, trial, func(r *scenario.Run) {
		leader := r.Leader()
		r.Inject("partition:" + leader + ":silent")
		load.await(r, "an update through the isolated leader", load.invoked(), func(o history.Operation) bool { return o.Node == leader && updated(o) })
		r.Leader(leader)
		load.await(r, "an update through the other nodes", load.invoked(), func(o history.Operation) bool { return o.Node != leader && updated(o) })
	})
}

// isolatedLockHolder forces two holders of a lock that expires with a lease or session. Clients
// contend for one lock, and the first holder keeps it while it cannot reach its node. The nodes stay
// connected, so no election is needed.
var isolatedLockHolder = forced{[]cluster.Fault{cluster.CutFault, cluster.ClientFault}, func(t *testing.T, trial harness.Trial) harness.Trial {
	load := &watchedWorkload{Workload: &workloads.Lock{Locks: 1, LockLife: time.Hour, Hold: 40 * time.Second, LongHold: 40 * time.Second}}
	trial.Workload, trial.Rate = load, 100
	trial.Quiet, trial.Recovery, trial.Timeout = 500*time.Millisecond, time.Second, time.Second
	acquired := func(o history.Operation) bool { return o.Outcome == history.OK && o.Kind == history.Acquire }
	return beside(t, trial, func(r *scenario.Run) {
		first := load.await(r, "a holder", 0, acquired)
		r.Inject("partition:clients-" + first.Node + ":silent")
		load.await(r, "a second holder", 0, func(o history.Operation) bool { return acquired(o) && o.Process != first.Process })
		r.Heal()
		// A hold is known to last only until its holder's last operation.
		load.await(r, "the first holder's next operation", load.invoked(), func(o history.Operation) bool { return o.Process == first.Process })
	})
}}

// overwrites has only writes of one register, which hide lost entries from the clients.
var overwrites = workloads.Register{Keys: 1, KeyLife: time.Hour, ReadPercent: -1, CompareAndSetPercent: -1}

// centreLaggard lets one of five nodes miss committed entries, and then leaves it the only one that
// reaches a majority. A correct Raft elects no leader then, so the steps end only if the laggard
// wins with votes that it should not get.
func centreLaggard(t *testing.T, trial harness.Trial) harness.Trial {
	load := &watchedWorkload{Workload: trial.Workload}
	trial.Workload = load
	return beside(t, trial, func(r *scenario.Run) {
		cut := func(a, b cluster.Node) { r.Inject("partition:" + a + ":to=" + b + ":silent") }
		leader := r.Leader()
		followers := slices.DeleteFunc(r.Nodes(), func(n cluster.Node) bool { return n == leader })
		cut(followers[0], leader)
		load.await(r, "a commit without the laggard", load.invoked(), func(o history.Operation) bool { return o.Outcome == history.OK && o.Node == leader })
		others := append(followers[1:], leader)
		for i, node := range others {
			for _, other := range others[i+1:] {
				cut(node, other)
			}
		}
		r.Leader(others...)
	})
}
