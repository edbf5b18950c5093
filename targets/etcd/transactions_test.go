package etcd

import (
	"context"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// A careless client writes whatever has changed since it read.
type careless struct{ *client }

func (c careless) Transact(ctx context.Context, transaction []workloads.MicroOp) ([][]int64, error) {
	values, err := c.read(ctx, transaction)
	if err != nil {
		return nil, harness.Definite(err)
	}
	seen, err := carryOut(transaction, values)
	if err != nil {
		return nil, harness.Definite(err)
	}
	for written := false; !written && err == nil; {
		latest, failed := c.read(ctx, transaction)
		if failed != nil {
			return nil, failed
		}
		for key, value := range latest {
			values[key].revision = value.revision
		}
		written, err = c.write(ctx, values)
	}
	return seen, err
}

// Transactions are strictly serializable, unless their client compares nothing.
func TestTransactions(t *testing.T) {
	testtier.Nightly(t, "runs more real servers")
	t.Parallel()
	nodetest.Installed(t, []string{"etcd"})
	try := func(t *testing.T, target harness.Target) checker.Result {
		_, r := nodetest.Run(t, harness.Trial{
			Target: target, World: process.World(), Workload: &workloads.Transactions{}, Nodes: 3, Rate: -1, Operations: 600,
			Quiet: 100 * time.Millisecond, Duration: time.Minute, Recovery: 100 * time.Millisecond, Timeout: 5 * time.Second,
		})
		return r
	}
	t.Run("as they are", func(t *testing.T) {
		r := try(t, Target(Options{}))
		if r.Verdict == checker.Invalid || r.Transactions == nil || len(r.Transactions.Refuted) > 0 || r.Transactions.Committed == 0 {
			t.Errorf("%s (%s): %+v %v", r.Judgement(), r.Why(), r.Transactions, r.Violations)
		}
	})
	t.Run("careless", func(t *testing.T) {
		target := Target(Options{})
		open := target.Open
		target.Open = func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
			opened, err := open(ctx, c, node)
			if err != nil {
				return nil, err
			}
			return careless{opened.(*client)}, nil
		}
		nodetest.WantAnomaly(t, try(t, target), anomaly.LostUpdate, anomaly.IncompatibleOrder)
	})
}
